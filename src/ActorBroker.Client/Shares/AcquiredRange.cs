using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Shares;

/// <summary>One record that a member of a share group has acquired, or consecutive acquired offsets that have no readable record.</summary>
internal sealed class AcquiredRange(TopicIdPartition partition, Offset first, Offset last)
{
    public TopicIdPartition Partition { get; } = partition;

    public Offset First { get; } = first;

    public Offset Last { get; } = last;

    public ConsumedRecord? Record { get; private init; }

    public int DeliveryCount { get; private init; }

    /// <summary>The answer that the next acknowledgement sends, or null if there is none yet.</summary>
    public AcknowledgeType? Answer { get; set; }

    /// <summary>Whether the lock could not be renewed, so that another member may have the record.</summary>
    public bool HasRenewalFailed { get; set; }

    /// <summary>The failed attempts of workers during this delivery, or null if there were none.</summary>
    public RecordFailure? Failure { get; set; }

    /// <summary>Divides the acquired offsets of a response into records and gaps, in ascending order.</summary>
    /// <param name="damaged">Gets the error if a batch can't be read. Its offsets and all later ones are released, and never count as
    /// gaps.</param>
    /// <param name="roomBytes">The remaining budget, which each record reduces by its size. When it is used up, the other offsets are
    /// released, because a small response may have many batches that each decompress to the limit.</param>
    public static List<AcquiredRange> Of(
        TopicId topic, string name, ShareFetchResponse.Partition answer, int maxDecompressedBytes, ref long roomBytes,
        Action<CorruptRecordException> damaged)
    {
        var partition = new TopicIdPartition(topic, answer.PartitionIndex);
        var ranges = new List<AcquiredRange>();
        var missing = AcknowledgeType.Gap;
        using var records = new FetchedRecords(
            new(name, answer.PartitionIndex), Offset.Zero, Offset.None, answer.Records, aborted: null, maxDecompressedBytes);
        foreach (var acquired in answer.AcquiredRecords.OrderBy(acquired => acquired.FirstOffset.Value))
        {
            var next = acquired.FirstOffset;
            try
            {
                while (roomBytes > 0 && !records.IsDamaged && records.MoveNext() && records.Current.Offset is var offset
                    && offset <= acquired.LastOffset)
                {
                    if (offset > next) ranges.Add(new(partition, next, offset + -1) { Answer = missing });
                    if (offset >= next)
                    {
                        var record = ConsumedRecord.Copy(records);
                        ranges.Add(new(partition, offset, offset) { Record = record, DeliveryCount = acquired.DeliveryCount });
                        next = offset + 1;
                        roomBytes = roomBytes - SizeOf(record);
                    }
                    records.Accept(offset);
                }
            }
            catch (CorruptRecordException e)
            {
                missing = AcknowledgeType.Release;
                damaged(e);
            }
            if (roomBytes <= 0) missing = AcknowledgeType.Release;
            if (next <= acquired.LastOffset) ranges.Add(new(partition, next, acquired.LastOffset) { Answer = missing });
        }
        return ranges;
    }

    /// <summary>Encodes the answers of ranges, which are ascending in each partition. Neighbours with the same answer share a
    /// batch.</summary>
    public static ShareAcknowledgeRequest.Topic[] Encode(IEnumerable<AcquiredRange> answered) =>
    [
        .. answered.GroupBy(range => range.Partition.Topic).Select(topic => new ShareAcknowledgeRequest.Topic(
            topic.Key,
            [.. topic.GroupBy(range => range.Partition.Partition).Select(p => new ShareAcknowledgeRequest.Partition(p.Key, Merge(p)))])),
    ];

    private static long SizeOf(ConsumedRecord record)
    {
        const int HeaderBytes = 64;
        long size = (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0);
        foreach (var header in record.Headers) size += HeaderBytes + header.Key.Length + (header.Value?.Length ?? 0);
        return size;
    }

    private static AcknowledgementBatch[] Merge(IEnumerable<AcquiredRange> ranges)
    {
        var batches = new List<AcknowledgementBatch>();
        foreach (var range in ranges)
            if (batches is [.., var last] && last.LastOffset + 1 == range.First && last.AcknowledgeTypes[0] == range.Answer)
                batches[^1] = last with { LastOffset = range.Last };
            else batches.Add(new(range.First, range.Last, [range.Answer!.Value]));
        return [.. batches];
    }
}
