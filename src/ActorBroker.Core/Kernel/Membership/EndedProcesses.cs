namespace ActorBroker.Core.Membership;

/// <summary>Decides which nodes' ports the broker probes to find processes that have ended. The operating system closes the connections of
/// such a process and refuses new ones, so other brokers detect the end long before heartbeats are missing. This class has no clock or
/// network; all times are since one fixed start.</summary>
/// <remarks>A broken connection alone proves nothing. Nor does an accepted connection: a process that ends may close its port last, so the
/// broker probes the port several times.</remarks>
internal sealed class EndedProcesses<TNode> where TNode : notnull
{
    /// <summary>The time for which the broker probes a port after a connection broke.</summary>
    public static readonly TimeSpan Suspicion = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<TNode, TimeSpan> _suspectedUntil = [];

    /// <summary>Notes that a connection to the node broke, or could not be opened.</summary>
    public void Suspect(TNode node, TimeSpan now) => _suspectedUntil[node] = now + Suspicion;

    /// <summary>Returns the nodes whose ports the broker should probe now, and removes the nodes whose time has ended.</summary>
    public IReadOnlyList<TNode> Suspects(TimeSpan now)
    {
        foreach (var (node, until) in _suspectedUntil)
            if (until <= now) _suspectedUntil.Remove(node);
        return [.. _suspectedUntil.Keys];
    }

    /// <summary>Notes that the node's machine has refused a connection.</summary>
    public void Refused(TNode node) => _suspectedUntil.Remove(node);
}
