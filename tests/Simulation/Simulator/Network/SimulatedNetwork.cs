using ActorBroker.Tests.Simulation.Simulator.World;

namespace ActorBroker.Tests.Simulation.Simulator.Network;

/// <summary>The network between the hosts of a <see cref="SimulatedWorld"/>: TCP over links that can be slow, cut or
/// reset.</summary>
/// <remarks>A host has the name of its nodes, and exists after they have ended. While a link is cut, the sender keeps the data,
/// up to <see cref="WindowBytes"/>, and they arrive some time after the link works again, as with TCP.</remarks>
internal sealed class SimulatedNetwork
{
    private readonly SimulatedWorld _world;
    private readonly Dictionary<(string From, string To), Link> _links = [];
    private readonly Dictionary<(string Host, int Port), SimulatedPort> _listeners = [];
    private readonly List<SimulatedConnection> _connections = [];
    private readonly HashSet<(string From, string Host, int Port)> _blockedPorts = [];

    internal SimulatedNetwork(SimulatedWorld world, Random random)
    {
        _world = world;
        Random = random;
    }

    /// <summary>Maximum number of bytes in flight for each direction of a connection.</summary>
    public const int WindowBytes = 256 * 1024;

    internal Random Random { get; }

    /// <summary>Sets the delays from one host to another; null: <see cref="LinkSettings.Default"/>.</summary>
    public void Configure(string from, string to, LinkSettings? settings) => LinkOf(from, to).Settings = settings;

    /// <summary>Silently drops all data between two hosts.</summary>
    public void Cut(string a, string b)
    {
        CutOneWay(a, b);
        CutOneWay(b, a);
    }

    /// <summary>Silently drops all data from one host to another, but not in the other direction.</summary>
    public void CutOneWay(string from, string to)
    {
        _world.Say(null, $"network: {from} -> {to} is cut");
        LinkOf(from, to).IsCut = true;
    }

    /// <summary>Cuts all links between two sets of hosts.</summary>
    public void Split(IEnumerable<string> side, IEnumerable<string> other)
    {
        var others = other.ToArray();
        foreach (var a in side)
            foreach (var b in others) Cut(a, b);
    }

    /// <summary>Silently drops all data between a host and one port of another host, like a firewall.</summary>
    public void BlockPort(string from, string host, int port)
    {
        _world.Say(null, FormattableString.Invariant($"network: {from} -> {host}:{port} is blocked"));
        _blockedPorts.Add((from, host, port));
    }

    /// <summary>Restarts the firewall without the rule of <see cref="BlockPort"/>.</summary>
    public void UnblockPort(string from, string host, int port)
    {
        _blockedPorts.Remove((from, host, port));
        Reset(from, host);
    }

    /// <summary>Ends the cut from one host to another.</summary>
    public void HealOneWay(string from, string to)
    {
        var link = LinkOf(from, to);
        if (!link.IsCut) return;
        _world.Say(null, $"network: {from} -> {to} is healed");
        link.IsCut = false;
        foreach (var connection in _connections.ToArray())
            if (connection.Node.Name == from && connection.PeerHost == to) connection.Retransmit();
            else if (connection.Node.Name == to && connection.PeerHost == from) connection.TakeLateAcknowledgements();
    }

    /// <summary>Ends all cuts.</summary>
    public void HealAll()
    {
        foreach (var (from, to) in _links.Where(l => l.Value.IsCut).Select(l => l.Key).Order().ToArray()) HealOneWay(from, to);
    }

    /// <summary>Resets all connections between two hosts, as a restarting firewall does.</summary>
    public void Reset(string a, string b)
    {
        _world.Say(null, $"network: connections of {a} and {b} are reset");
        foreach (var connection in _connections.ToArray())
            if (connection.Joins(a, b)) connection.Break("reset by the network");
    }

    internal Link LinkOf(string from, string to)
    {
        if (!_links.TryGetValue((from, to), out var link)) _links.Add((from, to), link = new Link());
        return link;
    }

    internal bool IsBlocked((string From, string Host, int Port) route) => _blockedPorts.Contains(route);

    internal long DelayOf(Link link)
    {
        var settings = link.Settings ?? LinkSettings.Default;
        return settings.MinDelay.Ticks + Random.NextInt64(Math.Max(1, settings.MaxDelay.Ticks - settings.MinDelay.Ticks));
    }

    internal SimulatedPort? ListenerAt(string host, int port) => _listeners.GetValueOrDefault((host, port));

    /// <exception cref="IOException">The port is in use.</exception>
    internal void Listen(SimulatedPort listener, int port)
    {
        if (!_listeners.TryAdd((listener.Node.Name, port), listener))
            throw new IOException($"{listener.Node.Name}:{port} is in use.");
    }

    internal void StopListening(SimulatedPort listener)
    {
        foreach (var (at, _) in _listeners.Where(l => l.Value == listener).ToArray()) _listeners.Remove(at);
    }

    internal void Add(SimulatedConnection connection) => _connections.Add(connection);
    internal void Remove(SimulatedConnection connection) => _connections.Remove(connection);

    internal IReadOnlyList<SimulatedConnection> ConnectionsOf(SimulatedNode node) => [.. _connections.Where(c => c.Node == node)];

    /// <summary>Closes all ports and connections of an ended process.</summary>
    internal void ProcessEnded(SimulatedNode node)
    {
        foreach (var (at, _) in _listeners.Where(l => l.Value.Node == node).ToArray()) _listeners.Remove(at);
        foreach (var connection in ConnectionsOf(node)) connection.Close();
    }

    /// <summary>The link from one host to another.</summary>
    internal sealed class Link
    {
        public LinkSettings? Settings { get; set; }
        public bool IsCut { get; set; }
    }
}

/// <summary>The delays of a link.</summary>
internal sealed record LinkSettings
{
    public static readonly LinkSettings Default = new();

    public TimeSpan MinDelay { get; init; } = TimeSpan.FromMicroseconds(200);
    public TimeSpan MaxDelay { get; init; } = TimeSpan.FromMilliseconds(2);
}
