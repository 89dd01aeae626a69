using System.Collections.Immutable;

namespace ActorBroker.Amqp.Topology;

/// <summary>What an argument, a property or a flag belongs to.</summary>
internal enum ArgumentScope
{
    Queue,
    Consumer,
    Exchange,
    Binding,
    Property,
    Header,
    Method,
}

internal enum ArgumentSupport
{
    Honored,

    /// <summary>The broker closes the channel or the connection, and names the argument.</summary>
    Rejected,

    /// <summary>The argument does not change which messages a client gets, or in which order.</summary>
    NoEffect,
}

/// <param name="Description">Markdown for the reference page. For a rejected argument, it is also the text of the error.</param>
internal sealed record KnownArgument(ArgumentScope Scope, string Name, ArgumentSupport Support, string Description);

/// <summary>Every argument, property and flag that RabbitMQ 4 defines, and what this broker does with it. As in RabbitMQ, an argument with
/// any other name has no meaning.</summary>
/// <remarks><see cref="Arguments"/> rejects by this table, and reads only what it lists. <c>docs/reference/amqp-arguments.md</c> is
/// generated from it.</remarks>
internal static class ArgumentTable
{
    private const string NoStreams = "streams are not supported. Use a topic and a Kafka client";
    private const string NoHashing = "the consistent-hash exchange is not supported. Use a partitioned topic";
    private const string Placement = "The controller places the replicas and balances the leaders";
    private const string Replicas = "`queue.replication.factor` sets the replication factor for all queues";
    private const string Storage = "A durable queue keeps only the messages near its head in memory";
    private const string Stored = "Stored and delivered unchanged";

    public static ImmutableArray<KnownArgument> All { get; } =
    [
        .. In(
            ArgumentScope.Queue,
            Honored("x-queue-type", "`classic` or `quorum`. A durable queue of either type is replicated. `stream` is rejected"),
            Honored("x-expires", "Deletes the queue after this many milliseconds of inactivity"),
            Honored("x-message-ttl", "Messages expire after this many milliseconds"),
            Honored("x-max-length", "The maximum number of ready messages"),
            Honored("x-max-length-bytes", "The maximum total body size of all ready messages"),
            Honored("x-overflow", "`drop-head`, `reject-publish` or `reject-publish-dlx`"),
            Honored("x-max-priority", "The highest priority, up to 255. Rejected for quorum queues, which always have two priority levels"),
            Honored("x-dead-letter-exchange", "Receives rejected, expired and overflowing messages"),
            Honored("x-dead-letter-routing-key", "Replaces the routing key of dead letters"),
            Honored("x-dead-letter-strategy", "`at-most-once` or `at-least-once`"),
            Honored("x-delivery-limit", "How many times a message can be requeued. The count survives restarts and failovers"),
            Honored("x-single-active-consumer", "Only one consumer at a time receives messages"),
            Honored("x-consumer-timeout", "Overrides `amqp.consumer.timeout.ms` for the queue"),
            NoEffect("x-queue-mode", Storage),
            NoEffect("x-queue-version", Storage),
            NoEffect("x-max-in-memory-length", Storage),
            NoEffect("x-max-in-memory-bytes", Storage),
            NoEffect("x-queue-leader-locator", Placement),
            NoEffect("x-queue-master-locator", Placement),
            NoEffect("x-quorum-initial-group-size", Replicas),
            NoEffect("x-quorum-target-group-size", Replicas),
            Rejected("x-max-age", NoStreams),
            Rejected("x-stream-max-segment-size-bytes", NoStreams),
            Rejected("x-stream-filter-size-bytes", NoStreams),
            Rejected("x-initial-cluster-size", NoStreams),
            Rejected("x-message-deduplication", "the deduplication plugin is not supported")),
        .. In(
            ArgumentScope.Consumer,
            Honored("x-priority", "Consumers with a lower priority receive messages only while the others have no credit"),
            Honored("x-consumer-timeout", "Overrides the queue's timeout for this consumer"),
            NoEffect("x-cancel-on-ha-failover", "Applied only to mirrored queues, which were removed in RabbitMQ 4"),
            Rejected("x-credit", "consumer credit is not supported. Use basic.qos"),
            Rejected("x-stream-offset", NoStreams),
            Rejected("x-stream-filter", NoStreams),
            Rejected("x-stream-match-unfiltered", NoStreams)),
        .. In(
            ArgumentScope.Exchange,
            Honored("alternate-exchange", "Receives messages that don't match any binding"),
            Honored("x-delayed-type", "The routing type of an `x-delayed-message` exchange: `direct`, `fanout`, `topic` or `headers`"),
            Rejected("hash-header", NoHashing),
            Rejected("hash-property", NoHashing)),
        .. In(ArgumentScope.Binding, Honored("x-match", "`all`, `any`, `all-with-x` or `any-with-x`. Values are compared as text")),
        .. In(
            ArgumentScope.Property,
            NoEffect("content-type", Stored),
            NoEffect("content-encoding", Stored),
            Honored("headers", "Stored with their types, and matched by headers exchanges"),
            NoEffect("delivery-mode", "Durable queues persist every message; other queues persist none"),
            Honored("priority",
                "Sets the delivery order in a queue with `x-max-priority`. In a quorum queue, priorities above 4 come first"),
            NoEffect("correlation-id", Stored),
            Honored("reply-to", "`amq.rabbitmq.reply-to` becomes the channel's address for direct replies"),
            Honored("expiration", "The message expires after this many milliseconds"),
            NoEffect("message-id", Stored),
            NoEffect("timestamp", Stored),
            NoEffect("type", Stored),
            Honored("user-id", "Must be the authenticated user"),
            NoEffect("app-id", Stored),
            NoEffect("cluster-id", Stored)),
        .. In(
            ArgumentScope.Header,
            Honored("CC", "Additional routing keys"),
            Honored("BCC", "Additional routing keys, hidden from consumers"),
            Honored("x-delay", "An `x-delayed-message` exchange routes the message after this many milliseconds")),
        .. In(
            ArgumentScope.Method,
            Honored("basic.publish mandatory", "Returns the message if it can't be routed to any queue"),
            Honored("basic.qos global", "Shares the limit among all consumers on the channel"),
            Honored("basic.consume exclusive", "Makes this the queue's only consumer"),
            NoEffect("basic.consume no-local", "RabbitMQ ignores it too"),
            Rejected("basic.publish immediate", "closes the connection with 540, as in RabbitMQ"),
            Rejected("basic.qos prefetch-size", "closes the connection with 540, as in RabbitMQ"),
            Rejected("basic.recover requeue=false", "closes the connection with 540, as in RabbitMQ"),
            Rejected("channel.flow active=false", "closes the connection with 540, as in RabbitMQ")),
    ];

    private static readonly ILookup<ArgumentScope, KnownArgument> RejectedByScope =
        All.Where(each => each.Support is ArgumentSupport.Rejected).ToLookup(each => each.Scope);

    private static readonly HashSet<string> HonoredNames =
        [.. All.Where(each => each.Support is ArgumentSupport.Honored).Select(each => each.Name)];

    public static IEnumerable<KnownArgument> RejectedIn(ArgumentScope scope) => RejectedByScope[scope];

    public static bool IsHonored(string name) => HonoredNames.Contains(name);

    private static IEnumerable<KnownArgument> In(ArgumentScope scope, params KnownArgument[] arguments) =>
        arguments.Select(each => each with { Scope = scope });

    private static KnownArgument Honored(string name, string description) => new(default, name, ArgumentSupport.Honored, description);

    private static KnownArgument Rejected(string name, string reason) => new(default, name, ArgumentSupport.Rejected, reason);

    private static KnownArgument NoEffect(string name, string reason) => new(default, name, ArgumentSupport.NoEffect, reason);
}
