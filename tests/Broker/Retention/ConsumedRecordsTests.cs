using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Shares;

namespace ActorBroker.Tests.Broker.Retention;

/// <summary>Topics with <c>retention.consumed=true</c>.</summary>
public sealed class ConsumedRecordsTests : AcceptanceTest
{
    private static readonly (string, string) Consumed = ("retention.consumed", "true");

    public ConsumedRecordsTests()
    {
        Configs["log.retention.check.interval.ms"] = "100";
        Configs["share.coordinator.state.topic.num.partitions"] = "3";
    }

    [Fact]
    public async Task A_record_goes_when_all_groups_have_it()
    {
        await CreateAsync("queue", "unused", "checked");
        var sharing = await ShareMember.JoinAsync(Client, "m", "queue");
        Assert.Equal(4, (await sharing.FetchAsync()).Count);
        Assert.Equal(ErrorCode.None, await sharing.AcknowledgeAsync(0, 0, AcknowledgeType.Accept));
        await CommitAsync("a", "queue", 3);
        await CommitAsync("b", "queue", 2);
        await UntilStartsAsync("queue", 1);
        await UntilCheckedAsync("checked", 1);
        Assert.Equal((1, 4), await Client.BoundsAsync("queue", 0));

        Assert.Equal(ErrorCode.None, await sharing.AcknowledgeAsync(1, 3, AcknowledgeType.Accept));
        await UntilStartsAsync("queue", 2);
        await UntilCheckedAsync("checked", 2);
        Assert.Equal((2, 4), await Client.BoundsAsync("queue", 0));
        Assert.Equal((0, 4), await Client.BoundsAsync("unused", 0));
    }

    [Fact]
    public async Task A_deleted_group_needs_no_records()
    {
        await CreateAsync("queue");
        await CommitAsync("b", "queue", 1);
        await CommitAsync("a", "queue", 3);
        await UntilStartsAsync("queue", 1);
        Assert.Equal(ErrorCode.None, (await Client.AskAsync(new DeleteGroupsRequest(["b"]))).Results[0].ErrorCode);
        await UntilStartsAsync("queue", 3);
    }

    /// <summary>A consumer may commit its old position after the topic was deleted and created again.</summary>
    [Fact]
    public async Task A_commit_after_the_log_end_deletes_no_records()
    {
        await CreateAsync("again", "checked");
        await CommitAsync("a", "again", 1000);
        await UntilCheckedAsync("checked", 1);
        Assert.Equal((0, 4), await Client.BoundsAsync("again", 0));
        await CommitAsync("a", "again", 2);
        await UntilStartsAsync("again", 2);
    }

    private async Task CreateAsync(params string[] topics)
    {
        foreach (var topic in topics)
        {
            await Client.CreateAsync(topic, 1, Consumed);
            await Client.ProduceAsync(topic, 0, "0", "1", "2", "3");
        }
    }

    private async Task CommitAsync(string group, string topic, long offset)
    {
        await Client.FindCoordinatorAsync(group);
        Assert.Equal(ErrorCode.None, await Client.CommitAsync(group, topic, 0, offset));
    }

    /// <summary>Commits an offset, and waits for its effect. Then the broker has also seen all earlier commits.</summary>
    private async Task UntilCheckedAsync(string topic, long offset)
    {
        await CommitAsync("checking", topic, offset);
        await UntilStartsAsync(topic, offset);
    }

    private Task UntilStartsAsync(string topic, long offset) =>
        UntilAsync(async () => (await Client.BoundsAsync(topic, 0)).Start == offset);
}
