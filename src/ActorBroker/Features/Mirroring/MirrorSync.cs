using ActorBroker.Client.Consuming;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Mirroring;
using ActorBroker.Mirroring.Source;
using ActorBroker.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Threads;
using static ActorBroker.Core.Controller.ControllerCommand;

namespace ActorBroker.Mirroring;

/// <summary>The rounds of a mirror of another cluster. Each copies the ACLs, the topics with their partitions and configs, the queues and
/// exchanges, and the offsets and positions of their consumers.</summary>
internal sealed class MirrorSync : MirrorRounds
{
    private const int AclsPerCommand = 1000;

    private readonly SharedSource _source;
    private readonly MirroredOffsets _offsets;
    private readonly PositionStore _positions;
    private readonly PromotionGate _gate;

    public MirrorSync(
        MirrorImage mirror, MirrorEnvironment environment, MirroredOffsets offsets, PositionStore positions, CancellationToken stopped)
        : base(mirror, environment, new MirrorSettings(mirror.Options).RefreshInterval, stopped)
    {
        _source = new(mirror, environment);
        _offsets = offsets;
        _positions = positions;
        _gate = new(quietTime: new MirrorSettings(mirror.Options).RefreshInterval);
    }

    public override void Dispose() => _source.Dispose();

    protected override async Task<string?> RunRoundAsync(Findings findings)
    {
        // The phases are read before the source, so that a promotion only relies on what the source said after it was requested.
        var image = Environment.Image;
        var source = _source.Cluster;
        var catalog = new SourceCatalog(source, image, Mirror, Environment.RegistryTopic, findings);
        var metadata = await source.ListAsync(Stopped).ConfigureAwait(false);
        var copies = await catalog.TopicsAsync(metadata, Stopped).ConfigureAwait(false);
        var isSettled = await SyncDefinitionsAsync(image, metadata, catalog, copies, findings).ConfigureAwait(false);

        var topics = copies.Select(copy => (copy.Name, Own: TopicSelection.OwnTopic(image, Mirror, copy.Name)))
            .Where(each => each.Own is { IsFollowing: true }).ToDictionary(each => each.Name, each => each.Own!);
        var ends = await FindEndsAsync(image, topics.Values).ConfigureAwait(false);
        var (groups, shareGroups) = await catalog.GroupsAsync(Stopped).ConfigureAwait(false);
        await new GroupSync(Token, source, _offsets, topics, ends).RunAsync(groups, findings, Stopped).ConfigureAwait(false);
        var store = new MirroredPositions(_positions, catalog.Routes ?? MetadataImage.Empty, image);
        await new PositionSync(catalog.Exports, store, topics, ends)
            .RunAsync(copies.Where(copy => !copy.Owner.IsEmpty).Select(copy => copy.Name), shareGroups, findings, Stopped)
            .ConfigureAwait(false);

        if (!IsPromoting(image)) return null;
        // The source lists no groups for a coordinator that has no leader, and reports no error either.
        if (metadata.Topics.Any(topic => topic.Name == TopicImage.ConsumerOffsets && topic.Partitions.Any(p => p.LeaderId.IsNone)))
            return $"A partition of '{TopicImage.ConsumerOffsets}' has no leader on the source.";
        return isSettled
            ? await TryPromoteAsync(source, image, ends, findings).ConfigureAwait(false)
            : "The source's topics have just changed.";
    }

    /// <returns>False if a topic has been created or changed, so that <paramref name="image"/> no longer describes it.</returns>
    private async Task<bool> SyncDefinitionsAsync(
        MetadataImage image, MetadataResponse metadata, SourceCatalog catalog, List<SourceTopic> copies, Findings findings)
    {
        var following = copies.FindAll(
            copy => image.Topic(copy.Name) is null || TopicSelection.OwnTopic(image, Mirror, copy.Name) is { IsFollowing: true });
        var names = following.Select(copy => copy.Name).ToHashSet();
        // A new topic's denials must exist before its records can be read.
        await SyncAclsAsync(catalog, following, findings).ConfigureAwait(false);
        if (catalog.Routes is { } routes)
            await DefineAsync(new MirroredDefinitions(routes, image, names).BeforeTopics(findings), findings).ConfigureAwait(false);
        var isSettled = true;
        var listed = metadata.Topics.Select(topic => topic.Name).ToHashSet();
        foreach (var copy in copies)
        {
            var hasDelayLog = listed.Contains(ScheduledTopic.NameOf(copy.Id));
            isSettled &= await SyncTopicAsync(image, copy, hasDelayLog, findings).ConfigureAwait(false);
        }
        if (catalog.Routes is null) return isSettled;
        var bindings = new MirroredDefinitions(catalog.Routes, Environment.Image, names).AfterTopics(Token, findings);
        await DefineAsync(bindings, findings).ConfigureAwait(false);
        return isSettled;
    }

    /// <summary>A failure must not keep the round from copying the group offsets.</summary>
    private async Task SyncAclsAsync(SourceCatalog catalog, List<SourceTopic> topics, Findings findings)
    {
        try
        {
            var (created, deleted) = await catalog.AclChangesAsync(topics, Stopped).ConfigureAwait(false);
            // Denials come first and go last, so that no user briefly has more access than on the source.
            var creations = created.OrderBy(acl => acl.PermissionType is AclPermission.Allow).Chunk(AclsPerCommand);
            var deletions = deleted.OrderBy(acl => acl.PermissionType is AclPermission.Deny).Chunk(AclsPerCommand);
            foreach (var command in creations.Select(some => new SyncMirroredAcls(Token, [.. some], []))
                .Concat(deletions.Select(some => new SyncMirroredAcls(Token, [], [.. some]))))
            {
                var result = await Environment.ReportAsync(command, Stopped).ConfigureAwait(false);
                if (!result.IsOk) throw new IOException(result.Message);
                Log.AclsSynced(Environment.Log, Mirror.Name, command.Created.Length, command.Deleted.Length);
            }
        }
        catch (Exception e) when (SourceCluster.IsFailure(e))
        {
            findings.Add(topic: null, $"Can't copy the ACLs: {e.Message}");
        }
    }

    /// <summary>Returns the high watermarks of some topics and of their delayed records, by their names in the source.</summary>
    private async Task<Dictionary<TopicPartition, Offset>> FindEndsAsync(MetadataImage image, IEnumerable<MirroredTopic> topics)
    {
        var logs =
            from topic in topics
            from id in (TopicId[])[topic.Topic, ScheduledTopic.IdOf(topic.Topic)]
            where image.Mirrors.Topic(id) is not null
            from partition in image.Topic(id)!.Partitions
            select new TopicIdPartition(id, partition.Index);
        var ends = await _positions.FindLogEndsAsync(logs).ConfigureAwait(false);
        return ends.Where(end => !end.Value.IsNone).ToDictionary(
            end => new TopicPartition(TopicSelection.SourceNameOf(image, image.Mirrors.Topic(end.Key.Topic)!), end.Key.Partition),
            end => end.Value);
    }

    private async Task<string?> TryPromoteAsync(
        SourceCluster source, MetadataImage image, Dictionary<TopicPartition, Offset> ends, Findings findings)
    {
        var draining = image.Mirrors.TopicsOf(Mirror.Name).FindAll(topic => topic.Phase is MirrorPhase.Draining);
        var topics = draining.ToDictionary(topic => TopicSelection.SourceNameOf(image, topic), topic => image.Topic(topic.Topic)!);
        var problem = findings.FirstConcerning(topic => Mirror.State is MirrorState.Promoting || topics.ContainsKey(topic))
            ?? draining.Select(topic => MirrorRules.PromotionProblem(image, topic)).FirstOrDefault(each => each is not null);
        if (problem is not null) return problem;

        var wanted = topics.SelectMany(topic => topic.Value.Partitions, (topic, p) => new TopicPartition(topic.Key, p.Index))
            .ToDictionary(partition => partition, _ => OffsetQueries.Latest);
        var askedAt = Environment.Time.MonotonicNow();
        var sourceEnds = await OffsetQueries.ListAsync(source.Client, wanted, Stopped).ConfigureAwait(false);
        if (sourceEnds.Count != wanted.Count) return "The source did not list the offsets of all partitions.";
        return _gate.Observe(sourceEnds, ends, askedAt, Environment.Time.MonotonicNow())
            ?? await SealAsync(draining.Select(topic => topic.Topic)).ConfigureAwait(false);
    }
}
