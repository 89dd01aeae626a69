using ActorBroker.Controller;
using ActorBroker.Groups;

namespace ActorBroker.Transactions;

/// <summary>The gateways to the coordinators of this broker.</summary>
/// <param name="Timeout">The coordinator aborts a transaction of an exchange that is open for longer than this.</param>
internal sealed record CoordinatorGateways(
    TransactionGateway Transactions, GroupGateway Groups, ProducerIds ProducerIds, InternalTopicCreation InternalTopics, TimeSpan Timeout);
