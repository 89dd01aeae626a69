using System.Security.Cryptography;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Hosting;
using ActorBroker.Tests.Broker.Shares;

namespace ActorBroker.Tests.Broker.DeadLetters;

/// <summary>A share group keeps a discarded record until its dead letter is stored.</summary>
public sealed class ShareDeadLetterTests : AcceptanceTest
{
    private const int LongMs = 60_000;
    private static readonly (string, string) AcceptsDeadLetters = ("errors.deadletterqueue.group.enable", "true");

    public ShareDeadLetterTests() : base(onDisk: true)
    {
        Configs["group.share.auto.offset.reset"] = "earliest";
        Configs["share.coordinator.state.topic.num.partitions"] = "1";
        Configs["group.errors.deadletterqueue.topic.name"] = "dead";
        Configs["group.share.partition.max.record.locks"] = "100";
    }

    [Fact]
    public async Task Records_wait_for_a_missing_topic_without_using_up_the_limit_of_records_in_flight()
    {
        string[] values = [.. Enumerable.Range(0, 350).Select(i => $"{i}")];
        var member = await RejectAsync(values);
        await UntilAsync(() => Task.FromResult(Metric("letters_waiting") == values.Length));
        Assert.Equal(0, await StartAsync());

        await member.LeaveAsync();
        await Client.CreateAsync("dead", 1, AcceptsDeadLetters);
        await UntilAsync(async () => await StartAsync() == values.Length);
        Assert.Equal(values, await Client.ReadValuesAsync("dead", 0));
        Assert.Equal((0, 0), (Metric("letters_waiting"), Metric("lost_total")));
    }

    [Fact]
    public async Task A_waiting_record_survives_a_restart_and_is_not_delivered_again()
    {
        await RejectAsync("job");
        await RestartAsync();
        await Client.CreateAsync("dead", 1, AcceptsDeadLetters);
        var member = await ShareMember.JoinAsync(Client, "b", "t");
        await UntilAsync(async () =>
        {
            Assert.Empty(await member.FetchAsync(100));
            return await StartAsync() == 1;
        });
        Assert.Equal(["job"], await Client.ReadValuesAsync("dead", 0));
    }

    [Fact]
    public async Task A_record_that_is_too_large_is_kept_until_the_topic_accepts_it()
    {
        await Client.CreateAsync("dead", 1, AcceptsDeadLetters, ("max.message.bytes", "800"));
        var large = Convert.ToHexString(RandomNumberGenerator.GetBytes(1000));
        await RejectAsync(large, "small");
        await UntilAsync(async () => (await Client.ReadValuesAsync("dead", 0)).Count == 1 && Metric("letters_waiting") == 1);
        Assert.Equal(0, await StartAsync());

        await Client.AlterAsync("dead", "max.message.bytes", "100000");
        await UntilAsync(async () => await StartAsync() == 2);
        Assert.Equal(["small", large], await Client.ReadValuesAsync("dead", 0));
    }

    [Fact]
    public async Task Waiting_records_that_are_deleted_from_their_topic_are_counted()
    {
        await RejectAsync("1", "2", "3");
        await Client.DeleteRecordsAsync("t", 0, before: 2);
        await UntilAsync(() => Task.FromResult(Metric("lost_total") == 2));
        await Client.CreateAsync("dead", 1, AcceptsDeadLetters);
        await UntilAsync(async () => await StartAsync() == 3);
        Assert.Equal(["3"], await Client.ReadValuesAsync("dead", 0));
    }

    [Fact]
    public async Task An_operator_discards_the_waiting_records_by_removing_the_dead_letter_topic_from_the_group()
    {
        await RejectAsync("1", "2");
        await Client.AskAsync(new IncrementalAlterConfigsRequest(
            [new(ConfigResourceType.Group, "g", [new("errors.deadletterqueue.topic.name", ConfigOperation.Set, "")])]));
        await UntilAsync(async () => await StartAsync() == 2);
        Assert.Equal(2, Metric("lost_total"));
    }

    [Fact]
    public async Task A_reset_takes_effect_although_records_of_the_empty_group_still_wait()
    {
        var first = await RejectAsync("rejected");
        await first.LeaveAsync();
        await Client.ProduceAsync("t", 0, "skipped");
        await Client.ProduceAsync("t", 0, "wanted");
        var reset = await Client.AskAsync(new AlterShareGroupOffsetsRequest("g", [new("t", [new(0, new(2))])]));
        Assert.Equal(ErrorCode.None, reset.Responses[0].Partitions[0].ErrorCode);

        var second = await ShareMember.JoinAsync(Client, "b", "t");
        Assert.Equal("wanted", Assert.Single(await second.FetchAsync(LongMs)).Value);
    }

    private async Task<ShareMember> RejectAsync(params string[] values)
    {
        await Client.CreateAsync("t", 1);
        await Client.ProduceAsync("t", 0, values);
        var member = await ShareMember.JoinAsync(Client, "a", "t");
        for (var rejected = 0; rejected < values.Length;)
        {
            var records = await member.FetchAsync(LongMs);
            Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(records[0].Offset, records[^1].Offset, AcknowledgeType.Reject));
            rejected += records.Count;
        }

        return member;
    }

    private async Task<long> StartAsync() => (await Client.AskAsync(
        new DescribeShareGroupOffsetsRequest([new("g", [new("t", [0])])]))).Groups[0].Topics[0].Partitions[0].StartOffset.Value;

    private long Metric(string suffix) => Measured.Of(Broker)
        .Where(each => each.Name.StartsWith("actorbroker_dead_letter", StringComparison.Ordinal))
        .Where(each => each.Name.EndsWith(suffix, StringComparison.Ordinal)).Sum(each => each.Value);
}
