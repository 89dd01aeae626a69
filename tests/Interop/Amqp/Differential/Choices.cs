namespace ActorBroker.Tests.Interop.Amqp.Differential;

/// <summary>Random declarations, bindings and messages over a few names, so that they often meet.</summary>
/// <remarks>Each queue has a dead-letter queue of its own, because dead letters from two queues would arrive in either order.</remarks>
internal sealed class Choices(int seed, string prefix)
{
    private static readonly object?[] _values =
    [
        null, true, (sbyte)-1, (byte)200, (short)-2, (ushort)60_000, -3, 4_000_000_000u, long.MinValue, 0.1f, -1e300, 1.50m, "", "Köln",
        "1", DateTimeOffset.UnixEpoch.AddDays(1), new byte[] { 0, 255 }, new object?[] { 1, "a", null }, new Table { ["in"] = new Table() },
    ];

    private readonly Random _random = new(seed);
    private int _messages;

    /// <summary>The last name is not a legal name of a topic.</summary>
    public string[] Queues { get; } = [$"{prefix}.a", $"{prefix}.b", $"{prefix}:c d"];

    /// <summary>The first exchange has the name of a queue.</summary>
    public string[] Exchanges { get; } = [$"{prefix}.a", $"{prefix}.x", $"{prefix}.y", $"{prefix}:z"];

    /// <summary>The name of the queue and of the fanout exchange for the dead letters of a queue.</summary>
    public static string DeadOf(string queue) => queue + ".dead";

    /// <summary>A sequence has either dead letters or the headers CC and BCC, which only RabbitMQ applies to dead letters.</summary>
    private bool HasCopies => seed % 4 == 3;

    /// <summary>True if a queue may have priorities.</summary>
    public bool HasPriorities { get; private set; }

    /// <summary>True if a queue may have both priorities and a length limit.</summary>
    public bool HasLimitedPriorities { get; private set; }

    /// <summary>True if a queue may reject a publish.</summary>
    public bool HasRejectingQueue { get; private set; }

    public int Below(int limit) => _random.Next(limit);

    public bool Percent(int chance) => Below(100) < chance;

    public T OneOf<T>(params IReadOnlyList<T> values) => values[Below(values.Count)];

    public string Exchange() => Percent(93) ? OneOf(Exchanges) : OneOf("", "amq.topic", "amq.match", "amq.missing");

    public string Key() => OneOf("", "a", "a", "b", "a.b", "a.b.c", "a..c");

    public ExchangeShape ExchangeShape()
    {
        var shape = new ExchangeShape(OneOf("direct", "fanout", "topic", "headers"), Percent(50), Percent(15), Percent(5));
        if (Percent(30)) shape.Arguments["alternate-exchange"] = OneOf(Exchanges);
        if (Percent(10)) shape.Arguments["unknown"] = 1;
        return shape;
    }

    public QueueShape QueueShape(string queue)
    {
        var shape = new QueueShape(Percent(60), Percent(10), Percent(15));
        var arguments = shape.Arguments;
        if (!HasCopies && !Queues.Contains(queue))
        {
            // Dead letters that are rejected again return to their first queue.
            arguments["x-dead-letter-exchange"] = "";
            arguments["x-dead-letter-routing-key"] = Queues.Single(q => DeadOf(q) == queue);
            return shape;
        }
        if (!HasCopies && Percent(35)) arguments["x-dead-letter-exchange"] = DeadOf(queue);
        else if (!HasCopies && Percent(70))
        {
            arguments["x-dead-letter-exchange"] = "";
            arguments["x-dead-letter-routing-key"] = DeadOf(queue);
        }

        if (Percent(30)) arguments["x-max-length"] = OneOf<object>(0, 1, 2, 2L, (short)3);
        if (Percent(15)) arguments["x-max-length-bytes"] = OneOf(0, 2, 7);
        if (Percent(30)) arguments["x-overflow"] = OneOf("drop-head", "reject-publish", "reject-publish-dlx");
        if (Percent(25)) arguments["x-max-priority"] = OneOf(1, 5);
        if (Percent(25)) arguments["x-message-ttl"] = OneOf(0, 3_600_000);
        if (Percent(10)) arguments["x-expires"] = 3_600_000;
        if (Percent(15)) arguments["x-single-active-consumer"] = true;
        if (Percent(10)) arguments["x-queue-type"] = "classic";
        if (Percent(10)) arguments["unknown"] = 1;
        var hasLimit = arguments.ContainsKey("x-max-length") || arguments.ContainsKey("x-max-length-bytes");
        HasPriorities |= arguments.ContainsKey("x-max-priority");
        HasLimitedPriorities |= hasLimit && arguments.ContainsKey("x-max-priority");
        HasRejectingQueue |= hasLimit && arguments.GetValueOrDefault("x-overflow") is "reject-publish" or "reject-publish-dlx";
        return shape;
    }

    /// <summary>Changes one detail, so that the answer shows whether the broker compares this detail.</summary>
    public QueueShape Vary(QueueShape shape, string queue) => OneOf(
        shape with { Durable = !shape.Durable }, shape with { Exclusive = !shape.Exclusive }, shape with { AutoDelete = !shape.AutoDelete },
        shape with { Arguments = QueueShape(queue).Arguments }, shape with { Arguments = new(shape.Arguments.SkipLast(1)) });

    public ExchangeShape Vary(ExchangeShape shape) => OneOf(
        shape with { Durable = !shape.Durable }, shape with { Internal = !shape.Internal }, shape with { AutoDelete = !shape.AutoDelete },
        shape with { Arguments = ExchangeShape().Arguments }, shape with { Type = ExchangeShape().Type });

    public Binding Binding()
    {
        var toQueue = Percent(65);
        var arguments = Matched();
        if (Percent(40)) arguments["x-match"] = OneOf("all", "any", "all-with-x", "any-with-x");
        var key = Percent(50) ? Key() : OneOf("#", "*", "a.*", "a.#", "#.c", "*.*.c", "#.b.#");
        return new(toQueue, toQueue ? OneOf(Queues) : Exchange(), Exchange(), key, arguments);
    }

    /// <param name="mandatory">True if the message may be returned, from which only RabbitMQ would remove BCC.</param>
    public Content Content(bool mandatory)
    {
        var headers = Matched();
        while (Percent(30)) headers[OneOf("one", "two", "größe")] = OneOf(_values);
        if (HasCopies && Percent(25)) headers[mandatory ? "CC" : "BCC"] = new object[] { Key(), OneOf(Queues) };
        var properties = Percent(10) ? new Properties("text/plain", "", null, 1, 3, "c", "r", null, "m", 5, "t", "guest", "app") : new();
        if (Percent(70)) properties = properties with { Headers = headers };
        if (Percent(30)) properties = properties with { DeliveryMode = 2 };
        if (Percent(30)) properties = properties with { Priority = OneOf<byte>(0, 1, 9) };
        if (Percent(8)) properties = properties with { Expiration = OneOf("0", "3600000") };
        // If an expired message overtakes others, RabbitMQ notices that only when the queue is next read.
        if (properties is { Expiration: "0", Priority: > 0 }) properties = properties with { Priority = 0 };
        return new(properties, $"m{++_messages}");
    }

    /// <summary>Fields that an exchange of the type headers compares.</summary>
    private Table Matched()
    {
        var fields = new Table();
        if (Percent(40)) fields["kind"] = OneOf("pdf", "zip");
        if (Percent(30)) fields["size"] = OneOf<object?>(1, 1L, 2, null);
        if (Percent(10)) fields["x-flag"] = Percent(50);
        return fields;
    }
}
