using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Modules;

namespace ActorBroker.Kafka.Handlers.Controller;

/// <summary>Creates the handlers of the APIs that change topics, replicas, brokers and voters.</summary>
internal static class ControllerApis
{
    public static IApiHandler[] All(BrokerParts parts, IController controller) =>
    [
        new CreateTopicsHandler(parts.Metadata, controller, new TopicIds(parts.Environment.NewId), parts.Options),
        new DeleteTopicsHandler(parts.Metadata, controller),
        new CreatePartitionsHandler(parts.Metadata, controller),
        new AlterTopicKindHandler(controller),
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
