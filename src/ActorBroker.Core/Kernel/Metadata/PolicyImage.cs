namespace ActorBroker.Core.Metadata;

/// <summary>One of RabbitMQ's policies: settings for all queues or exchanges of a virtual host whose labels match a pattern.</summary>
/// <param name="Pattern">A regular expression that is searched in the label.</param>
/// <param name="ApplyTo">One of <see cref="Scopes"/>.</param>
/// <param name="Priority">Only the matching policy with the highest priority applies.</param>
/// <param name="Definition">The JSON object of a <see cref="PolicyDefinition"/>.</param>
/// <param name="Alternate">The name in the cluster of the definition's alternate exchange, or null. The controller sets it.</param>
internal sealed record PolicyImage(
    string VirtualHost, string Name, string Pattern, string ApplyTo, int Priority, string Definition, string? Alternate = null)
{
    public static readonly string[] Scopes = ["all", "queues", "classic_queues", "quorum_queues", "streams", "exchanges"];
}

/// <summary>The policy that applies to a queue.</summary>
/// <param name="Declared">The settings that the queue would have without it.</param>
internal sealed record AppliedPolicy(string Name, QueueSettings Declared);
