using ActorBroker.Appending;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Leading;
using ActorBroker.Positions;
using ActorBroker.Protocol;
using ActorBroker.Queues;
using ActorBroker.Replicas;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Exchanges;

/// <summary><c>/user/broker/exchanges</c>: runs an <see cref="ExchangeForwarder"/> for each partition of an exchange's inbox that this
/// broker leads.</summary>
internal sealed class ExchangeForwarders(ExchangesEnvironment environment)
    : PartitionRunner(environment.Self, environment.Replicas, environment.Log)
{
    public static Props Props(ExchangesEnvironment environment) => Akka.Actor.Props.Create(() => new ExchangeForwarders(environment));

    protected override TimeSpan Pause => TimeSpan.FromSeconds(1);

    protected override bool Selects(TopicImage topic) => Image.Routes.OfInbox(topic.Name) is not null && Image.MirrorOf(topic.Name) is null;

    protected override IActorRef Begin(RunKey key, Leadership leadership) =>
        Context.ActorOf(ExchangeForwarder.Props(leadership, environment));
}

/// <summary>What all forwarders of a broker share.</summary>
/// <param name="CallsAt">Returns the <see cref="CoordinatorCalls"/> of a broker, or null if its node is not known.</param>
internal sealed record ExchangesEnvironment(
    BrokerId Self, BrokerSettings Settings, LocalReplicas Replicas, LogAppender Appender, Func<BrokerId, ICanTell?> CallsAt,
    PositionStore Positions, ExchangeCounts Counts, LocalQueues Queues, TimeProvider Time, ILogger Log);
