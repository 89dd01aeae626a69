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
/// produce to it, and each tool that changes configs can change its bindings to topics.</summary>
/// <param name="Alternate">The target for records that no binding matches. Without it, such records are only in the exchange
/// itself.</param>
public sealed record Exchange(ExchangeType Type, ImmutableArray<Binding> Bindings, string? Alternate)
{
    public const string TypeKey = "exchange.type", BindingsKey = "exchange.bindings", AlternateKey = "exchange.alternate";

    /// <summary>The header with the routing key. Records without it are routed by their own key.</summary>
    public const string RoutingKeyHeader = "ab-routing-key";

    /// <summary>A routing key has at most this many bytes, as in AMQP. A longer key counts as empty.</summary>
    public const int MaxKeyBytes = 255;

    /// <summary>The records of a batch that a client sends to an exchange have at most this many bytes without compression.</summary>
    public const int MaxDecompressedBytes = 32 << 20;

    /// <summary>The values of <see cref="TypeKey"/>.</summary>
    internal static readonly ImmutableArray<string> TypeNames = ["direct", "fanout", "topic", "headers"];

    internal static bool IsConfig(string key) => key is TypeKey or BindingsKey or AlternateKey;

    /// <summary>The path of an actor, such as <c>/user/mailer</c>, is no name of a topic.</summary>
    internal static bool IsActor(string target) => target.Contains('/', StringComparison.Ordinal);

    /// <summary>Returns whether the path names one actor of the program in the broker's own actor system. An address would make the broker
    /// connect where a client wants, and <c>..</c> or a wildcard would reach other actors than the path shows.</summary>
    internal static bool IsLocalActor(string path) => path.Split('/') is ["", "user", _, ..] and var names
        && !Array.Exists(names[1..], name => name is "" or "." or ".." || name.AsSpan().ContainsAny('*', '?', '%'));

    /// <summary>All topics and actors that may get records, each once.</summary>
    internal IEnumerable<string> Targets =>
        Bindings.Select(b => b.Target).Concat(Alternate is null ? [] : [Alternate]).Distinct(StringComparer.Ordinal);

    /// <param name="configs">The topic's own configs.</param>
    /// <param name="exchange">The exchange, or null if the topic is no exchange.</param>
    /// <returns>Null if the configs are valid, or else a sentence that says why they are not.</returns>
    public static string? Read(IReadOnlyDictionary<string, string> configs, out Exchange? exchange)
    {
        exchange = null;
        var type = TypeNames.IndexOf(configs.GetValueOrDefault(TypeKey) ?? "");
        if (type < 0)
            return configs.ContainsKey(BindingsKey) || configs.ContainsKey(AlternateKey)
                ? $"Only a topic with {TypeKey} can have bindings."
                : null;
        var bindings = ImmutableArray.CreateBuilder<Binding>();
        var texts = configs.GetValueOrDefault(BindingsKey) ?? "";
        foreach (var text in texts.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (Binding.Read(text, (ExchangeType)type, out var binding) is { } problem)
                return $"Invalid binding '{text}' in {BindingsKey}: {problem}.";
            bindings.Add(binding!);
        }
        exchange = new((ExchangeType)type, bindings.DrainToImmutable(), configs.GetValueOrDefault(AlternateKey) is { Length: > 0 } other
            ? other
            : null);
        return null;
    }
}
