using System.Text.Json.Nodes;

namespace ActorBroker.Client;

/// <summary>How a queue is declared. The properties have the meaning of AMQP's <c>queue.declare</c>.</summary>
public sealed record QueueOptions
{
    /// <summary>True for a replicated queue on disk. False for a queue in the memory of one broker.</summary>
    public bool IsDurable { get; init; } = true;

    /// <summary>True to delete the queue when its last consumer has left.</summary>
    public bool AutoDelete { get; init; }

    /// <summary>RabbitMQ's arguments, such as <c>["x-message-ttl"] = 60000</c>.</summary>
    public JsonObject Arguments { get; init; } = [];
}

/// <summary>A queue, by the name that AMQP clients use.</summary>
/// <param name="ResourceName">The name in ACLs, which is also the topic of a durable queue.</param>
/// <param name="Arguments">The declared arguments that have an effect.</param>
/// <param name="Broker">The id of the broker that runs the queue, or null if it has no leader.</param>
/// <param name="Statistics">Null if they are unknown, because the queue has no leader, is loading, or its broker is unreachable.</param>
/// <param name="Policy">The name of the policy that applies to the queue, or null.</param>
public sealed record QueueInfo(
    string VirtualHost, string Name, string ResourceName, bool IsDurable, bool IsExclusive, bool AutoDelete, JsonObject Arguments,
    int? Broker, QueueStatistics? Statistics, string? Policy = null);

/// <summary>The state of a queue at one time.</summary>
/// <param name="Ready">The messages that wait for a consumer.</param>
/// <param name="Unacknowledged">The messages that consumers have received and not settled.</param>
/// <param name="HeadAge">The age of the next message to deliver, which is the oldest unless the queue has priorities. It is zero for an
/// empty queue, and null if it is unknown.</param>
/// <param name="Published">The messages that the queue has received since it was declared.</param>
/// <param name="Delivered">The deliveries since the queue started on its broker, including redeliveries.</param>
/// <param name="Acknowledged">The acknowledgements since the queue started on its broker.</param>
public sealed record QueueStatistics(
    long Ready, long Unacknowledged, int Consumers, TimeSpan? HeadAge, MessageCount Published, MessageCount Delivered,
    MessageCount Acknowledged);

/// <summary>A number of messages, and how fast it grows.</summary>
/// <param name="Rate">Messages per second over five seconds, or null for up to ten seconds after the queue has started.</param>
public readonly record struct MessageCount(long Total, double? Rate);

/// <summary>A message that waits in a queue.</summary>
/// <param name="Exchange">The exchange to which the message was published, or empty for the default exchange.</param>
/// <param name="Timestamp">When the message entered the queue.</param>
/// <param name="Properties">The properties by their names in RabbitMQ's HTTP API, such as <c>content_type</c> and <c>headers</c>.</param>
public sealed record QueuedMessage(
    string Exchange, string RoutingKey, bool IsRedelivered, DateTimeOffset Timestamp, JsonObject Properties, byte[] Body);

/// <summary>An open connection of an AMQP client.</summary>
/// <param name="Name">The addresses of both ends, such as <c>10.0.0.7:40112 -> 10.0.0.1:5672</c>.</param>
/// <param name="Broker">The id of the broker that has the connection.</param>
/// <param name="ClientName">The client's <c>connection_name</c>, or empty.</param>
/// <param name="IsBlocked">True while the broker does not read from the connection.</param>
public sealed record ConnectionInfo(
    string Name, int Broker, string User, string VirtualHost, string ClientName, int Channels, bool IsBlocked, TimeSpan Age);
