using System.Buffers.Binary;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Frames;

/// <summary>An abort marker and its transaction.</summary>
/// <param name="ProducerEpoch">With it, the marker can be written again if no copy of it survives.</param>
internal readonly record struct Abort(AbortedTransaction Transaction, short ProducerEpoch)
{
    public Offset Marker => Transaction.LastOffset;

    /// <param name="aborted">Null if the producer had no open transaction.</param>
    public static Abort Of(in RecordBatchHeader marker, AbortedTransaction? aborted) =>
        new(aborted ?? new(marker.ProducerId, marker.LastOffset, marker.LastOffset, LastStableOffset: Offset.Zero), marker.ProducerEpoch);

    public static Abort Read(ReadOnlySpan<byte> content)
    {
        var wire = new WireReader(content);
        return new(new(wire.Int64(), wire.Offset(), wire.Offset(), wire.Offset()), wire.Int16());
    }
}

/// <summary>The <c>.aborts</c> file of a segment, with one entry for each of its abort markers, in their order. The frames record how many
/// there are, so a missing entry is noticed like a corrupt one, and is rebuilt from the batches.</summary>
internal sealed class AbortFile(ILogFileSystem files, string path, uint salt)
{
    public const int EntryBytes = 64;

    public EntryFile Entries { get; } = new(files, path, EnvelopeKind.AbortedTransaction, salt, EntryBytes);

    public int Count => Entries.Count;

    /// <exception cref="LogStorageException">The entry is corrupt or missing.</exception>
    public AbortedTransaction this[int index] => TryRead(index)?.Transaction
        ?? throw new LogStorageException(LogStorageFailure.Corrupt, path, $"Entry {index} of '{path}' is corrupt or missing.");

    public Abort? TryRead(int index)
    {
        Span<byte> entry = stackalloc byte[EntryBytes];
        Entries.Read(index, entry);
        return Entries.TryOpen(entry, index, out var content) ? Abort.Read(content) : null;
    }

    /// <summary>Returns the entries that are intact.</summary>
    public List<Abort> Intact() => [.. Enumerable.Range(0, Count).Select(TryRead).OfType<Abort>()];

    /// <summary>Returns the first entry whose marker is at or after the offset, or <see cref="Count"/> if there is none.</summary>
    /// <inheritdoc cref="this[int]" path="/exception"/>
    public int FirstFrom(Offset offset)
    {
        var low = 0;
        for (var high = Count; low < high;)
        {
            var middle = low + ((high - low) / 2);
            if (this[middle].LastOffset < offset) low = middle + 1;
            else high = middle;
        }
        return low;
    }

    /// <param name="abort">Null if the transaction is unknown, because earlier batches are corrupt.</param>
    public void Append(Abort? abort)
    {
        Span<byte> entry = stackalloc byte[EntryBytes];
        entry.Clear();
        if (abort is var (transaction, producerEpoch))
        {
            var content = entry[Envelope.HeaderBytes..];
            BinaryPrimitives.WriteInt64BigEndian(content, transaction.ProducerId);
            BinaryPrimitives.WriteInt64BigEndian(content[8..], transaction.FirstOffset.Value);
            BinaryPrimitives.WriteInt64BigEndian(content[16..], transaction.LastOffset.Value);
            BinaryPrimitives.WriteInt64BigEndian(content[24..], transaction.LastStableOffset.Value);
            BinaryPrimitives.WriteInt16BigEndian(content[32..], producerEpoch);
        }
        Entries.Append(entry, isKnown: abort is not null);
    }
}
