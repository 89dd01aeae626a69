using System.Collections.Immutable;

namespace ActorBroker.Protocol.Exchanges;

/// <summary>How an exchange compares a record with its bindings, as in AMQP 0-9-1.</summary>
public enum ExchangeType
{
    /// <summary>The routing key is equal to that of the binding.</summary>
    Direct,

    /// <summary>Each binding gets each record.</summary>
    Fanout,

    /// <summary>The routing key matches the pattern of the binding, in which * is one word and # any number of words.</summary>
    Topic,

    /// <summary>The record has the headers of the binding.</summary>
    Headers,
}

/// <summary>Sends records on to topics, queues and other exchanges. If the exchange has a topic of its own name, each Kafka client can
/// produce to it.</summary>
/// <param name="Alternate">The target for records that no binding matches. Without it, such records are only in the exchange
/// itself.</param>
public sealed record Exchange(ExchangeType Type, ImmutableArray<Binding> Bindings, string? Alternate)
{
    /// <summary>The header with the routing key. Records without it are routed by their own key.</summary>
    public const string RoutingKeyHeader = "ab-routing-key";

    /// <summary>A routing key has at most this many bytes, as in AMQP. A longer key counts as empty.</summary>
    public const int MaxKeyBytes = 255;

    /// <summary>The records of a batch that a client sends to an exchange have at most this many bytes without compression.</summary>
    public const int MaxDecompressedBytes = 32 << 20;

    /// <summary>The names of the types in commands and in AMQP.</summary>
    internal static readonly ImmutableArray<string> TypeNames = ["direct", "fanout", "topic", "headers"];
}
