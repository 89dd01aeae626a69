using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary>Decides which origins may get dead letters back.</summary>
/// <remarks>Each writer of a dead letter can name any origin, and the command writes with the permissions of an administrator. So with ACLs
/// the administrator names the permitted origins. Without ACLs a forged origin gains nothing, because its writer may write to each
/// topic.</remarks>
/// <param name="permitted">The origins that the administrator has named, or null for all.</param>
internal sealed class RedriveTargets(KafkaClient client, string[]? permitted)
{
    private readonly Dictionary<string, string?> _obstacles = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _partitions = new(StringComparer.Ordinal);

    public static async Task<RedriveTargets> OfAsync(KafkaClient client, string[] named, CancellationToken cancellation) =>
        new(client, named.Length > 0 || await HasAclsAsync(client, cancellation) ? named : null);

    public bool IsPermitted(string origin) => permitted?.Contains(origin) != false;

    /// <summary>Returns the number of partitions of an origin that <see cref="ObstacleAsync"/> has checked.</summary>
    public int PartitionsOf(string origin) => _partitions[origin];

    /// <summary>Returns why this command can't produce to the origin, or null if it can.</summary>
    public async Task<string?> ObstacleAsync(string origin, CancellationToken cancellation)
    {
        if (!_obstacles.TryGetValue(origin, out var obstacle)) _obstacles[origin] = obstacle = await FindAsync(origin, cancellation);
        return obstacle;
    }

    private static async Task<bool> HasAclsAsync(KafkaClient client, CancellationToken cancellation)
    {
        try
        {
            await new AclAdmin(client).ListAsync(AclFilter.All with { ResourceTypeFilter = AclResourceType.Cluster }, cancellation);
            return true;
        }
        catch (KafkaException e)
        {
            return e.Code != ErrorCode.SecurityDisabled;
        }
    }

    private async Task<string?> FindAsync(string origin, CancellationToken cancellation)
    {
        var topic = (await new TopicAdmin(client).ListAsync([origin], cancellation)).Topic(origin);
        _partitions[origin] = topic?.Partitions.Length ?? 0;
        if (topic is { ErrorCode: ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException })
            return await DeadLetterQueue.FindAsync(client, origin, cancellation) is { } queue
                ? $"came from temporary queue '{queue.DisplayName}', which is reachable only from a dead-letter queue,"
                : $"came from '{origin}', which does not exist,";
        return topic is not null && ManagedTopics.ProblemWithRedriveTo(topic) is { } problem ? $"could not be sent back ({problem})" : null;
    }
}
