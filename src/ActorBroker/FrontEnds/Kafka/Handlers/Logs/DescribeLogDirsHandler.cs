using ActorBroker.Apis;
using ActorBroker.Core.Metadata;
using ActorBroker.Logs;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Scheduling;

namespace ActorBroker.Kafka.Handlers.Logs;

/// <summary>Lists the logs of each data directory with their sizes, or the error of a failed directory.</summary>
/// <remarks>As in Kafka, a size is that of the segments without their indexes. A log that moves is also listed as a future log in
/// its new directory. Files are copied, not records, so its lag is estimated from the missing bytes.</remarks>
internal sealed class DescribeLogDirsHandler(DataDirectories directories, WaitingRecords waiting, MetadataCache metadata)
    : ApiHandler<DescribeLogDirsRequest, DescribeLogDirsResponse>
{
    protected override Rule Permissions => new Rule().Cluster(AclOperation.Describe, (_, need) => new([], need.Error));

    protected override ValueTask<DescribeLogDirsResponse> HandleAsync(DescribeLogDirsRequest request, RequestContext context)
    {
        var requested = request.Topics?.SelectMany(t => t.Partitions.Select(p => new TopicPartition(t.Name, p))).ToHashSet();
        // The moves are read first, so that a log that moves meanwhile is listed.
        var moves = directories.Moves().ToLookup(move => move.Target.Path);
        return new(new DescribeLogDirsResponse([.. directories.Describe().Select(d => Describe(d, moves[d.Path], requested))])
        {
            Waiting = [.. Waiting()],
        });
    }

    private IEnumerable<DescribeLogDirsResponse.WaitingTopic> Waiting()
    {
        var image = metadata.Current;
        foreach (var (id, records) in waiting.ByTopic)
            if (image.Topic(id) is { } scheduled && ScheduledTopic.TryParse(scheduled.Name, out var target)
                && image.Topic(target) is { } topic)
                yield return new(topic.Name, records);
    }

    private static DescribeLogDirsResponse.Result Describe(
        DirectoryContent directory, IEnumerable<LogMove> moves, HashSet<TopicPartition>? requested)
    {
        var path = Path.GetFullPath(directory.Path);
        if (directory.HasFailed) return new DescribeLogDirsResponse.Result(ErrorCode.KafkaStorageError, path, []);
        var topics = directory.Logs.Select(
            log => (log.Partition, Entry: new DescribeLogDirsResponse.Partition(log.Partition.Partition, log.SizeBytes, 0, false)))
            .Concat(moves.Select(move => (move.Log.Partition, Entry: FutureOf(move))))
            .DistinctBy(log => log.Partition)
            .Where(log => requested is null || requested.Contains(log.Partition))
            .GroupBy(log => log.Partition.Topic, log => log.Entry, StringComparer.Ordinal)
            .OrderBy(topic => topic.Key, StringComparer.Ordinal)
            .Select(topic => new DescribeLogDirsResponse.Topic(topic.Key, [.. topic.OrderBy(entry => entry.PartitionIndex)]));
        return new DescribeLogDirsResponse.Result(
            ErrorCode.None, path, [.. topics], directory.Space.TotalBytes, directory.Space.UsableBytes);
    }

    private static DescribeLogDirsResponse.Partition FutureOf(LogMove move)
    {
        var log = move.Log;
        var copied = move.CopiedBytes;
        var missing = 1 - Math.Min(1, (double)copied / Math.Max(log.SizeBytes, 1));
        return new(
            log.Partition.Partition, copied, (long)Math.Ceiling(missing * (log.LogEndOffset - log.LogStartOffset)), IsFutureKey: true);
    }
}
