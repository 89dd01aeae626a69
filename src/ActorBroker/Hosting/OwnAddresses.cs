using System.Net;
using System.Net.Sockets;
using ActorBroker.Configuration;
using ActorBroker.Diagnostics;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Hosting;

/// <summary>Resolves a host name, and returns those of its addresses that belong to this machine.</summary>
/// <returns>No address if the name can't be resolved, or if its DNS record is stale.</returns>
internal delegate Task<IPAddress[]> ResolveOwnHost(string host);

/// <summary>The host name on which a broker listens for other brokers, and its local addresses when the broker started.</summary>
internal sealed record BoundHost(string Name, IPAddress[] Addresses);

/// <summary>Waits until the host names on which a broker of a cluster listens resolve to this machine. After a machine or pod has received
/// a new IP address, DNS may return the old address or none for a while.</summary>
internal static class OwnAddresses
{
    public static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(30);

    /// <summary>Runs before the data directories are opened, so that waiting does not turn a clean shutdown into an unclean one.</summary>
    /// <returns>Null if the broker does not listen for other brokers on a host name.</returns>
    public static async Task<BoundHost?> WaitAsync(
        BrokerOptions options, BrokerEnvironment environment, ILogger log, CancellationToken cancellation)
    {
        if (!options.Cluster.IsClustered || environment.System is not null || environment.ResolveOwnHost is not { } resolve) return null;
        var warnings = new RepeatedEvent(environment.ClientTime, WarningInterval);
        foreach (var listener in options.Listeners)
            if (IsName(listener.Host)) await ResolveAsync(listener.Host).ConfigureAwait(false);
        var name = options.Config.GetString("akka.remote.dot-netty.tcp.hostname");
        return IsName(name) ? new BoundHost(name, await ResolveAsync(name).ConfigureAwait(false)) : null;

        async Task<IPAddress[]> ResolveAsync(string host)
        {
            while (true)
            {
                var addresses = await resolve(host).WaitAsync(cancellation).ConfigureAwait(false);
                if (addresses.Length > 0) return addresses;
                if (warnings.Occurred(out _)) Log.WaitsForDns(log, host);
                await Task.Delay(RetryInterval, environment.ClientTime, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>The <see cref="ResolveOwnHost"/> of a real network.</summary>
    public static async Task<IPAddress[]> ResolveAsync(string host)
    {
        try
        {
            return Array.FindAll(await Dns.GetHostAddressesAsync(host).ConfigureAwait(false), CanBind);
        }
        catch (SocketException)
        {
            return [];
        }
    }

    private static bool IsName(string? host) => Uri.CheckHostName(host) == UriHostNameType.Dns;

    private static bool CanBind(IPAddress address)
    {
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(address, 0));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
