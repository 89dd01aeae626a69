namespace ActorBroker.Core.Membership;

/// <summary>
/// Decides whose ports are tried to find processes that have ended. The operating system closes the connections of such a process and
/// refuses new ones, so other brokers know at once, long before heartbeats are missing. No clock or network here: time is time since some
/// start.
/// </summary>
/// <remarks>A broken connection alone proves nothing. Nor does an accepted one: a process that ends may close its port last, so the port is
/// tried several times.</remarks>
internal sealed class EndedProcesses<TNode> where TNode : notnull
{
    /// <summary>For how long the port is tried after a connection broke.</summary>
    public static readonly TimeSpan Suspicion = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<TNode, TimeSpan> _suspectedUntil = [];

    /// <summary>A connection to the node broke, or could not be opened.</summary>
    public void Suspect(TNode node, TimeSpan now) => _suspectedUntil[node] = now + Suspicion;

    /// <summary>The nodes whose ports are to be tried now. The others are forgotten.</summary>
    public IReadOnlyList<TNode> Suspects(TimeSpan now)
    {
        foreach (var (node, until) in _suspectedUntil)
            if (until <= now) _suspectedUntil.Remove(node);
        return [.. _suspectedUntil.Keys];
    }

    /// <summary>The node's machine has refused a connection.</summary>
    public void Refused(TNode node) => _suspectedUntil.Remove(node);
}
