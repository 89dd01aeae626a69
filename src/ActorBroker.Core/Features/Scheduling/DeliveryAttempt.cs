using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Scheduling;

/// <summary>Waiting records that are appended to their topic as one batch.</summary>
/// <remarks>An attempt is in the log before its batch is sent. The next leader sends the last attempt again with the same epoch and
/// sequence, and the topic's partition recognizes a batch that it already has (KIP-98).</remarks>
/// <param name="Number">Counts the attempts of a partition. A number that is twice in the log is the same attempt.</param>
/// <param name="Epoch">The producer epoch of the batch.</param>
/// <param name="Sequence">The sequence of the first record.</param>
/// <param name="TimestampMs">The timestamp of the delivered records.</param>
/// <param name="Sent">The offsets of the records in the order of their delivery.</param>
/// <param name="Dropped">The offsets of due records that were cancelled.</param>
internal sealed record DeliveryAttempt(
    long Number, short Epoch, int Sequence, long TimestampMs, ImmutableArray<Offset> Sent, ImmutableArray<Offset> Dropped)
{
    private const short Version = 0;

    public static readonly DeliveryAttempt None = new(0, 0, 0, 0, [], []);

    public DeliveryAttempt Next(long nowMs, ImmutableArray<Offset> sent, ImmutableArray<Offset> dropped) =>
        new(Number + 1, Epoch, (int)(((long)Sequence + Sent.Length) & int.MaxValue), nowMs, sent, dropped);

    /// <summary>The same records, after the partition has refused the sequence or the epoch, for example because it lost records in an
    /// unclean election.</summary>
    public DeliveryAttempt InNewEpoch(short atLeast) =>
        this with { Number = Number + 1, Epoch = Math.Max((short)((Epoch + 1) & short.MaxValue), atLeast), Sequence = 0 };

    public byte[] ToBytes()
    {
        using var wire = new WireWriter();
        wire.Int16(Version);
        wire.Int64(Number);
        wire.Int16(Epoch);
        wire.Int32(Sequence);
        wire.Int64(TimestampMs);
        foreach (var offsets in new[] { Sent, Dropped })
        {
            wire.Int32(offsets.Length);
            foreach (var offset in offsets) wire.Offset(offset);
        }
        return wire.WrittenSpan.ToArray();
    }

    /// <exception cref="WireException">The bytes are malformed, or of a newer version.</exception>
    public static DeliveryAttempt Read(ReadOnlySpan<byte> bytes)
    {
        var wire = new WireReader(bytes);
        if (wire.Int16() is not Version and var version) throw new WireException($"Unknown delivery format version {version}.");
        return new(wire.Int64(), wire.Int16(), wire.Int32(), wire.Int64(), Offsets(ref wire), Offsets(ref wire));
    }

    private static ImmutableArray<Offset> Offsets(ref WireReader wire)
    {
        var offsets = new Offset[wire.Int32()];
        for (var i = 0; i < offsets.Length; i++) offsets[i] = wire.Offset();
        return [.. offsets];
    }
}
