using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Persistence.Queries;

/// <summary>One query's pass over the records of a topic, in the order of each partition.</summary>
/// <param name="from">The first offset of each partition to read.</param>
/// <param name="isLive">False if the scan ends with the records that were committed when it began.</param>
internal sealed class TopicScan(SharedReads reads, IReadOnlyList<long> from, bool isLive) : IQueryReader<JournalRecord>
{
    private readonly ReadCursor _cursor = new([.. from], persistenceId: null);

    /// <summary>The high watermark of each partition when the scan began. It is empty until the first read.</summary>
    private long[] _ends = [];

    /// <summary>Whether a record was stored before the scan began.</summary>
    public bool IsOld(JournalRecord record) => record.Offset < _ends[record.Partition];

    public async Task<IReadOnlyList<JournalRecord>?> ReadAsync(CancellationToken cancellation)
    {
        if (_ends.Length == 0) _ends = await FindEndsAsync(cancellation);
        if (!isLive && !DropFinishedPartitions()) return null;
        var records = await reads.ReadAsync(_cursor, OpenReader.Always, cancellation);
        return isLive ? records : records?.FindAll(IsOld);
    }

    public void Dispose() => reads.Release(_cursor);

    /// <returns>True if some partition is unfinished.</returns>
    private bool DropFinishedPartitions()
    {
        for (var partition = 0; partition < _ends.Length; partition++)
            if (_cursor.Next[partition] >= _ends[partition]) _cursor.Next[partition] = ReadCursor.NotRead;
        return Array.Exists(_cursor.Next, static next => next != ReadCursor.NotRead);
    }

    private async Task<long[]> FindEndsAsync(CancellationToken cancellation)
    {
        var ends = await reads.Topic.EndsAsync(cancellation);
        for (var partition = 0; partition < ends.Length; partition++)
            if (from[partition] > ends[partition])
                throw new KafkaException(
                    ErrorCode.OffsetOutOfRange,
                    $"Partition {partition} of '{reads.Topic.Options.Name}' ends at {ends[partition]}, "
                    + $"so offset {from[partition]} must belong to another journal.");
        return ends;
    }
}
