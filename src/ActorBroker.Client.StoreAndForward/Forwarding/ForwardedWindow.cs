using ActorBroker.Client.Producing;
using ActorBroker.Protocol;

namespace ActorBroker.Client.Forwarding;

/// <summary>Consecutive records of a queue that are forwarded together, and all that decides which batches they become.</summary>
/// <remarks>The window is saved before its first batch is sent. After a crash, the forwarder sends the same batches with the same producer,
/// epoch and sequences, and the broker recognizes the duplicates (KIP-98). Each window has a higher producer epoch than the previous
/// window, so its sequences start at 0.</remarks>
/// <param name="From">The offset of the first record. All earlier records are acknowledged.</param>
/// <param name="To">The offset after the last record. It equals <paramref name="From"/> while nothing is being sent.</param>
/// <param name="Partitions">The topic's number of partitions, which decides the partition of a key.</param>
/// <param name="KeylessPartition">The partition of the records without a key.</param>
internal sealed record ForwardedWindow(
    Offset From, Offset To, int Partitions = 0, int KeylessPartition = 0, long ProducerId = -1, short ProducerEpoch = -1)
{
    public bool IsEmpty => From == To;

    public ProducerIdentity Identity => new(ProducerId, ProducerEpoch);
}
