using System.Diagnostics;
using System.Net;

namespace ActorBroker.Tests.Interop.Chaos.Network;

/// <summary>A network namespace for each broker, on a bridge that this machine is on too. Needs root and iproute2.</summary>
/// <remarks>Unlike with relays, packets are really lost, so TCP's own retransmission and timeouts are part of the test. A sender loses them
/// silently because it gets a wrong hardware address for the receiver.</remarks>
internal sealed class Namespaces : IDisposable
{
    private const string NoDevice = "02:00:00:00:00:ff";

    private readonly int _count;
    private readonly string _bridge = $"chaos{Environment.ProcessId}";

    /// <summary>Of the range for tests (RFC 2544).</summary>
    private readonly string _net = $"198.18.{Environment.ProcessId % 256}";
    private List<(int From, int To)> _blocked = [];

    public Namespaces(int count)
    {
        _count = count;
        Ip($"link add {_bridge} up type bridge", $"address add {_net}.254/24 dev {_bridge}");
        for (var id = 1; id <= count; id++)
        {
            var name = NameOf(id);
            Ip(
                $"netns add {name}", $"link add {name} up master {_bridge} type veth peer name eth0 netns {name}",
                $"-n {name} address add {AddressOf(id)}/24 dev eth0", $"-n {name} link set eth0 up", $"-n {name} link set lo up");
        }
    }

    public IPAddress AddressOf(int id) => IPAddress.Parse($"{_net}.{id}");

    /// <summary>The command that runs the rest of its line in the broker's namespace.</summary>
    public string[] CommandOf(int id) => ["ip", "netns", "exec", NameOf(id)];

    /// <inheritdoc cref="BlockedLinks.Set"/>
    public void Block(IEnumerable<(int From, int To)> links)
    {
        foreach (var (from, to) in _blocked) Ip($"-n {NameOf(from)} neighbour delete {AddressOf(to)} dev eth0");
        _blocked = [.. links];
        foreach (var (from, to) in _blocked) Ip(
            $"-n {NameOf(from)} neighbour replace {AddressOf(to)} lladdr {NoDevice} nud permanent dev eth0");
    }

    public void Dispose()
    {
        for (var id = 1; id <= _count; id++) Ip($"link delete {NameOf(id)}", $"netns delete {NameOf(id)}");
        Ip($"link delete {_bridge}");
    }

    private string NameOf(int id) => $"{_bridge}-{id}";

    private static void Ip(params string[] commands)
    {
        foreach (var command in commands)
        {
            using var ip = Process.Start(new ProcessStartInfo("ip", command) { RedirectStandardError = true })!;
            var errors = ip.StandardError.ReadToEnd();
            ip.WaitForExit();
            Assert.True(ip.ExitCode == 0, $"ip {command}: {errors}");
        }
    }
}
