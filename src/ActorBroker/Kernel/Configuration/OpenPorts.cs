using System.Net;
using ActorBroker.Core.Configs;
using Akka.Configuration;

namespace ActorBroker.Configuration;

/// <summary>Finds the ports at which an attacker could bypass the login that another port demands.</summary>
/// <remarks>HTTP is never such a port: without its own login it then serves only metrics and health checks. Neither is AMQP,
/// which then refuses guests.</remarks>
internal static class OpenPorts
{
    public const string Key = "unauthenticated.listeners";
    private const string Tcp = "akka.remote.dot-netty.tcp";

    /// <summary>Reports a problem for each such port that other machines can reach, unless <see cref="Key"/> names it.</summary>
    /// <returns>The warnings about the ports that only this machine can reach.</returns>
    public static List<string> Check(BrokerOptions options, Action<string, string> problem)
    {
        List<string> warnings = [];
        var guarded = options.Listeners.Append(options.Http).FirstOrDefault(listener => listener.NeedsLogin);
        foreach (var (name, host, remedy) in Of(options).Where(port => !IsMeant(options.Settings, port.Name)))
        {
            var advice = $"{remedy}, or add {name} to {Key} if this is intentional and the port is on a trusted network.";
            if (guarded is not null && IsLoopback(host))
                warnings.Add($"{guarded.Name} requires authentication, but any process on this machine can use {name} without "
                    + $"authenticating. {advice}");
            else if (guarded is not null)
                problem("listeners",
                    $"{guarded.Name} requires authentication, but other machines can use {name} without authenticating. {advice}");
            else if (name == ClusterOptions.ListenerName && AclConfigs.PolicyOf(options.Settings) is not null && !IsLoopback(host))
                warnings.Add($"ACLs are not enforced for clients that connect to {name}. {advice}");
        }
        return warnings;
    }

    /// <summary>True if the port is allowed to be open. The brokers' port also has the name of Kafka's controller listener.</summary>
    public static bool IsMeant(BrokerSettings settings, string port) => ConfigRule.Elements(settings[Key] ?? "").Any(name =>
        name.Equals(port, StringComparison.OrdinalIgnoreCase)
        || (port == ClusterOptions.ListenerName
            && name.Equals(ListenerOptions.OfController(settings).Name, StringComparison.OrdinalIgnoreCase)));

    private static IEnumerable<(string Name, string Host, string Remedy)> Of(BrokerOptions options)
    {
        foreach (var listener in options.Listeners.Where(listener => !listener.NeedsLogin && !listener.IsAmqp))
            yield return (listener.Name, listener.Host,
                "Enable authentication for it in listener.security.protocol.map, remove it from listeners");
        var config = options.Config;
        if (!options.Cluster.IsClustered || ChecksPeers(config)) yield break;
        yield return (
            ClusterOptions.ListenerName,
            config.GetString($"{Tcp}.bind-hostname", "") is { Length: > 0 } bound ? bound : config.GetString($"{Tcp}.hostname", ""),
            $"This is the inter-broker port {config.GetString($"{Tcp}.port")}, which gives control of the cluster to anyone who connects. "
            + $"Set {Tcp}.enable-ssl");
    }

    /// <summary>With the broker's certificates, <see cref="Hosting.ClusterTls"/> always checks the peer. Akka's own settings can switch
    /// that check off.</summary>
    private static bool ChecksPeers(Config config) => config.GetBoolean($"{Tcp}.enable-ssl")
        && (config.GetString($"{Tcp}.ssl.certificate.path", "").Length == 0
            || (config.GetBoolean($"{Tcp}.ssl.require-mutual-authentication", true)
                && !config.GetBoolean($"{Tcp}.ssl.suppress-validation")));

    public static bool IsLoopback(string host) =>
        host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));
}
