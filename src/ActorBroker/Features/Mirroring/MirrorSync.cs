using ActorBroker.Client.Consuming;
using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Mirroring;
using ActorBroker.Core.Patterns;
using ActorBroker.Mirroring.Source;
using ActorBroker.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Threads;
using static ActorBroker.Core.Controller.ControllerCommand;

namespace ActorBroker.Mirroring;

/// <summary>Copies everything but the records for one mirror, in rounds: topics with their partitions and configs, ACLs, and group offsets.
/// It also decides when a promotion can complete. Each step is idempotent and fenced, so two brokers may briefly run it at once.</summary>
/// <param name="positions">Finds the high watermarks of partitions on any broker.</param>
internal sealed class MirrorSync(
    MirrorImage mirror, MirrorEnvironment environment, MirroredOffsets offsets, PositionStore positions, CancellationToken stopped)
{
    private const int AclsPerCommand = 1000;

    /// <summary>A promotion has an operator waiting for it.</summary>
    private static readonly TimeSpan PromotionInterval = TimeSpan.FromSeconds(1);

    private readonly MirrorToken _token = MirrorToken.Of(mirror);
    private readonly TimeSpan _interval = new MirrorSettings(mirror.Options).RefreshInterval;
    private readonly PromotionGate _gate = new(quietTime: new MirrorSettings(mirror.Options).RefreshInterval);

    /// <summary>Runs until it is stopped.</summary>
    public async Task RunAsync()
    {
        using var source = new SharedSource(mirror, environment);
        while (true)
        {
            var findings = new Findings();
            string? blocker = null;
            try
            {
                blocker = await RunRoundAsync(source.Cluster, findings).ConfigureAwait(false);
            }
            catch (Exception e) when (SourceCluster.IsFailure(e) || e is PatternException)
            {
                findings.Add(topic: null, e.Message);
                if (IsPromoting(environment.Image)) blocker = e.Message;
            }
            stopped.ThrowIfCancellationRequested();
            Publish(findings, blocker);
            var delay = blocker is not null && PromotionInterval < _interval ? PromotionInterval : _interval;
            await Task.Delay(delay, environment.Time, stopped).ConfigureAwait(false);
        }
    }

    /// <returns>What a promotion is waiting for, or null.</returns>
    private async Task<string?> RunRoundAsync(SourceCluster source, Findings findings)
    {
        // The phases are read before the source, so that a promotion only relies on what the source said after it was requested.
        var image = environment.Image;
        var catalog = new SourceCatalog(source, image, mirror, findings);
        var copies = await catalog.TopicsAsync(await source.ListAsync(stopped).ConfigureAwait(false), stopped).ConfigureAwait(false);
        var isSettled = true;
        foreach (var copy in copies) isSettled &= await SyncTopicAsync(image, copy, findings).ConfigureAwait(false);

        var topics = copies.Select(copy => (copy.Name, Own: TopicSelection.OwnTopic(image, mirror, copy.Name)))
            .Where(each => each.Own is { IsFollowing: true }).ToDictionary(each => each.Name, each => each.Own!);
        await SyncAclsAsync(catalog, copies.FindAll(copy => topics.ContainsKey(copy.Name)), findings).ConfigureAwait(false);
        var ends = await FindEndsAsync(image, topics).ConfigureAwait(false);
        var groups = await catalog.GroupsAsync(stopped).ConfigureAwait(false);
        await new GroupSync(_token, source, offsets, topics, ends).RunAsync(groups, findings, stopped).ConfigureAwait(false);

        if (!IsPromoting(image)) return null;
        return isSettled
            ? await TryPromoteAsync(source, image, ends, findings).ConfigureAwait(false)
            : "The source's topics have just changed.";
    }

    private bool IsPromoting(MetadataImage image) =>
        mirror.State is MirrorState.Promoting || image.Mirrors.CountTopics(mirror.Name, MirrorPhase.Draining) > 0;

    /// <returns>False if the topic has been created or changed, so that <paramref name="image"/> no longer describes it.</returns>
    private async Task<bool> SyncTopicAsync(MetadataImage image, SourceTopic copy, Findings findings)
    {
        var own = TopicSelection.OwnTopic(image, mirror, copy.Name);
        if (own is null && image.Topic(copy.Name) is not null)
        {
            findings.Add(copy.Name, $"Topic '{copy.Name}' already exists on this cluster. Delete it, or exclude it from the mirror.");
            return true;
        }
        if (own is { IsFollowing: false } || MirrorReports.IsUpToDate(image, copy)) return true;
        var command = new SyncMirroredTopic(_token, copy, new TopicIds(environment.Parts.Environment.NewId).Next());
        var result = await environment.ReportAsync(command, stopped).ConfigureAwait(false);
        if (result.IsOk) Log.TopicSynced(environment.Log, mirror.Name, own is null ? "created" : "updated", copy.Name);
        else findings.Add(copy.Name, $"Can't mirror topic '{copy.Name}': {result.Message}");
        return !result.IsOk;
    }

    /// <summary>A failure must not keep the round from copying the group offsets.</summary>
    private async Task SyncAclsAsync(SourceCatalog catalog, List<SourceTopic> topics, Findings findings)
    {
        try
        {
            var (created, deleted) = await catalog.AclChangesAsync(topics, stopped).ConfigureAwait(false);
            // Denials come first and go last, so that no user briefly has more access than on the source.
            var creations = created.OrderBy(acl => acl.PermissionType is AclPermission.Allow).Chunk(AclsPerCommand);
            var deletions = deleted.OrderBy(acl => acl.PermissionType is AclPermission.Deny).Chunk(AclsPerCommand);
            foreach (var command in creations.Select(some => new SyncMirroredAcls(_token, [.. some], []))
                .Concat(deletions.Select(some => new SyncMirroredAcls(_token, [], [.. some]))))
            {
                var result = await environment.ReportAsync(command, stopped).ConfigureAwait(false);
                if (!result.IsOk) throw new IOException(result.Message);
                Log.AclsSynced(environment.Log, mirror.Name, command.Created.Length, command.Deleted.Length);
            }
        }
        catch (Exception e) when (SourceCluster.IsFailure(e))
        {
            findings.Add(topic: null, $"Can't copy the ACLs: {e.Message}");
        }
    }

    private async Task<Dictionary<TopicPartition, Offset>> FindEndsAsync(MetadataImage image, Dictionary<string, MirroredTopic> topics)
    {
        var logs = topics.Values.SelectMany(
            topic => image.Topic(topic.Topic)!.Partitions, (topic, p) => new TopicIdPartition(topic.Topic, p.Index));
        var ends = await positions.FindLogEndsAsync(logs).ConfigureAwait(false);
        return ends.Where(end => !end.Value.IsNone)
            .ToDictionary(end => new TopicPartition(image.Topic(end.Key.Topic)!.Name, end.Key.Partition), end => end.Value);
    }

    private async Task<string?> TryPromoteAsync(
        SourceCluster source, MetadataImage image, Dictionary<TopicPartition, Offset> ends, Findings findings)
    {
        var endsMirror = mirror.State is MirrorState.Promoting;
        var draining = image.Mirrors.TopicsOf(mirror.Name).FindAll(topic => topic.Phase is MirrorPhase.Draining);
        var topics = draining.Select(topic => image.Topic(topic.Topic)!).ToDictionary(topic => topic.Name);
        var problem = findings.FirstConcerning(topic => endsMirror || topics.ContainsKey(topic))
            ?? draining.Select(topic => MirrorRules.PromotionProblem(image, topic)).FirstOrDefault(each => each is not null);
        if (problem is not null) return problem;

        var wanted = topics.Values.SelectMany(topic => topic.Partitions, (topic, p) => new TopicPartition(topic.Name, p.Index))
            .ToDictionary(partition => partition, _ => OffsetQueries.Latest);
        var sourceEnds = await OffsetQueries.ListAsync(source.Client, wanted, stopped).ConfigureAwait(false);
        if (sourceEnds.Count != wanted.Count) return "The source did not list the offsets of all partitions.";
        if (_gate.Observe(sourceEnds, ends, environment.Time.MonotonicNow()) is { } blocker) return blocker;

        var seal = new SealMirroredTopics(_token, [.. draining.Select(topic => topic.Topic)], endsMirror);
        return (await environment.ReportAsync(seal, stopped).ConfigureAwait(false)).Message;
    }

    private void Publish(Findings findings, string? blocker)
    {
        var before = environment.Progress.SyncOf(mirror.Name);
        foreach (var problem in findings.Problems.Except(before?.Problems ?? [])) Log.SyncProblem(environment.Log, mirror.Name, problem);
        foreach (var warning in findings.Warnings.Except(before?.Warnings ?? [])) Log.SyncProblem(environment.Log, mirror.Name, warning);
        var succeededAtMs = findings.HasProblems ? before?.SucceededAtMs ?? -1 : environment.NowMs;
        environment.Progress.SetSync(mirror.Name, new(succeededAtMs, findings.Problems, findings.Warnings, blocker));
    }
}
