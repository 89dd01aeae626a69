using System.Buffers.Binary;
using ActorBroker.Backups;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Mirroring;
using ActorBroker.Core.Security.Sasl;
using ActorBroker.Positions;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Sasl;

namespace ActorBroker.Mirroring.Restoring;

/// <summary>Coordinates a restore: it creates the topics, waits until their leaders have copied the records, adds the bindings, sinks and
/// positions, and then promotes everything.</summary>
internal sealed class RestoreSync : MirrorRounds
{
    private const string Copying = "The brokers are copying the records.";

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly RestoreSettings _settings;
    private readonly RestoreSource _source;
    private readonly RestoredProgress _progress;

    public RestoreSync(
        MirrorImage mirror, MirrorEnvironment environment, MirroredOffsets offsets, PositionStore positions, CancellationToken stopped)
        : base(mirror, environment, Interval, stopped)
    {
        _settings = RestoreSettings.Of(mirror);
        _source = new(_settings, environment);
        _progress = new(Token, _settings, _source, offsets, positions, stopped);
    }

    public override void Dispose() => _source.Dispose();

    protected override async Task<string?> RunRoundAsync(Findings findings)
    {
        var (_, plan) = await _source.LoadAsync(Stopped).ConfigureAwait(false);
        await DefineAsync(DefinitionsOf(plan).BeforeTopics(NewSecret()), findings).ConfigureAwait(false);
        // The records must not become readable without their ACLs.
        if (findings.FirstConcerning(_ => true) is { } undefined) return undefined;
        var isSettled = true;
        foreach (var topic in plan.Topics)
        {
            var copy = plan.CopyOf(topic, Environment.Image);
            var hasDelayLog = plan.Source.Topic(ScheduledTopic.NameOf(topic.Id)) is not null;
            isSettled &= await SyncTopicAsync(Environment.Image, copy, hasDelayLog, findings).ConfigureAwait(false);
        }
        if (findings.FirstConcerning(_ => true) is { } missing) return missing;
        await DefineAsync(DefinitionsOf(plan).AfterTopics(), findings).ConfigureAwait(false);
        if (!isSettled) return Copying;

        var topics = Environment.Image.Mirrors.TopicsOf(Mirror.Name);
        if (await BlockerOfAsync(plan, topics).ConfigureAwait(false) is { } blocker) return blocker;
        var definitions = DefinitionsOf(plan).AfterRecords(Environment.Parts.Options.Settings, Environment.Ids.Next, findings);
        await DefineAsync(definitions, findings).ConfigureAwait(false);
        await _progress.RunAsync(plan, topics, Environment.Image, findings).ConfigureAwait(false);
        return findings.FirstConcerning(_ => true) ?? await SealAsync(topics.Select(topic => topic.Topic)).ConfigureAwait(false);
    }

    private RestoredDefinitions DefinitionsOf(RestorePlan plan) => new(plan, _settings, Environment.Image);

    private ScramCredential NewSecret()
    {
        var random = new byte[32];
        BinaryPrimitives.WriteUInt128BigEndian(random, Environment.Parts.Environment.NewId());
        BinaryPrimitives.WriteUInt128BigEndian(random.AsSpan(16), Environment.Parts.Environment.NewId());
        return ScramCredential.OfSalted(ScramMechanism.Sha256, random, random, ScramHash.MinIterations);
    }

    /// <returns>Null if each partition has committed all its records, and starts where it did.</returns>
    private async Task<string?> BlockerOfAsync(RestorePlan plan, List<MirroredTopic> topics)
    {
        var image = Environment.Image;
        try
        {
            var own = topics.Select(topic => image.Topic(topic.Topic)).OfType<TopicImage>();
            var logs = await new ClusterLogs(Environment.Backups).DescribeAsync(own, Stopped).ConfigureAwait(false);
            var isComplete = logs.TrueForAll(log =>
                plan.ChainOf(log.Log with { Topic = image.Mirrors.Topic(log.Log.Topic)!.SourceId }) is var chain
                && log.HighWatermark == chain.End && log.Start >= chain.Start);
            return isComplete ? null : Copying;
        }
        catch (IOException e)
        {
            return e.Message; // New partitions take a moment to open, so this is not a problem yet.
        }
    }
}
