using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;

namespace ActorBroker.Tests.Broker.Hosting;

public sealed class VoterApisTests
{
    /// <summary><c>kafka-metadata-quorum.sh describe --status</c> fails with a leader that is no voter.</summary>
    [Fact]
    public async Task After_the_removal_of_the_controller_the_first_description_has_a_leader_among_the_voters()
    {
        await using var cluster = await BrokerCluster.StartAsync(3);
        using var client = await TestKafkaClient.ConnectAsync(cluster[1]);
        await UntilAsync(async () => await DescribeAsync() is { } all && all.CurrentVoters.Count(v => v.LastCaughtUpTimestamp >= 0) == 3);
        var removed = (await DescribeAsync())!.LeaderId;
        Assert.Equal(ErrorCode.None, (await client.AskAsync(new RemoveRaftVoterRequest(null, removed, TopicId.None))).ErrorCode);

        DescribeQuorumResponse.Partition? quorum = null;
        await UntilAsync(async () => (quorum = await DescribeAsync()) is not null); // A busy machine may need longer for the election.
        Assert.Contains(quorum!.LeaderId, quorum.CurrentVoters.Select(voter => voter.Id));

        async Task<DescribeQuorumResponse.Partition?> DescribeAsync() =>
            (await client.AskAsync(DescribeQuorumRequest.OfMetadata())).Topics.SelectMany(topic => topic.Partitions).SingleOrDefault();
    }
}
