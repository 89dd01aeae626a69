using System.Diagnostics.Metrics;
using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.DeadLetters;
using ActorBroker.Modules;
using ActorBroker.Positions;
using ActorBroker.Queues.Handlers;

namespace ActorBroker.Queues;

/// <summary>Queues for any protocol, durable or in memory.</summary>
internal sealed class QueuesModule(
    BrokerParts parts, IController controller, InternalTopicCreation internalTopics, PositionStore positions,
    DeadLetterEnvironment deadLetters) : IBrokerModule
{
    private const string RemoteName = "queue-letters";

    public LocalQueues Queues { get; } = new(parts, controller, internalTopics, deadLetters);

    public void Start(IBrokerActors actors)
    {
        var others = actors.PeersOf(RemoteName);
        Queues.Use(new QueueActors(
            actors.StartWithMetadata(DurableQueues.Props(Queues, positions), "durable-queues"),
            actors.StartWithMetadata(TemporaryQueues.Props(Queues), "temporary-queues"),
            actors.Start(RemoteQueues.Props(Queues, others), RemoteName), others));
    }

    public IEnumerable<IApiHandler> CreateHandlers() =>
    [
        new RedriveQueueHandler(Queues), new DescribeQueuesHandler(Queues), new AlterTopologyHandler(Queues),
        new PublishMessageHandler(Queues), new TakeMessagesHandler(Queues), new AlterPolicyHandler(Queues),
        new DescribePoliciesHandler(Queues),
    ];

    public void AddMetrics(Meter meter) => Queues.Gauges.AddTo(meter, Queues.Memory);
}
