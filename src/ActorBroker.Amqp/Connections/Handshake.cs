using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Queues;
using static ActorBroker.Amqp.Wire.Method;

namespace ActorBroker.Amqp.Connections;

/// <summary>What a client and the broker have agreed on before the first channel.</summary>
internal sealed record Handshake
{
    private static readonly FieldTable Server = FieldTable.Of(
        ("product", "ActorBroker"), ("version", typeof(Handshake).Assembly.GetName().Version!.ToString(3)), ("platform", ".NET"),
        ("capabilities", FieldTable.Of(
            ("publisher_confirms", true), ("exchange_exchange_bindings", true), ("basic.nack", true), ("consumer_cancel_notify", true),
            ("connection.blocked", true), ("consumer_priorities", true), ("authentication_failure_close", true),
            ("per_consumer_qos", true), ("direct_reply_to", true))));

    public string Mechanism { get; private init; } = "";

    /// <summary>The client's name for the connection. Quotas use it as the client id.</summary>
    public string ClientId { get; private init; } = "";

    /// <summary>The product and version of the client's library, or null if it has not named them.</summary>
    public string? Software { get; private init; }

    public bool KnowsBlocked { get; private init; }

    public bool KnowsCancel { get; private init; }

    /// <summary>True if each <c>basic.qos</c> limits the whole channel, as in the specification. Celery expects that of each broker with
    /// another name than RabbitMQ: it raises the limit for each task that waits for its time, and would otherwise stall.</summary>
    public bool HasChannelQos { get; private init; }

    public int FrameMax { get; private init; } = ConnectionLimits.LoginFrameBytes;

    public int ChannelMax { get; private init; }

    /// <summary>Zero means no heartbeats.</summary>
    public TimeSpan Heartbeat { get; private init; }

    public string Host { get; private init; } = "";

    public static ConnectionTune Offer { get; } = new(ConnectionLimits.Channels, Frame.MaxBytes, ConnectionLimits.HeartbeatSeconds);

    public static ConnectionStart Start(bool hasCertificate) =>
        new(0, 9, Server, [.. "PLAIN AMQPLAIN"u8, .. hasCertificate ? " EXTERNAL"u8 : []], [.. "en_US"u8]);

    public Handshake With(ConnectionStartOk start)
    {
        var capabilities = start.Client["capabilities"] is { Type: 'F' } table ? FieldTable.Read(table.Value) : default;
        return this with
        {
            Mechanism = start.Mechanism,
            ClientId = start.Client["connection_name"].Text ?? "",
            Software = start.Client["product"].Text is [_, ..] product ? $"{product} {start.Client["version"].Text}".TrimEnd() : null,
            KnowsBlocked = capabilities["connection.blocked"].IsTrue,
            KnowsCancel = capabilities["consumer_cancel_notify"].IsTrue,
            HasChannelQos = start.Client["product"].Text == "py-amqp",
        };
    }

    public Handshake With(ConnectionTuneOk tune) => this with
    {
        FrameMax = Agreed("frame_max", tune.FrameMax, Frame.MinBytes, Offer.FrameMax),
        ChannelMax = Agreed("channel_max", tune.ChannelMax, 1, Offer.ChannelMax),
        Heartbeat = TimeSpan.FromSeconds(tune.Heartbeat),
    };

    public Handshake With(ConnectionOpen open, string[] hosts)
    {
        // Some clients read an address that ends with a slash as the empty host.
        var host = open.Host.Length == 0 ? QueueNames.DefaultHost : open.Host;
        if (hosts.Length > 0 && !hosts.Contains(host)) throw ReplyCode.NotAllowed.Because($"vhost {host} not found");
        return this with { Host = host };
    }

    /// <summary>With 0, the client has no limit of its own.</summary>
    private static int Agreed(string name, int wanted, int min, int max) => wanted == 0 ? max
        : wanted >= min && wanted <= max ? wanted
        : throw ReplyCode.NotAllowed.Because($"negotiated {name} = {(uint)wanted} is not between {min} and {max}");
}
