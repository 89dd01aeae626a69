using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Core.Configs;
using ActorBroker.Protocol;
using Akka.Configuration;

namespace ActorBroker.Configuration;

/// <summary>The checked configuration of a broker. <see cref="Settings"/> has the values of all keys.</summary>
/// <param name="Config">The settings of the actor system.</param>
/// <param name="Warnings">Names keys without effect and ports without a login, for the log.</param>
internal sealed record BrokerOptions(
    BrokerId Id,
    string? Rack,
    ImmutableArray<ListenerOptions> Listeners,
    LogOptions Logs,
    SocketOptions Sockets,
    ClusterOptions Cluster,
    BrokerSettings Settings,
    Config Config,
    ImmutableArray<string> Warnings)
{
    public const string MaxGatewayReadersKey = "akka-gateway.max-readers";

    /// <summary>The TLS and login of the HTTP server. The server's address is not included.</summary>
    public ListenerOptions Http { get; private init; } = new("HTTP", "", 0, null);

    /// <summary>True with <c>process.roles=controller</c>: the node has no listener for clients, and no replicas.</summary>
    public bool IsOnlyController => Listeners.IsEmpty;

    public InterBrokerOptions InterBroker { get; private init; } = new("", null, false, null);

    /// <summary>The most subscriptions and fetches that all programs with Akka.Remote may have at a time.</summary>
    internal int MaxGatewayReaders { get; private init; }

    internal static BrokerOptions From(
        BrokerSettings settings, Config config, ImmutableArray<string> warnings, Action<string, string> problem)
    {
        var listeners = ListenerOptions.From(settings, problem);
        var logs = LogOptions.From(settings, problem);
        return new BrokerOptions(
            new BrokerId(BrokerConfigs.Id.Of(settings)), BrokerConfigs.BrokerRack.Of(settings), listeners, logs,
            new SocketOptions(settings), ClusterOptions.From(settings, config, problem), settings, config, warnings)
        {
            Http = ListenerOptions.OfHttp(settings, problem),
            MaxGatewayReaders = MaxGatewayReadersOf(config, problem),
        }.WithInterBroker(problem).WithCheckedPorts(problem);
    }

    private static int MaxGatewayReadersOf(Config config, Action<string, string> problem)
    {
        if (!int.TryParse(config.GetString(MaxGatewayReadersKey), CultureInfo.InvariantCulture, out var limit) || limit < 1)
            problem(MaxGatewayReadersKey, "must be a positive integer.");
        return limit;
    }

    /// <summary>Kafka's file for a single broker names that broker as the only voter, and needs no login at other brokers.</summary>
    private BrokerOptions WithInterBroker(Action<string, string> problem) => this with
    {
        InterBroker = InterBrokerOptions.From(
            Listeners, Settings, Cluster.IsClustered
                && !(Settings["process.roles"] is not null && Cluster.Voters is [var only] && only.Id == Id),
            problem),
    };

    private BrokerOptions WithCheckedPorts(Action<string, string> problem) =>
        this with { Warnings = [.. Warnings, .. OpenPorts.Check(this, problem)] };
}
