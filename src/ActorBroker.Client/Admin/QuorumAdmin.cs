using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>The voters of a cluster, as its controller sees them.</summary>
internal sealed record Quorum(DescribeQuorumResponse.Partition Journal, DescribeQuorumResponse.Node[] Nodes)
{
    public BrokerId[] Voters => [.. Journal.CurrentVoters.Select(voter => voter.Id)];

    /// <summary>The voters that do not answer the controller, or whose votes do not count.</summary>
    public BrokerId[] NotCounting => [.. Journal.CurrentVoters.Where(voter => voter.LastCaughtUpTimestamp < 0).Select(voter => voter.Id)];

    /// <returns>Null: the broker has no such address.</returns>
    public string? AddressOf(BrokerId voter) =>
        Nodes.Where(node => node.Id == voter).SelectMany(node => node.Listeners).Select(l => $"{l.Host}:{l.Port}").FirstOrDefault();
}

/// <summary>Requests about the voters. Any broker takes them and forwards them to the controller.</summary>
internal sealed class QuorumAdmin(KafkaClient client)
{
    public async Task<Quorum> DescribeAsync(CancellationToken cancellation)
    {
        var response = await client.SendToAnyAsync(DescribeQuorumRequest.OfMetadata(), cancellation);
        KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
        var journal = response.Topics[0].Partitions[0];
        KafkaException.ThrowIfError(journal.ErrorCode, journal.ErrorMessage);
        return new Quorum(journal, response.Nodes);
    }

    /// <summary>For checks that go on without the voters.</summary>
    /// <returns>No quorum: the cluster is too old to describe it, the user lacks the right, or the controller does not answer.</returns>
    public async Task<(Quorum? Quorum, bool ControllerIsSilent)> TryDescribeAsync(CancellationToken cancellation)
    {
        var connection = await Retry.RunAsync(client.Options, client.AnyAsync, cancellation);
        if (!connection.Versions.Supports(ApiKey.DescribeQuorum)) return default;
        try
        {
            return (await DescribeAsync(cancellation), false);
        }
        catch (KafkaException e)
            when (e.Code is ErrorCode.UnsupportedVersion or ErrorCode.ClusterAuthorizationFailed or ErrorCode.RequestTimedOut)
        {
            return (null, e.Code == ErrorCode.RequestTimedOut);
        }
    }

    /// <summary>Ends when the broker has the journal and the new voters are committed.</summary>
    public async Task AddAsync(BrokerId broker, CancellationToken cancellation)
    {
        var response = await client.SendToAnyAsync(
            new AddRaftVoterRequest(null, (int)client.Options.RequestTimeout.TotalMilliseconds, broker, TopicId.None, []), cancellation);
        KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
    }

    /// <param name="directory">Of the voter; none: any.</param>
    public async Task RemoveAsync(BrokerId broker, TopicId directory, CancellationToken cancellation)
    {
        var response = await client.SendToAnyAsync(new RemoveRaftVoterRequest(null, broker, directory), cancellation);
        KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
    }
}
