namespace ActorBroker.Tests.Interop.Amqp.Differential;

/// <summary>Methods in the wrong order or with illegal fields, for which RabbitMQ closes the channel or the connection.</summary>
internal static class Mistakes
{
    private const string Name = "never-declared";

    public static Step[] All(Place at) =>
    [
        Steps.Open(at),
        Steps.Confirm(at with { Channel = 0 }),
        Steps.Confirm(at with { Channel = 50 }),
        new(at, Method.ConnectionOpen, new { host = "/", capabilities = "", insist = false }),
        new(at, Method.QueueBindOk, new()),
        Steps.Commit(at),
        Steps.Rollback(at),
        new(at, Method.ChannelFlow, new { active = false }),
        Steps.Recover(at, requeue: false),
        Steps.Qos(at, 1, global: false, bytes: 1000),
        Steps.Publish(at, "", Name, mandatory: false, new(new(), "now"), immediate: true),
        Publish(at, new()) with { Content = null },
        Publish(at, new(Expiration: "soon")),
        Publish(at, new(Expiration: "-1")),
        Publish(at, new(UserId: "another")),
        Publish(at, new(Headers: new() { ["CC"] = "no array" })),
        Publish(at, new(ReplyTo: "amq.rabbitmq.reply-to")),
        Steps.Consume(at, "amq.rabbitmq.reply-to", noAck: false, exclusive: false, []),
        Steps.DeclareExchange(at, Name, new("unknown")),
        Steps.DeclareExchange(at, Name, new("direct") { Arguments = { ["alternate-exchange"] = 1 } }),
        Steps.Bind(at, new(ToQueue: false, "amq.direct", "amq.match", "", new() { ["x-match"] = "some" })),
        Steps.DeclareQueue(at, "amq.mine", new()),
        Declare(at, "x-message-ttl", -1),
        Declare(at, "x-message-ttl", "1"),
        Declare(at, "x-expires", 0),
        Declare(at, "x-max-length", -1),
        Declare(at, "x-max-length-bytes", -1),
        Declare(at, "x-max-priority", 256),
        Declare(at, "x-max-priority", "1"),
        Steps.DeclareQueue(at, Name, new(Durable: true) { Arguments = { ["x-queue-type"] = "quorum", ["x-max-priority"] = 1 } }),
        Declare(at, "x-overflow", "unknown"),
        Declare(at, "x-dead-letter-exchange", 1),
        Declare(at, "x-dead-letter-routing-key", "without an exchange"),
        Declare(at, "x-queue-type", "unknown"),
    ];

    private static Step Publish(Place at, Properties properties) => Steps.Publish(at, "", Name, mandatory: false, new(properties, "wrong"));

    private static Step Declare(Place at, string argument, object value) =>
        Steps.DeclareQueue(at, Name, new() { Arguments = { [argument] = value } });
}
