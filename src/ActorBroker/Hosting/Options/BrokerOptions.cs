using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Groups;
using ActorBroker.Gateway;
using ActorBroker.Protocol;
using Akka.Configuration;

namespace ActorBroker.Hosting.Options;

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
    /// <summary>The TLS and login of the HTTP server. The server's address is not included.</summary>
    public ListenerOptions Http { get; private init; } = new("HTTP", "", 0, null);

    /// <summary>True with <c>process.roles=controller</c>: the node has no listener for clients, and no replicas.</summary>
    public bool IsOnlyController => Listeners.IsEmpty;

    public InterBrokerOptions InterBroker { get; private init; } = new("", null, false, null);

    /// <summary>The most subscriptions and fetches that all programs with Akka.Remote may have at a time.</summary>
    internal int MaxGatewayReaders { get; private init; }

    /// <summary>Loads a configuration. Individual keys override variables, variables override the file, and the file overrides the defaults
    /// of reference.conf.</summary>
    /// <param name="file">The path of a HOCON file or of a Kafka server.properties, or null for no file.</param>
    /// <param name="keys">Individual keys, as given by <c>--set</c>. The value null restores the default.</param>
    /// <param name="variables">Environment variables. Only those of Kafka's images count, such as <c>KAFKA_NUM_PARTITIONS</c>.</param>
    /// <exception cref="BrokerConfigException">The configuration is invalid.</exception>
    public static BrokerOptions Load(
        string? file = null, IEnumerable<KeyValuePair<string, string?>>? keys = null, IReadOnlyDictionary<string,
        string>? variables = null) =>
        new OptionsLoader().Load(file, keys ?? [], variables ?? ImmutableDictionary<string, string>.Empty);

    internal static BrokerOptions From(
        BrokerSettings settings, Config config, ImmutableArray<string> warnings, Action<string, string> problem)
    {
        var (listeners, logs) = (ListenerOptions.From(settings, problem), LogOptions.From(settings, problem));
        GroupSettings.Check(settings, problem);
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
        if (!int.TryParse(config.GetString(ReaderSlots.Key), CultureInfo.InvariantCulture, out var limit) || limit < 1)
            problem(ReaderSlots.Key, "must be a whole number from 1 on.");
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
