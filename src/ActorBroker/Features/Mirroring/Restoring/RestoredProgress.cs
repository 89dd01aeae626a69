using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Mirroring;
using ActorBroker.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using static ActorBroker.Mirroring.MirrorMessages;

namespace ActorBroker.Mirroring.Restoring;

/// <summary>Restores the offsets of groups and the positions of queues, exchanges and sinks. The backup has the coordinators' logs, which
/// are replayed one at a time, because this cluster may divide the groups among another number of partitions.</summary>
internal sealed class RestoredProgress(
    MirrorToken mirror, RestoreSettings settings, RestoreSource source, MirroredOffsets offsets, PositionStore positions,
    CancellationToken stopped)
{
    private const int ConcurrentWrites = 16;

    /// <summary>What the logs that have been replayed have yet to store. A group with members can keep that from succeeding.</summary>
    private readonly List<StoreOffsets> _unstored = [];
    private readonly HashSet<TopicIdPartition> _replayed = [];

    /// <summary>The topics for which that was done. If one has been deleted and created again, everything is repeated.</summary>
    private List<MirroredTopic> _topics = [];

    /// <param name="topics">The restored topics, whose records are complete.</param>
    /// <param name="image">Metadata with the owners of the positions.</param>
    public async Task RunAsync(RestorePlan plan, List<MirroredTopic> topics, MetadataImage image, Findings findings)
    {
        if (settings.NewName is not null) return;
        // An owner that couldn't be created yet needs its position later.
        if (!topics.SequenceEqual(_topics) || findings.HasProblems) Reset(findings.HasProblems ? [] : topics);
        var bySourceId = topics.ToDictionary(topic => topic.SourceId);
        string[] names = settings.RestoresGroups ? [TopicImage.ShareGroupState, TopicImage.ConsumerOffsets] : [TopicImage.ShareGroupState];
        foreach (var topic in names.Select(plan.Source.Topic).OfType<TopicImage>())
        {
            foreach (var log in topic.Partitions.Select(p => new TopicIdPartition(topic.Id, p.Index)).Except(_replayed).ToList())
            {
                var progress = await ReplayAsync(plan, topic.Name, log).ConfigureAwait(false);
                await StorePositionsAsync(plan, progress, bySourceId, image).ConfigureAwait(false);
                _unstored.AddRange(OffsetsOf(plan, progress, bySourceId));
                _replayed.Add(log);
            }
        }
        await StoreOffsetsAsync(findings).ConfigureAwait(false);
    }

    private static Offset EndOf(ReadOnlySpan<byte> batches)
    {
        var end = Offset.None;
        foreach (var batch in new RecordBatches(batches)) end = batch.Header.NextOffset;
        return end;
    }

    private void Reset(List<MirroredTopic> topics)
    {
        _topics = topics;
        _unstored.Clear();
        _replayed.Clear();
    }

    private async Task<StoredProgress> ReplayAsync(RestorePlan plan, string topic, TopicIdPartition log)
    {
        var progress = new StoredProgress(topic);
        var chain = plan.ChainOf(log);
        using var reader = source.Open(new(topic, log.Partition), log.Topic, stopped);
        for (var from = chain.Start; from < chain.End;)
        {
            var batches = (await reader.ReadAsync(from).ConfigureAwait(false))!.Batches;
            progress.Add(batches.Span);
            from = EndOf(batches.Span);
        }
        return progress;
    }

    private async Task StorePositionsAsync(
        RestorePlan plan, StoredProgress progress, Dictionary<TopicId, MirroredTopic> topics, MetadataImage image)
    {
        var store = new MirroredPositions(positions, plan.Source, image);
        var wanted = progress.Positions.Positions
            .Where(each => topics.ContainsKey(each.Key.Topic) && (settings.RestoresGroups || each.Key.Kind is not OwnerKind.ShareGroup));
        foreach (var some in wanted.Chunk(ConcurrentWrites))
        {
            await Task.WhenAll(some.Select(each => store.StoreAsync(
                each.Value.SnapshotAt(each.Key, plan.TimeMs), topics[each.Key.Topic],
                plan.ChainOf(new(each.Key.Topic, each.Key.Partition)).End, stopped))).ConfigureAwait(false);
        }
    }

    private IEnumerable<StoreOffsets> OffsetsOf(RestorePlan plan, StoredProgress progress, Dictionary<TopicId, MirroredTopic> topics) =>
        from stored in progress.Groups.Groups
        let restored =
            from each in stored.Offsets
            let original = plan.Source.Topic(each.Key.Topic)
            where original is not null && topics.ContainsKey(original.Id) && plan.Source.Partition(each.Key) is not null
            let offset = Offset.Min(each.Value.Offset, plan.ChainOf(new(original.Id, each.Key.Partition)).End)
            select new MirroredOffset(topics[original.Id].Topic, MirrorPhase.Draining, each.Key.Partition, offset, each.Value.Metadata)
        from some in restored.Chunk(OffsetsPerMessage)
        select new StoreOffsets(mirror, stored.Group, [.. some]);

    private async Task StoreOffsetsAsync(Findings findings)
    {
        List<StoreOffsets> failed = [];
        foreach (var some in _unstored.Chunk(ConcurrentWrites))
        {
            var errors = await Task.WhenAll(some.Select(each => offsets.SendAsync(each, stopped))).ConfigureAwait(false);
            foreach (var (message, error) in some.Zip(errors).Where(each => each.Second is not ErrorCode.None))
            {
                failed.Add(message);
                findings.Add(
                    topic: null,
                    error is ErrorCode.UnknownMemberId
                        ? $"Can't restore the offsets of group '{message.Group}' while it has members. Stop its consumers."
                        : $"Can't restore the offsets of group '{message.Group}' yet: {error}.");
            }
        }
        _unstored.Clear();
        _unstored.AddRange(failed);
    }
}
