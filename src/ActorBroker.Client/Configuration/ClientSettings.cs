using System.Globalization;

namespace ActorBroker.Client;

/// <summary>
/// Client settings, keyed by their Kafka names, such as <c>linger.ms</c>. See hocon/client.conf for descriptions and defaults.
/// </summary>
/// <remarks>Kafka client settings that have no equivalent here, such as <c>key.serializer</c>, are accepted and ignored.</remarks>
public sealed class ClientSettings
{
    private readonly Dictionary<string, string?> _given = new(StringComparer.Ordinal);

    /// <summary>
    /// The strict-order preset: <c>acks=all</c> and one request in flight per connection, so a batch is sent only after the previous batch
    /// has been stored or has failed. The default settings also preserve ordering within a partition.
    /// </summary>
    public static ClientSettings StrictOrder => new() { ["acks"] = "all", ["max.in.flight.requests.per.connection"] = "1" };

    /// <summary>The at-most-once preset: each record is sent once and is not acknowledged. Records may be lost silently.</summary>
    public static ClientSettings AtMostOnce => new() { ["acks"] = "0", ["retries"] = "0" };

    /// <summary>A custom partitioner that overrides <c>partitioner.class</c>.</summary>
    public IPartitioner? Partitioner { get; set; }

    /// <summary>The producer interceptors, in the order they are called.</summary>
    public IList<IProducerInterceptor> Interceptors { get; } = [];

    /// <summary>The value of a key as text, or null if the key has neither a value nor a default. Setting null restores the
    /// default.</summary>
    /// <exception cref="ClientConfigException">The key is not a known setting.</exception>
    public string? this[string key]
    {
        get
        {
            if (ClientKeys.IsForeign(key)) return null;
            var known = ClientKeys.Known(key);
            return _given.GetValueOrDefault(known) ?? ClientKeys.Defaults[known];
        }
        set
        {
            if (ClientKeys.IsForeign(key)) return;
            _given[ClientKeys.Known(key)] = value?.Trim();
        }
    }

    /// <summary>
    /// Returns the token (JWT) used to authenticate with <c>sasl.mechanism=OAUTHBEARER</c>. If this property is null, the client requests
    /// the token from <c>sasl.oauthbearer.token.endpoint.url</c>.
    /// </summary>
    /// <remarks>
    /// The client calls the provider whenever a connection authenticates, and again before the token expires. If the provider throws, the
    /// client retries.
    /// </remarks>
    public Func<CancellationToken, Task<string>>? TokenProvider { get; set; }

    /// <summary>Returns a copy of the other settings, if any, with these bootstrap servers.</summary>
    internal static ClientSettings For(string bootstrapServers, ClientSettings? others) =>
        (others ?? new()).With([new("bootstrap.servers", bootstrapServers)]);

    /// <summary>The values that are set.</summary>
    internal IEnumerable<KeyValuePair<string, string?>> Given => _given;

    /// <summary>Returns a copy in which the given values replace the existing values.</summary>
    /// <exception cref="ClientConfigException">The key is not a known setting.</exception>
    internal ClientSettings With(IEnumerable<KeyValuePair<string, string?>> values)
    {
        var copy = new ClientSettings { Partitioner = Partitioner, TokenProvider = TokenProvider };
        foreach (var interceptor in Interceptors) copy.Interceptors.Add(interceptor);
        foreach (var (key, value) in _given.Concat(values)) copy[key] = value;
        return copy;
    }

    /// <summary>The value of a key that has a default.</summary>
    internal string Text(string key) => this[key] ?? throw Problem(key, "a value");

    internal bool Flag(string key) => this[key] switch
    {
        "true" => true,
        "false" => false,
        _ => throw Problem(key, "true or false"),
    };

    internal int Number(string key, int min = 0, int max = int.MaxValue) => (int)Long(key, min, max);

    internal long Long(string key, long min = 0, long max = long.MaxValue) =>
        long.TryParse(this[key], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value) && value >= min && value <= max
            ? value
            : throw Problem(key, string.Create(CultureInfo.InvariantCulture, $"a number from {min} to {max}"));

    internal TimeSpan Milliseconds(string key, int min = 0) => TimeSpan.FromMilliseconds(Number(key, min));

    /// <summary>Returns the allowed value whose name the key is set to.</summary>
    internal T OneOf<T>(string key, params ReadOnlySpan<(string Name, T Value)> allowed)
    {
        var names = new List<string>();
        foreach (var (name, value) in allowed)
        {
            if (name.Equals(this[key], StringComparison.OrdinalIgnoreCase)) return value;
            names.Add(name);
        }
        throw Problem(key, $"one of {string.Join(", ", names)}");
    }

    internal ClientConfigException Problem(string key, string allowed) => new(
        $"Invalid value '{this[key]}' for '{key}'. Expected {allowed}.");
}

/// <summary>A client setting is invalid. The message includes the key, the value and the allowed values.</summary>
public sealed class ClientConfigException(string message) : Exception(message);
