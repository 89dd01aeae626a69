using System.Text.Json.Nodes;

namespace ActorBroker.Client;

/// <summary>Options for declaring a queue, with the same meaning as in AMQP's <c>queue.declare</c>.</summary>
public sealed record QueueOptions
{
    /// <summary>True for a replicated, on-disk queue; false for an in-memory queue on a single broker.</summary>
    public bool IsDurable { get; init; } = true;

    /// <summary>True to delete the queue when its last consumer leaves.</summary>
    public bool AutoDelete { get; init; }

    /// <summary>RabbitMQ queue arguments, such as <c>["x-message-ttl"] = 60000</c>.</summary>
    public JsonObject Arguments { get; init; } = [];
}

/// <summary>A queue, identified by its AMQP name.</summary>
/// <param name="ResourceName">The name used in ACLs. For a durable queue, this is also the name of its topic.</param>
/// <param name="Arguments">The declared arguments that have an effect.</param>
/// <param name="Broker">The ID of the broker that hosts the queue, or null if the queue has no leader.</param>
/// <param name="Statistics">The statistics, or null if the queue has no leader, is loading, or is on an unreachable broker.</param>
/// <param name="Policy">The name of the policy that applies to the queue, or null.</param>
public sealed record QueueInfo(
    string VirtualHost, string Name, string ResourceName, bool IsDurable, bool IsExclusive, bool AutoDelete, JsonObject Arguments,
    int? Broker, QueueStatistics? Statistics, string? Policy = null);

/// <summary>A snapshot of a queue's statistics.</summary>
/// <param name="Ready">The number of messages ready for delivery.</param>
/// <param name="Unacknowledged">The number of messages delivered to consumers but not yet acknowledged.</param>
/// <param name="HeadAge">The age of the next message to deliver, which is the oldest unless the queue has priorities. It is zero for an
/// empty queue, and null if it is unknown.</param>
/// <param name="Published">The messages that the queue has received since it was declared.</param>
/// <param name="Delivered">The deliveries since the queue started on its broker, including redeliveries.</param>
/// <param name="Acknowledged">The acknowledgements since the queue started on its broker.</param>
public sealed record QueueStatistics(
    long Ready, long Unacknowledged, int Consumers, TimeSpan? HeadAge, MessageCount Published, MessageCount Delivered,
    MessageCount Acknowledged);

/// <summary>A message count and its rate of increase.</summary>
/// <param name="Rate">Messages per second, averaged over five seconds. Null for up to ten seconds after the queue starts.</param>
public readonly record struct MessageCount(long Total, double? Rate);

/// <summary>A message waiting in a queue.</summary>
/// <param name="Exchange">The exchange to which the message was published, or empty for the default exchange.</param>
/// <param name="Timestamp">When the message entered the queue.</param>
/// <param name="Properties">The message properties, keyed by their names in RabbitMQ's HTTP API, such as <c>content_type</c> and
/// <c>headers</c>.</param>
public sealed record QueuedMessage(
    string Exchange, string RoutingKey, bool IsRedelivered, DateTimeOffset Timestamp, JsonObject Properties, byte[] Body);

/// <summary>An open AMQP client connection.</summary>
/// <param name="Name">The addresses of both ends, such as <c>10.0.0.7:40112 -> 10.0.0.1:5672</c>.</param>
/// <param name="Broker">The ID of the broker that the client is connected to.</param>
/// <param name="ClientName">The client's <c>connection_name</c>, or empty.</param>
/// <param name="IsBlocked">True while the broker is not reading from the connection.</param>
public sealed record ConnectionInfo(
    string Name, int Broker, string User, string VirtualHost, string ClientName, int Channels, bool IsBlocked, TimeSpan Age);
