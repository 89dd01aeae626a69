using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;

namespace ActorBroker.Core.Controller;

/// <summary>The part that a feature takes in the controller's decisions. Hosting supplies these rules in
/// <see cref="ControllerPolicy.Features"/>.</summary>
/// <remarks>The kernel owns the commands, the events and the image, because each broker must decode and apply them in the same way. A
/// feature decides which events follow. All methods must be pure.</remarks>
internal interface IControllerRules
{
    /// <returns>Null if the command does not belong to this feature.</returns>
    Decision? Decide(ClusterState state, ControllerCommand command, ControllerPolicy policy) => null;

    /// <summary>Adds the events that must follow from any decision.</summary>
    /// <param name="state">The state before the decision.</param>
    Decision After(ClusterState state, Decision decision, ControllerPolicy policy) => decision;

    /// <summary>Checks a change of a topic's configs.</summary>
    /// <param name="topic">The topic, which need not exist yet.</param>
    /// <param name="changes">A null value deletes the key.</param>
    ApiResult CheckConfigs(MetadataImage image, string topic, ImmutableSortedDictionary<string, string?> changes) => ApiResult.Ok;

    /// <summary>The feature's topics that get more replicas when brokers join the cluster.</summary>
    IEnumerable<InternalReplication> GrowingTopics(MetadataImage image, BrokerSettings settings) => [];
}
