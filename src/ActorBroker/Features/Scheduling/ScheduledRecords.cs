using ActorBroker.Appending;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Leading;
using ActorBroker.Positions;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Scheduling;

/// <summary><c>/user/broker/scheduled</c>: runs a <see cref="PartitionScheduler"/> for each partition of a <see cref="ScheduledTopic"/>
/// that this broker leads.</summary>
internal sealed class ScheduledRecords(SchedulingEnvironment environment)
    : PartitionRunner(environment.Self, environment.Replicas, environment.Log)
{
    public static Props Props(SchedulingEnvironment environment) => Akka.Actor.Props.Create(() => new ScheduledRecords(environment));

    /// <summary>The controller creates the target before its internal topic, so the answer does not become true later.</summary>
    protected override bool Selects(TopicImage topic) => TargetOf(topic.Name) is not null && Image.MirrorOf(topic.Name) is null;

    /// <summary>A log of delayed records may be deleted later than its topic, but must stop delivering at once.</summary>
    protected override TopicId TopicAffectedBy(TopicChange change) =>
        change.Now is null && Image.Topic(ScheduledTopic.NameOf(change.Id)) is { } log ? log.Id : change.Id;

    protected override IActorRef Begin(RunKey key, Leadership leadership) => Context.ActorOf(
        PartitionScheduler.Props(leadership, new(TargetOf(leadership.Log.Partition.Topic)!.Name, key.Partition), environment));

    private TopicImage? TargetOf(string topic) => ScheduledTopic.TryParse(topic, out var target) ? Image.Topic(target) : null;
}

/// <summary>What all schedulers of a broker share.</summary>
internal sealed record SchedulingEnvironment(
    BrokerId Self, BrokerSettings Settings, LocalReplicas Replicas, LogAppender Appender, WaitingRecords Waiting,
    SkippedOffsets Skipped, TimeProvider Time, TimeProvider ClientTime, ILogger Log);
