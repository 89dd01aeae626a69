using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Mirroring;
using ActorBroker.Core.Patterns;
using ActorBroker.Mirroring.Source;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Core.Controller.ControllerCommand;

namespace ActorBroker.Mirroring;

/// <summary>Copies everything but the records for one mirror, in rounds, and decides when its promotion can complete. Each step is
/// idempotent, so two brokers may briefly run it at once.</summary>
/// <param name="interval">The time between two rounds.</param>
internal abstract class MirrorRounds(MirrorImage mirror, MirrorEnvironment environment, TimeSpan interval, CancellationToken stopped)
    : IDisposable
{
    /// <summary>A promotion has an operator waiting for it.</summary>
    private static readonly TimeSpan PromotionInterval = TimeSpan.FromSeconds(1);

    protected MirrorImage Mirror => mirror;

    protected MirrorToken Token { get; } = MirrorToken.Of(mirror);

    protected MirrorEnvironment Environment => environment;

    protected CancellationToken Stopped => stopped;

    /// <summary>Runs until it is stopped.</summary>
    public async Task RunAsync()
    {
        while (true)
        {
            var findings = new Findings();
            string? blocker = null;
            try
            {
                blocker = await RunRoundAsync(findings).ConfigureAwait(false);
            }
            catch (Exception e) when (SourceCluster.IsFailure(e) || e is PatternException)
            {
                findings.Add(topic: null, e.Message);
                if (IsPromoting(environment.Image)) blocker = e.Message;
            }
            stopped.ThrowIfCancellationRequested();
            Publish(findings, blocker);
            var delay = blocker is not null && PromotionInterval < interval ? PromotionInterval : interval;
            await Task.Delay(delay, environment.Time, stopped).ConfigureAwait(false);
        }
    }

    public abstract void Dispose();

    /// <returns>What a promotion is waiting for, or null.</returns>
    protected abstract Task<string?> RunRoundAsync(Findings findings);

    protected bool IsPromoting(MetadataImage image) =>
        mirror.State is MirrorState.Promoting || image.Mirrors.CountTopics(mirror.Name, MirrorPhase.Draining) > 0;

    /// <returns>False if the topic has been created or changed, so that <paramref name="image"/> no longer describes it.</returns>
    /// <param name="hasDelayLog">True if the source has a log of the topic's delayed records.</param>
    protected async Task<bool> SyncTopicAsync(MetadataImage image, SourceTopic copy, bool hasDelayLog, Findings findings)
    {
        var own = TopicSelection.OwnTopic(image, mirror, copy.Name);
        if (own is null && image.Topic(copy.Name) is not null)
        {
            var advice = mirror.IsRestore ? "Stop the client that created it, and delete it." : "Delete it, or exclude it from the mirror.";
            findings.Add(copy.Name, $"Topic '{copy.Name}' already exists on this cluster. {advice}");
            return true;
        }
        // A topic that no longer delays records may still have some waiting. Only that config creates their log, and the next round
        // removes it again.
        var lacksDelayLog = hasDelayLog && (own is null || image.Topic(ScheduledTopic.NameOf(own.Topic)) is null);
        if (lacksDelayLog && copy.Configs.GetValueOrDefault(TopicConfigs.DeliveryDelay, "-1") == "-1")
            copy = copy with { Configs = copy.Configs.SetItem(TopicConfigs.DeliveryDelay, "0") };
        if (own is { IsFollowing: false } || MirrorReports.IsUpToDate(image, copy)) return true;
        var command = new SyncMirroredTopic(Token, copy, environment.Ids.Next(), environment.NowMs);
        var result = await environment.ReportAsync(command, stopped).ConfigureAwait(false);
        if (result.IsOk) Log.TopicSynced(environment.Log, mirror.Name, own is null ? "created" : "updated", copy.Name);
        else findings.Add(copy.Name, $"Can't mirror topic '{copy.Name}': {result.Message}");
        return !result.IsOk;
    }

    protected async Task DefineAsync(IEnumerable<Definition> definitions, Findings findings)
    {
        foreach (var (subject, command) in definitions)
        {
            var response = await environment.AskAsync(command, stopped).ConfigureAwait(false);
            foreach (var (_, result) in Rejections.Of(response)) findings.Add(topic: null, $"Can't copy {subject}: {result.Message}");
        }
    }

    /// <summary>Ends the copying of draining topics.</summary>
    /// <returns>Why the controller has rejected that, or null.</returns>
    protected async Task<string?> SealAsync(IEnumerable<TopicId> topics)
    {
        var seal = new SealMirroredTopics(Token, [.. topics], EndsMirror: mirror.State is MirrorState.Promoting, environment.NowMs);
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
