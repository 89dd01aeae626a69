using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>A fetch that waits for records ends when its topic is deleted or the broker stops.</summary>
public sealed class WaitingRequests : AcceptanceTest
{
    private const int TenMinutesMs = 600_000;

    [Fact]
    public async Task A_waiting_fetch_is_answered_when_its_topic_is_deleted()
    {
        await Client.CreateAsync("t", 1);
        var waiting = await WaitAsync("t");
        await Client.DeleteTopicAsync("t");
        // The replica stops before the metadata change, so the client gets an error and refreshes its metadata. A fetch that arrives after
        // the deletion finds no topic.
        Assert.True((await waiting()).Head.ErrorCode is ErrorCode.NotLeaderOrFollower or ErrorCode.UnknownTopicOrPartition);
    }

    [Fact]
    public async Task A_stopping_broker_does_not_wait_for_long_polls()
    {
        await Client.CreateAsync("t", 1);
        var waiting = await WaitAsync("t");
        // The client stays connected: otherwise its fetch would end before the broker stops.
        await Broker.DisposeAsync().AsTask().WaitAsync(Hosting.BrokerCluster.MaxWait);
        await Assert.ThrowsAnyAsync<Exception>(waiting);
    }

    /// <summary>A new topic with an old name does not have the committed offsets of the old topic.</summary>
    [Fact]
    public async Task Committed_offsets_are_deleted_with_their_topic()
    {
        await Client.CreateAsync("t", 1);
        await Client.CreateAsync("kept", 1);
        await Client.FindCoordinatorAsync("g");
        await Client.CommitAsync("g", "t", 0, 5);
        await Client.CommitAsync("g", "kept", 0, 6);
        await Client.DeleteTopicAsync("t");
        await Client.CreateAsync("t", 1);
        await UntilAsync(async () => (await Client.CommittedAsync("g", "t", 0)).CommittedOffset.IsNone);
        Assert.Equal(new Offset(6), (await Client.CommittedAsync("g", "kept", 0)).CommittedOffset);
    }

    /// <summary>Sends a fetch that waits for records.</summary>
    /// <returns>Receives the response.</returns>
    private async Task<Func<Task<FetchResponse.Partition>>> WaitAsync(string topic)
    {
        var client = await ConnectAsync();
        var request = TestKafkaClient.ToFetch(topic, new() { PartitionMaxBytes = 1000 }) with { MaxWaitMs = TenMinutesMs };
        var response = client.AskAsync(request, version: 12);
        return async () => (await response).Responses[0].Partitions[0];
    }
}
