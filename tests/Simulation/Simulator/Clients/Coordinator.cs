using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>Finds and connects to the coordinator of a group or a transactional id.</summary>
internal sealed class Coordinator(ClusterClient cluster, CoordinatorType type = CoordinatorType.Group)
{
    private const short FindVersion = 4;

    private Link? _link;

    /// <summary>A connection to the coordinator; null: unknown.</summary>
    /// <exception cref="IOException">The connection failed.</exception>
    public async Task<Link?> LinkAsync(string key) =>
        _link is { IsClosed: false } open ? open : _link = await FindAsync(key);

    /// <summary>Drops the connection, so that the coordinator is searched again.</summary>
    public void Drop()
    {
        _link?.Dispose();
        _link = null;
    }

    private async Task<Link?> FindAsync(string key)
    {
        using var any = await cluster.ConnectAnyAsync();
        var answer = await any.AskAsync(
            new FindCoordinatorRequest(type, [key]), FindVersion, TimeSpan.FromSeconds(10));
        var found = answer.Coordinators[0];
        if (found.ErrorCode != ErrorCode.None) return null;
        cluster.Say($"{key}: {found.Host} is its coordinator");
        return await Link.ConnectAsync(cluster.Node, found.Host, found.Port, ClusterClient.Timeout);
    }
}
