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

    /// <returns>The voter's HOST:PORT, or null if the response has no listener for it.</returns>
    public string? AddressOf(BrokerId voter) =>
        Nodes.Where(node => node.Id == voter).SelectMany(node => node.Listeners).Select(l => $"{l.Host}:{l.Port}").FirstOrDefault();
}

/// <summary>Sends requests about the voters. Any broker accepts them and forwards them to the controller.</summary>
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

    /// <summary>Describes the quorum for checks that can continue without it.</summary>
    /// <returns>A null quorum if the cluster is too old to describe it, the user lacks the right, or the controller does not
    /// answer.</returns>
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

    /// <summary>Adds a voter. Completes when the broker has the journal and the new voter set is committed.</summary>
    public async Task AddAsync(BrokerId broker, CancellationToken cancellation)
    {
        var response = await client.SendToAnyAsync(
            new AddRaftVoterRequest(null, (int)client.Options.RequestTimeout.TotalMilliseconds, broker, TopicId.None, []), cancellation);
        KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
    }

    /// <param name="directory">The directory id of the voter. <see cref="TopicId.None"/> matches any directory.</param>
    public async Task RemoveAsync(BrokerId broker, TopicId directory, CancellationToken cancellation)
    {
        var response = await client.SendToAnyAsync(new RemoveRaftVoterRequest(null, broker, directory), cancellation);
        KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
    }
}
