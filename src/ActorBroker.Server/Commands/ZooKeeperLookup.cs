using System.Net;
using System.Net.NetworkInformation;
using ActorBroker.Client.Connections;
using ActorBroker.Configuration;
using ActorBroker.Server.Serving;

namespace ActorBroker.Server.Commands;

/// <summary>Finds the brokers that an old command line means by <c>--zookeeper HOST:2181</c>. Nothing listens at that address.</summary>
internal static class ZooKeeperLookup
{
    private const int ZooKeeperPort = 2181;
    private const string ThisMachine = "localhost";

    /// <summary>Returns bootstrap servers: the running brokers that have this <c>zookeeper.connect</c>; or, if the address is on this
    /// machine, those that have none; or port 9092 of the address's host.</summary>
    /// <exception cref="UsageException">The address is invalid, or it matches several clusters.</exception>
    public static string Find(string zooKeeper, IReadOnlyList<LocalBroker> running)
    {
        var wanted = Parse(zooKeeper);
        if (wanted.Count == 0) throw new UsageException($"--zookeeper: invalid address '{zooKeeper}'. Expected HOST:PORT");
        var normalized = wanted.ConvertAll(Normalize);
        var brokers = running.Where(broker => Parse(broker.ZooKeeper).Select(Normalize).Intersect(normalized).Any()).ToList();
        if (brokers.Count == 0 && normalized.Exists(server => server.Address.Host == ThisMachine))
            brokers = [.. running.Where(broker => broker.ZooKeeper.Length == 0)];
        if (brokers.Count == 0) return $"{wanted[0].Address with { Port = HostAndPort.DefaultPort }}";

        var clusters = brokers.GroupBy(broker => broker.ClusterId, broker => broker.Address).ToList();
        // The default port is where a command without any address would connect. Any other choice would be a guess.
        var chosen = clusters.Count == 1 ? clusters : clusters.FindAll(cluster => cluster.Any(HasDefaultPort));
        if (chosen is [var only]) return string.Join(',', only);
        var choices = clusters.Select(cluster => $"--bootstrap-server {cluster.First()}");
        throw new UsageException(
            $"--zookeeper '{zooKeeper}' matches {clusters.Count} clusters on this machine. Use {string.Join(" or ", choices)} instead.");
    }

    /// <summary>Parses <c>host1:2181,host2:2181/chroot</c>. The result is empty if the text is invalid.</summary>
    private static List<Server> Parse(string text)
    {
        var parts = text.Split('/', 2);
        var chroot = parts is [_, var path] ? path.TrimEnd('/') : "";
        return HostAndPort.TryParseList(parts[0], out var addresses, ZooKeeperPort)
            ? [.. addresses.Select(address => new Server(address, chroot))]
            : [];
    }

    private static Server Normalize(Server server)
    {
        var host = IsThisMachine(server.Address.Host) ? ThisMachine : server.Address.Host.ToUpperInvariant();
        return server with { Address = server.Address with { Host = host } };
    }

    private static bool IsThisMachine(string host)
    {
        if (OpenPorts.IsLoopback(host) || host.Equals(Dns.GetHostName(), StringComparison.OrdinalIgnoreCase)) return true;
        return IPAddress.TryParse(host, out var address) && NetworkInterface.GetAllNetworkInterfaces()
            .SelectMany(network => network.GetIPProperties().UnicastAddresses).Any(own => own.Address.Equals(address));
    }

    private static bool HasDefaultPort(string address) =>
        HostAndPort.TryParse(address, out var parsed) && parsed.Port == HostAndPort.DefaultPort;

    private readonly record struct Server(HostAndPort Address, string Chroot);
}
