using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Protocol.Sasl;

namespace ActorBroker.Configuration;

/// <summary>One entry of <c>listeners</c>.</summary>
/// <param name="Host">The host name or address. An empty host means all interfaces.</param>
/// <param name="Port">The port, or 0 for any free port.</param>
/// <param name="Advertised">Its entry in <c>advertised.listeners</c>, or null. With an empty host, only the port is given.</param>
internal sealed record ListenerOptions(string Name, string Host, int Port, (string Host, int Port)? Advertised)
{
    private const string HttpName = "HTTP";

    private static readonly ImmutableArray<string> Allowed =
    [
        "PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL", "AKKA", "AKKA_SSL", "SASL_AKKA", "SASL_AKKA_SSL", "AMQP", "AMQPS",
        "REGISTRY", "REGISTRY_SSL", "SASL_REGISTRY", "SASL_REGISTRY_SSL",
    ];

    /// <summary>True if the listener is for clients over Akka.Remote, not for Kafka clients.</summary>
    public bool IsAkka { get; init; }

    /// <summary>True if <c>BrokerEnvironment.AmqpListener</c> serves the listener.</summary>
    public bool IsAmqp { get; init; }

    /// <summary>True if the listener serves the schema registry's REST API.</summary>
    public bool IsSchemaRegistry { get; init; }

    public bool IsKafka => !IsAkka && !IsAmqp && !IsSchemaRegistry;

    /// <summary>The SASL options, or null if clients do not authenticate by SASL.</summary>
    public SaslOptions? Sasl { get; init; }

    /// <summary>The TLS options, or null if the connections are not encrypted.</summary>
    public TlsOptions? Tls { get; init; }

    /// <summary>True if each client must authenticate, by SASL or by a certificate.</summary>
    public bool NeedsLogin => Sasl is not null || Tls is { NeedsClient: true };

    /// <summary>True if the listener binds all interfaces, so that its host is not an address for clients.</summary>
    public bool IsWildcard => Host is "" or "0.0.0.0" or "::" or "[::]";

    /// <param name="problem">Is called with a key and the problem of its value.</param>
    internal static ImmutableArray<ListenerOptions> From(BrokerSettings settings, Action<string, string> problem)
    {
        var ofController = BrokerConfigs.ControllerListenerNames.Of(settings);
        var protocols = Protocols(settings, problem);
        var advertised = Parse("advertised.listeners", settings, problem, minPort: 1)
            .ToDictionary(a => a.Name, StringComparer.OrdinalIgnoreCase);
        var listeners = ImmutableArray.CreateBuilder<ListenerOptions>();
        foreach (var (name, host, port) in Parse("listeners", settings, problem, minPort: 0))
        {
            if (ofController.Contains(name, StringComparer.OrdinalIgnoreCase)) continue;
            var protocol = protocols.GetValueOrDefault(name, name).ToUpperInvariant();
            if (!Allowed.Contains(protocol))
                problem(
                    "listeners",
                    $"'{name}' uses unsupported protocol {protocol}. Expected one of {string.Join(", ", Allowed)}, or a name mapped to one "
                    + "in listener.security.protocol.map.");
            var own = settings.OfListener(name);
            if (listeners.Any(l => l.Name.Equals(name, StringComparison.OrdinalIgnoreCase)))
                problem("listeners", $"'{name}' appears more than once. Listener names must be unique.");
            (string, int)? address = advertised.Remove(name, out var a) ? (a.Host, a.Port) : null;
            if (address is ("0.0.0.0" or "::", _))
                problem("advertised.listeners", $"'{name}' must specify a host that clients can connect to.");
            var isAmqp = protocol is "AMQP" or "AMQPS";
            var sasl = isAmqp || protocol.StartsWith("SASL_", StringComparison.Ordinal) ? SaslOptions.From(own, problem) : null;
            // Each AMQP client sends a password, but that is a login only if the listener refuses guests.
            if (isAmqp && (sasl is { Passwords.IsEmpty: true, Tokens: null } || OpenPorts.IsMeant(settings, name))) sasl = null;
            var hasTls = protocol == "AMQPS" || protocol.EndsWith("SSL", StringComparison.Ordinal);
            listeners.Add(new ListenerOptions(name, host, port, address)
            {
                IsAkka = protocol.Contains("AKKA", StringComparison.Ordinal),
                IsAmqp = isAmqp,
                IsSchemaRegistry = protocol.Contains("REGISTRY", StringComparison.Ordinal),
                Sasl = sasl,
                Tls = hasTls ? TlsOptions.From(name, protocol, own, problem) : null,
            });
        }
        foreach (var name in advertised.Keys)
            if (!ofController.Contains(name, StringComparer.OrdinalIgnoreCase))
                problem("advertised.listeners", $"'{name}' is not defined in listeners.");
        if (BrokerConfigs.ProcessRoles.Of(settings) is ["controller"])
        {
            if (listeners.Count > 0)
                problem("listeners",
                    "with process.roles=controller, only listeners in controller.listener.names are allowed, such as CONTROLLER://:9093.");
        }
        else if (!listeners.Any(l => l.IsKafka))
            problem("listeners", "at least one Kafka listener is required, such as PLAINTEXT://127.0.0.1:9092.");
        return [.. listeners.OrderBy(l => !l.IsKafka)]; // Brokers use the first listener.
    }

    /// <summary>Returns the first of <c>controller.listener.names</c>. A broker-only node has only its name and protocol.</summary>
    internal static (ListenerOptions? Listener, string Name, string Protocol) OfController(BrokerSettings settings)
    {
        var name = BrokerConfigs.ControllerListenerNames.Of(settings).FirstOrDefault(ClusterOptions.ListenerName);
        (string Host, int Port)? Find(string key) => Parse(key, settings, static (_, _) => { }, minPort: 0)
            .Where(l => l.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).Select(l => ((string, int)?)(l.Host, l.Port))
                .FirstOrDefault();
        var protocol = Protocols(settings, static (_, _) => { })
            .GetValueOrDefault(name, Allowed.Contains(name.ToUpperInvariant()) ? name : "PLAINTEXT").ToUpperInvariant();
        return (Find("listeners") is var (host, port) ? new(name, host, port, Find("advertised.listeners")) : null, name, protocol);
    }

    /// <summary>The HTTP server has a security protocol as a listener with the name HTTP, but no entry in <c>listeners</c>.</summary>
    internal static ListenerOptions OfHttp(BrokerSettings settings, Action<string, string> problem)
    {
        var protocol = Protocols(settings, static (_, _) => { }).GetValueOrDefault(HttpName, "PLAINTEXT").ToUpperInvariant();
        if (protocol is not ("PLAINTEXT" or "SSL" or "SASL_PLAINTEXT" or "SASL_SSL"))
            problem("listener.security.protocol.map", $"The HTTP listener does not support {protocol}.");
        var own = settings.OfListener(HttpName);
        var sasl = protocol.StartsWith("SASL_", StringComparison.Ordinal) ? SaslOptions.From(own, problem) : null;
        if (sasl?.Mechanisms is [OAuthBearerClient.Mechanism])
            problem(
                "sasl.enabled.mechanisms",
                "The HTTP listener does not support token authentication. To allow passwords instead, set "
                + "listener.name.http.sasl.enabled.mechanisms=PLAIN.");
        return new(HttpName, "", 0, null)
        {
            Sasl = sasl,
            Tls = protocol.EndsWith("SSL", StringComparison.Ordinal) ? TlsOptions.From(HttpName, protocol, own, problem) : null,
        };
    }

    private static Dictionary<string, string> Protocols(BrokerSettings settings, Action<string, string> problem)
    {
        var protocols = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var pair in BrokerConfigs.ListenerSecurityProtocolMap.Of(settings))
        {
            if (pair.Split(':') is [var name, var protocol]) protocols[name.Trim()] = protocol.Trim();
            else problem("listener.security.protocol.map", $"'{pair}' is not in the form NAME:PROTOCOL.");
        }
        return protocols;
    }

    private static List<(string Name, string Host, int Port)> Parse(
        string key, BrokerSettings settings, Action<string, string> problem, int minPort)
    {
        var found = new List<(string, string, int)>();
        foreach (var text in ConfigRule.Elements(settings[key] ?? ""))
        {
            var name = text.IndexOf("://", StringComparison.Ordinal);
            var colon = text.LastIndexOf(':');
            if (name > 0 && colon > name + 2 && int.TryParse(text.AsSpan(colon + 1), out var port) && port >= minPort
                && port <= ushort.MaxValue)
                found.Add((text[..name], text[(name + 3)..colon].Trim('[', ']'), port));
            else
                problem(key, $"'{text}' is not in the form NAME://HOST:PORT with a port from {minPort} to {ushort.MaxValue}.");
        }
        return found;
    }
}
