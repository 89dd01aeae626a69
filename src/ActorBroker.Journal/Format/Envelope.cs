using System.Buffers.Binary;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Format;

/// <summary>What an <see cref="Envelope"/> holds. The numbers are stored.</summary>
internal enum EnvelopeKind : byte
{
    Superblock = 1,
    Manifest = 2,
    Frame = 3,
    FlushedMark = 4,
    AbortedTransaction = 5,
    Producers = 6,
    KeyRun = 7,
    KeyPage = 8,
    VoterState = 9,
    VoterSnapshot = 10,
    Voters = 11,
    ForwardingProgress = 12,
    SegmentLabel = 13,
    ScrubSchedule = 14,
}

/// <summary>The wrapper of everything on disk that is not a record batch: a CRC-32C, the kind, the format version, the content's length,
/// and the content.</summary>
/// <remarks>The CRC starts from a salt that names the envelope's place, so that a misdirected write fails it too.</remarks>
internal static class Envelope
{
    public const int HeaderBytes = 10;

    private const byte Version = 1;
    private const int KindAt = 4;
    private const int VersionAt = 5;
    private const int LengthAt = 6;

    /// <summary>Derives the salt of a place within another place, such as an entry of a file.</summary>
    public static uint Salt(uint outer, long place)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, place);
        return Crc32C.Append(outer, bytes);
    }

    /// <summary>Writes the header in front of the content, which is the rest of <paramref name="envelope"/>.</summary>
    public static void Seal(Span<byte> envelope, EnvelopeKind kind, uint salt)
    {
        envelope[KindAt] = (byte)kind;
        envelope[VersionAt] = Version;
        BinaryPrimitives.WriteInt32BigEndian(envelope[LengthAt..], envelope.Length - HeaderBytes);
        BinaryPrimitives.WriteUInt32BigEndian(envelope, Crc32C.Append(salt, envelope[KindAt..]));
    }

    public static byte[] Wrap(EnvelopeKind kind, uint salt, Action<WireWriter> write)
    {
        using var wire = new WireWriter();
        wire.Raw(stackalloc byte[HeaderBytes]);
        write(wire);
        var envelope = wire.WrittenSpan.ToArray();
        Seal(envelope, kind, salt);
        return envelope;
    }

    /// <summary>Returns the size that a header claims for its envelope. Only <see cref="TryOpen"/> verifies it.</summary>
    public static long ClaimedBytes(ReadOnlySpan<byte> header) =>
        HeaderBytes + (long)BinaryPrimitives.ReadUInt32BigEndian(header[LengthAt..]);

    /// <param name="bytes">Begins with the envelope. Any bytes after it are ignored.</param>
    /// <returns>False if the envelope is corrupt, incomplete, or belongs elsewhere.</returns>
    /// <exception cref="LogStorageException">A later release has written it.</exception>
    public static bool TryOpen(ReadOnlySpan<byte> bytes, EnvelopeKind kind, uint salt, out ReadOnlySpan<byte> content)
    {
        content = default;
        if (bytes.Length < HeaderBytes || bytes[KindAt] != (byte)kind || ClaimedBytes(bytes) > bytes.Length) return false;
        bytes = bytes[..(int)ClaimedBytes(bytes)];
        if (BinaryPrimitives.ReadUInt32BigEndian(bytes) != Crc32C.Append(salt, bytes[KindAt..])) return false;
        if (bytes[VersionAt] != Version)
            throw new LogStorageException(
                LogStorageFailure.Directory, "",
                $"A later release has written the data (format {bytes[VersionAt]}). Start that release, or a later one.");
        content = bytes[HeaderBytes..];
        return true;
    }

    /// <summary>Reads a file that is one envelope.</summary>
    /// <returns>The content, or null if the file is missing, unreadable or corrupt.</returns>
    public static byte[]? Read(ILogFileSystem files, string path, EnvelopeKind kind, uint salt) =>
        files.FileExists(path) && TryOpen(WholeFile.ReadUnlessCorrupt(files, path), kind, salt, out var content) ? content.ToArray() : null;
}
