using ActorBroker.Hosting;
using ActorBroker.Kafka;

namespace ActorBroker.Controller.Handlers;

/// <summary>Creates the handlers of the APIs that change topics, exchanges, replicas, brokers and voters.</summary>
internal static class ControllerApis
{
    public static IApiHandler[] All(BrokerParts parts, IController controller) =>
    [
        new CreateTopicsHandler(parts.Metadata, controller, new TopicIds(parts.Environment.NewId), parts.Options),
        new DeleteTopicsHandler(parts.Metadata, controller),
        new CreatePartitionsHandler(parts.Metadata, controller),
        new DescribeExchangesHandler(parts.Metadata),
        new AlterBindingHandler(parts.Metadata, controller),
        new DeleteExchangeHandler(controller),
        new ElectLeadersHandler(controller),
        new DescribeHealthHandler(parts.Options.Id, parts.Metadata, () => parts.StalledDirectories),
        new AcceptDataLossHandler(controller),
        new AlterPartitionReassignmentsHandler(controller),
        new ListPartitionReassignmentsHandler(parts.Metadata),
        new DecommissionBrokerHandler(parts.Metadata, controller),
        new UnregisterBrokerHandler(controller),
        new DescribeQuorumHandler(parts.Metadata, controller, parts.Environment.Time),
        new AddRaftVoterHandler(new(parts.Metadata, controller, parts.Environment.Time)),
        new RemoveRaftVoterHandler(new(parts.Metadata, controller, parts.Environment.Time)),
    ];
}
