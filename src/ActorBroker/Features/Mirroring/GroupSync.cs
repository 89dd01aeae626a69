using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Mirroring;
using ActorBroker.Mirroring.Source;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Mirroring.MirrorMessages;

namespace ActorBroker.Mirroring;

/// <summary>Copies the offsets of the source's groups once. An offset is capped at what has arrived, so that a consumer never starts beyond
/// the end of a partition after a forced promotion.</summary>
/// <param name="topics">The topics that follow their source, by name.</param>
/// <param name="ends">The high watermarks of their partitions, except those whose leaders have not responded.</param>
internal sealed class GroupSync(
    MirrorToken mirror, SourceCluster source, MirroredOffsets offsets, IReadOnlyDictionary<string, MirroredTopic> topics,
    IReadOnlyDictionary<TopicPartition, Offset> ends)
{
    private const int ConcurrentGroups = 16;

    public async Task RunAsync(List<string> groups, Findings findings, CancellationToken cancellation)
    {
        foreach (var some in groups.Chunk(ConcurrentGroups))
        {
            var problems = await Task.WhenAll(some.Select(group => CopyAsync(group, cancellation))).ConfigureAwait(false);
            foreach (var (topic, problem) in problems.SelectMany(ofGroup => ofGroup)) findings.Add(topic, problem);
        }
    }

    /// <returns>The problems, each with the topic that it concerns, or null if that is unknown.</returns>
    private async Task<List<(string? Topic, string Problem)>> CopyAsync(string group, CancellationToken cancellation)
    {
        Dictionary<TopicPartition, (Offset Offset, string? Metadata)> committed;
        try
        {
            committed = await FetchAsync(group, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (SourceCluster.IsFailure(e))
        {
            var reason = e is KafkaException { Code: ErrorCode.UnstableOffsetCommit }
                ? "an open transaction has yet to commit them. Wait until it times out, or restart its producer to abort it."
                : e.Message;
            return [(null, $"Can't read the offsets of group '{group}' on the source: {reason}")];
        }
        List<(string?, string)> problems = [];
        var copied = committed.Where(each => ends.ContainsKey(each.Key) && topics.ContainsKey(each.Key.Topic));
        foreach (var ofTopic in copied.GroupBy(each => each.Key.Topic))
        {
            var topic = topics[ofTopic.Key];
            var capped = ofTopic.Select(each => new MirroredOffset(
                topic.Topic, topic.Phase, each.Key.Partition, Offset.Min(each.Value.Offset, ends[each.Key]), each.Value.Metadata ?? ""));
            foreach (var some in capped.Chunk(OffsetsPerMessage))
            {
                var error = await offsets.SendAsync(new(mirror, group, [.. some]), cancellation).ConfigureAwait(false);
                if (error is ErrorCode.None) continue;
                var reason = error is ErrorCode.UnknownMemberId ? "the group has active members on this cluster" : ErrorTexts.NameOf(error);
                problems.Add((ofTopic.Key, $"Can't store the offsets of group '{group}' for topic '{ofTopic.Key}': {reason}."));
                break;
            }
        }
        return problems;
    }

    /// <summary>The final offsets must include those of a transaction whose records are already marked as committed. Waiting for stable
    /// offsets of other topics would starve a group that is always in a transaction.</summary>
    private async Task<Dictionary<TopicPartition, (Offset Offset, string? Metadata)>> FetchAsync(
        string group, CancellationToken cancellation)
    {
        var coordinator = new GroupCoordinator(source.Client, group);
        var committed = await GroupOffsets.FetchWithMetadataAsync(coordinator, null, cancellation).ConfigureAwait(false);
        var draining = ends.Keys.Where(partition => topics.GetValueOrDefault(partition.Topic)?.Phase is MirrorPhase.Draining).ToList();
        if (draining.Count == 0) return committed;
        var stable = await GroupOffsets.FetchWithMetadataAsync(coordinator, draining, cancellation, requireStable: true)
            .ConfigureAwait(false);
        foreach (var (partition, offset) in stable) committed[partition] = offset;
        return committed;
    }
}
