using ActorBroker.Core.Scheduling;
using ActorBroker.Logs;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Scheduling;

namespace ActorBroker.Kafka.Admin;

/// <summary>DescribeLogDirs: key 35, versions 1-4. Lists the logs of each data directory with their sizes, or the error of a failed
/// directory.</summary>
/// <remarks>As in Kafka, a size is that of the segments without their indexes. Known gap: replicas can't be moved between directories, so
/// there are no future logs.</remarks>
internal sealed class DescribeLogDirsHandler(DataDirectories directories, WaitingRecords waiting, MetadataCache metadata)
    : ApiHandler<DescribeLogDirsRequest, DescribeLogDirsResponse>
{
    protected override ValueTask<DescribeLogDirsResponse> HandleAsync(DescribeLogDirsRequest request, RequestContext context)
    {
        var requested = request.Topics?.SelectMany(t => t.Partitions.Select(p => new TopicPartition(t.Name, p))).ToHashSet();
        return new(
            new DescribeLogDirsResponse([.. directories.Describe().Select(d => Describe(d, requested))]) { Waiting = [.. Waiting()] });
    }

    private IEnumerable<DescribeLogDirsResponse.WaitingTopic> Waiting()
    {
        var image = metadata.Current;
        foreach (var (id, records) in waiting.ByTopic)
            if (image.Topic(id) is { } scheduled && ScheduledTopic.TryParse(scheduled.Name, out var target)
                && image.Topic(target) is { } topic)
                yield return new(topic.Name, records);
    }

    private static DescribeLogDirsResponse.Result Describe(DirectoryContent directory, HashSet<TopicPartition>? requested)
    {
        var path = Path.GetFullPath(directory.Path);
        if (directory.HasFailed) return new DescribeLogDirsResponse.Result(ErrorCode.KafkaStorageError, path, []);
        var topics = directory.Logs.Where(log => requested is null || requested.Contains(log.Partition))
            .GroupBy(log => log.Partition.Topic, StringComparer.Ordinal)
            .OrderBy(topic => topic.Key, StringComparer.Ordinal)
            .Select(topic => new DescribeLogDirsResponse.Topic(
                topic.Key,
                [.. topic.OrderBy(log => log.Partition.Partition)
                    .Select(log => new DescribeLogDirsResponse.Partition(log.Partition.Partition, log.SizeBytes, 0, false))]));
        return new DescribeLogDirsResponse.Result(
            ErrorCode.None, path, [.. topics], directory.Space.TotalBytes, directory.Space.UsableBytes);
    }
}
