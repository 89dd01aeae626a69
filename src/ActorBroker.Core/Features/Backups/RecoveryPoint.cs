using System.Collections.Immutable;
using System.Globalization;
using System.IO.Compression;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Backups;

/// <summary>The name of a <see cref="RecoveryPoint"/> in the target.</summary>
/// <param name="Round">Orders the points. It is the time in milliseconds since 1970, unless the clock has gone back.</param>
/// <param name="TimeMs">When the point was taken, by its coordinator's clock.</param>
internal readonly record struct PointName(long Round, long TimeMs)
{
    /// <summary>The last millisecond of the year 9999.</summary>
    private const long MaxTimeMs = 253_402_300_799_999;

    /// <returns>Null if the text is not the name of a point.</returns>
    public static PointName? Parse(string text) => text.Split('-', '.') is [var a, var b, "point"]
        && long.TryParse(a, NumberStyles.None, CultureInfo.InvariantCulture, out var round)
        && long.TryParse(b, NumberStyles.None, CultureInfo.InvariantCulture, out var timeMs)
        && Math.Max(round, timeMs) <= MaxTimeMs && new PointName(round, timeMs) is var name && name.ToString() == text ? name : null;

    public static string TextOf(long timeMs) => DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(timeMs, MaxTimeMs))
        .ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Round:D13}-{TimeMs:D13}.point");
}

/// <param name="IsMirrored">True if a mirror was writing the partition. Its transactions commit in another cluster, so the point may have
/// only a part of one.</param>
internal sealed record BackedUpLog(TopicIdPartition Log, SegmentChain Chain, bool IsMirrored);

/// <summary>Records that some recovery points lack.</summary>
/// <param name="AtMs">When that was noticed, in milliseconds since 1970.</param>
internal sealed record BackupLoss(long AtMs, string Text);

/// <summary>A consistent state of the whole cluster. It is written last, so its presence shows that its segments are complete.</summary>
/// <param name="Metadata">See <see cref="CopiedMetadata"/>.</param>
/// <param name="Losses">The recent losses, so that they survive a change of the coordinator.</param>
[BrokerStructure]
internal sealed partial record RecoveryPoint(
    PointName Name, ImmutableArray<MetadataEvent> Metadata, ImmutableArray<BackedUpLog> Logs, ImmutableArray<BackupLoss> Losses)
{
    private const short Format = 0;
    private const int MaxBytes = 1 << 30;

    /// <summary>Returns the format version, a CRC-32C, and the point compressed with zlib.</summary>
    public byte[] ToBytes()
    {
        using var compressed = new MemoryStream();
        using (var zlib = new ZLibStream(compressed, CompressionLevel.Fastest, leaveOpen: true)) zlib.Write(WireWriter.ToBytes(Write));
        var payload = compressed.ToArray();
        return WireWriter.ToBytes(wire =>
        {
            wire.Int16(Format);
            wire.Int32((int)Crc32C.Compute(payload));
            wire.Raw(payload);
        });
    }

    /// <exception cref="InvalidDataException">The bytes are corrupt, or a later release has written them.</exception>
    public static RecoveryPoint FromBytes(PointName name, byte[] bytes)
    {
        try
        {
            // The checksum comes first, so that garbage isn't mistaken for a later format.
            var header = new WireReader(bytes.AsSpan());
            header.Int16();
            if ((uint)header.Int32() != Crc32C.Compute(bytes.AsSpan(header.Position))) throw new WireException("Its checksum is wrong.");
            new WireReader(bytes.AsSpan()).FormatVersion(Format, "the recovery point");
            var wire = new WireReader(Decompress(bytes, header.Position));
            var point = Read(ref wire);
            var isValid = point.Name == name && point.Logs.All(log => Offset.Zero <= log.Chain.Start && log.Chain.Start <= log.Chain.End)
                && point.Logs.DistinctBy(log => log.Log).Count() == point.Logs.Length;
            return isValid ? point : throw new WireException("Its contents are inconsistent.");
        }
        catch (Exception e) when (e is WireException or InvalidDataException)
        {
            throw new InvalidDataException($"The recovery point of {PointName.TextOf(name.TimeMs)} is unreadable. {e.Message}", e);
        }
    }

    private static ReadOnlySpan<byte> Decompress(byte[] bytes, int start)
    {
        using var zlib = new ZLibStream(new MemoryStream(bytes, start, bytes.Length - start), CompressionMode.Decompress);
        using var plain = new MemoryStream();
        var buffer = new byte[64 << 10];
        while (zlib.Read(buffer) is > 0 and var length)
        {
            if (plain.Length + length > MaxBytes) throw new WireException("It is implausibly large.");
            plain.Write(buffer, 0, length);
        }
        return plain.GetBuffer().AsSpan(0, (int)plain.Length);
    }
}
