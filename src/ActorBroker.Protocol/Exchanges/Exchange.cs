using System.Collections.Immutable;

namespace ActorBroker.Protocol.Exchanges;

/// <summary>How an exchange matches a record against its bindings, as in AMQP 0-9-1.</summary>
public enum ExchangeType
{
    /// <summary>The routing key must equal the binding key.</summary>
    Direct,

    /// <summary>Every binding receives every record.</summary>
    Fanout,

    /// <summary>The routing key must match the binding pattern, where * matches one word and # matches zero or more words.</summary>
    Topic,

    /// <summary>The record's headers must match the binding's headers.</summary>
    Headers,
}

/// <summary>
/// Routes records to topics, queues and other exchanges. If the exchange is backed by a topic of the same name, any Kafka client can
/// produce to it.
/// </summary>
/// <param name="Alternate">The destination for records that match no binding. If not set, such records are not forwarded.</param>
public sealed record Exchange(ExchangeType Type, ImmutableArray<Binding> Bindings, string? Alternate)
{
    /// <summary>The header that contains the routing key. Records without this header are routed by their record key.</summary>
    public const string RoutingKeyHeader = "ab-routing-key";

    /// <summary>The maximum routing key length in bytes, as in AMQP. A longer key is treated as empty.</summary>
    public const int MaxKeyBytes = 255;

    /// <summary>The maximum uncompressed size, in bytes, of a batch sent to an exchange.</summary>
    public const int MaxDecompressedBytes = 32 << 20;

    /// <summary>The names of the types in commands and in AMQP.</summary>
    internal static readonly ImmutableArray<string> TypeNames = ["direct", "fanout", "topic", "headers"];
}
