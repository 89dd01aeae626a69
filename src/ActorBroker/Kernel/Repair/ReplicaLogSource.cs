using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas.Fetching;

namespace ActorBroker.Repair;

/// <summary>Reads from another replica of the partition, in any role, by Fetch requests.</summary>
internal sealed class ReplicaLogSource(IFetchSource connection, TopicId topic, PartitionImage partition, BrokerId replica) : ILogSource
{
    private const int MaxBytes = 1 << 20;

    /// <summary>After these faults, a replica's high watermark may cover records that the partition has replaced.</summary>
    private const ReplicaFaultKind OtherHistory = ReplicaFaultKind.Truncated | ReplicaFaultKind.RolledBack;

    public async Task<SourceBatches?> ReadAsync(Offset from)
    {
        while (true)
        {
            // The replica serves nothing at its own corrupt offsets. The faults are ordered by offset.
            foreach (var fault in partition.Health.Faults)
                if (fault.Is(replica, ReplicaFaultKind.AnyCorruption) && fault.From <= from && from < fault.To)
                    from = fault.To;
            var (head, batches) = await FetchAsync(from).ConfigureAwait(false);
            switch (head.ErrorCode)
            {
                case ErrorCode.None when batches.Length > 0:
                    return new(from, batches, VouchesFor(batches) ? head.HighWatermark : Offset.Zero);
                case ErrorCode.OffsetOutOfRange or ErrorCode.KafkaStorageError when head.LogStartOffset > from:
                    from = head.LogStartOffset;
                    break;
                case ErrorCode.None or ErrorCode.OffsetOutOfRange or ErrorCode.OffsetNotAvailable:
                case ErrorCode.KafkaStorageError when !NeedsDefiniteAnswer(from):
                    return null;
                default:
                    throw new IOException($"Broker {replica} returned {head.ErrorCode} for offset {from}.");
            }
        }
    }

    public void Dispose() => connection.Dispose();

    public override string ToString() => $"broker {replica}";

    /// <summary>A replica outside of the ISR may have committed records that a loss has revoked. Its other committed records are the
    /// partition's, and may be the only copy that is left.</summary>
    private bool VouchesFor(byte[] batches)
    {
        if (partition.Isr.Contains(replica)) return true;
        if (partition.Health.HasLoss || partition.Health.Has(replica, OtherHistory)) return false;
        return RecordBatchHeader.TryRead(batches, out var first) && !partition.MayHaveRevoked(first.LeaderEpoch);
    }

    /// <summary>Accepted offsets are given up if no replica has them. A storage error does not show that, because it may pass, unless the
    /// replica's disk has failed. A replica that is corrupt there says so, in its report or its response.</summary>
    private bool NeedsDefiniteAnswer(Offset offset) => !partition.Offline.Contains(replica) && partition.Health.Faults.Any(
        fault => fault is { Kind: ReplicaFaultKind.Unrepairable, IsAccepted: true } && fault.From <= offset && offset < fault.To);

    private async Task<(FetchResponse.PartitionHead Head, byte[] Batches)> FetchAsync(Offset from)
    {
        var wanted = new FetchRequest.Partition { Index = partition.Index, FetchOffset = from, PartitionMaxBytes = MaxBytes };
        var request = new FetchRequest
        {
            ReplicaId = FetchRequest.AnyReplica,
            MaxWaitMs = 0,
            MaxBytes = MaxBytes,
            Topics = [new("", topic, [wanted])],
        };
        var (response, frame) = await connection.FetchAsync(request).ConfigureAwait(false);
        try
        {
            return response is { ErrorCode: ErrorCode.None, Responses: [{ Partitions: [var (head, records)] }] }
                ? (head, records.ToArray())
                : throw new IOException($"Broker {replica} rejected the request: {response.ErrorCode}.");
        }
        finally
        {
            frame.ReturnIfUnused();
        }
    }
}
