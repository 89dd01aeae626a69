using ActorBroker.Client.Producing;
using ActorBroker.Protocol;

namespace ActorBroker.Client.Forwarding;

/// <summary>Consecutive records of a queue that are forwarded together, and all that decides which batches they become.</summary>
/// <remarks>
/// It is saved before the first batch is sent. After a crash the same batches are sent again with the same producer, epoch and sequences,
/// and the broker recognizes those that it has (KIP-98). Each window has a higher producer epoch than the one before, so its sequences
/// start at 0.
/// </remarks>
/// <param name="From">The first record; all before it are acknowledged.</param>
/// <param name="To">The offset after the last record. Equal to <paramref name="From"/>: nothing is being sent.</param>
/// <param name="Partitions">The topic's number of partitions, which decides the partition of a key.</param>
/// <param name="KeylessPartition">The partition of the records without a key.</param>
internal sealed record ForwardedWindow(
    Offset From, Offset To, int Partitions = 0, int KeylessPartition = 0, long ProducerId = -1, short ProducerEpoch = -1)
{
    public bool IsEmpty => From == To;

    public ProducerIdentity Identity => new(ProducerId, ProducerEpoch);
}
