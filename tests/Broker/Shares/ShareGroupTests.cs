using System.Security.Cryptography;
using System.Text;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Acceptance;

namespace ActorBroker.Tests.Broker.Shares;

/// <summary>Share groups by the requests of their members.</summary>
public sealed class ShareGroupTests : AcceptanceTest
{
    private const int LongMs = 60_000;

    public ShareGroupTests() : base(onDisk: true)
    {
        Configs["group.share.auto.offset.reset"] = "earliest";
        Configs["share.coordinator.state.topic.num.partitions"] = "3";
        Configs["group.share.retry.backoff.ms"] = "0";
    }

    [Fact]
    public async Task Two_members_get_different_records_of_a_partition()
    {
        var (a, b) = await TwoMembersAsync("1", "2", "3", "4");
        Assert.Equal(["1", "2"], Values(await a.FetchAsync(maxRecords: 2)));
        Assert.Equal(["3", "4"], Values(await b.FetchAsync()));
        Assert.Empty(await a.FetchAsync());
        await Client.ProduceAsync("t", 0, "5");
        Assert.Equal(["5"], Values(await a.FetchAsync(LongMs)));
    }

    [Fact]
    public async Task Idle_members_get_new_records_in_turn()
    {
        const int count = 100;
        await Client.CreateAsync("t", 1);
        ShareMember[] members =
            [await ShareMember.JoinAsync(await ConnectAsync(), "a", "t"), await ShareMember.JoinAsync(await ConnectAsync(), "b", "t")];
        var received = new int[members.Length];
        var fetches = members.Select(member => member.FetchAsync(LongMs)).ToArray();
        for (var i = 0; i < count; i++)
        {
            await Client.ProduceAsync("t", 0, $"{i}");
            var next = Array.IndexOf(fetches, await Task.WhenAny(fetches));
            Assert.Equal(i, Assert.Single(await fetches[next]).Offset);
            Assert.Equal(ErrorCode.None, await members[next].AcknowledgeAsync(i, i, AcknowledgeType.Accept));
            received[next]++;
            fetches[next] = members[next].FetchAsync(LongMs);
        }
        Assert.All(received, own => Assert.InRange(own, count / 4, count * 3 / 4));
    }

    [Fact]
    public async Task Acknowledgements_of_records_that_the_member_does_not_have_are_refused()
    {
        var (a, b) = await TwoMembersAsync("1", "2");
        await a.FetchAsync(maxRecords: 1);
        await b.FetchAsync();
        Assert.Equal(ErrorCode.InvalidRecordState, await a.AcknowledgeAsync(0, 1, AcknowledgeType.Accept));
        Assert.Equal(ErrorCode.InvalidRecordState, await a.AcknowledgeAsync(7, 7, AcknowledgeType.Accept));
        Assert.Equal(ErrorCode.InvalidRequest, await a.AcknowledgeAsync(0, 0, (AcknowledgeType)77));
        Assert.Equal(ErrorCode.None, await a.AcknowledgeAsync(0, 0, AcknowledgeType.Accept));
        Assert.Equal(ErrorCode.InvalidRecordState, await a.AcknowledgeAsync(0, 0, AcknowledgeType.Accept));
    }

    [Fact]
    public async Task A_renewed_lock_is_answered_at_once()
    {
        var (a, _) = await TwoMembersAsync("1");
        await a.FetchAsync();
        Assert.Equal(ErrorCode.None, await a.AcknowledgeAsync(0, 0, AcknowledgeType.Renew));
        Assert.Equal(ErrorCode.None, await a.AcknowledgeAsync(0, 0, AcknowledgeType.Accept)); // After 30 s the lock would have ended.
    }

    [Fact]
    public async Task Unknown_sessions_and_wrong_epochs_are_refused()
    {
        var (a, _) = await TwoMembersAsync("1");
        Assert.Equal(ErrorCode.ShareSessionNotFound, (await a.TryFetchAsync(1)).ErrorCode);
        Assert.Equal(ErrorCode.InvalidRequest,
            (await a.TryFetchAsync(0, 0, 1, new AcknowledgementBatch(new(0), new(0), [AcknowledgeType.Accept]))).ErrorCode);
        Assert.Equal(ErrorCode.None, (await a.TryFetchAsync(0)).ErrorCode);
        Assert.Equal(ErrorCode.InvalidShareSessionEpoch, (await a.TryFetchAsync(7)).ErrorCode);
        Assert.Equal(ErrorCode.None, (await a.TryFetchAsync(1)).ErrorCode);
        Assert.Equal(
            ErrorCode.InvalidRequest, (await Client.AskAsync(new ShareFetchRequest { GroupId = "", MemberId = "m" })).ErrorCode);
        var unknown = await Client.AskAsync(
            new ShareFetchRequest { GroupId = "g", MemberId = "m", MaxRecords = 1, Topics = [new(new(99), [new(0, [])])] });
        Assert.Equal(ErrorCode.UnknownTopicId, unknown.Responses[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public async Task The_record_of_a_silent_member_goes_to_another_one_when_its_lock_ends()
    {
        Configs["group.share.record.lock.duration.ms"] = "500";
        await RestartAsync();
        var (a, b) = await TwoMembersAsync("1");
        await a.FetchAsync();
        Assert.Equal([new(0, "1", 2)], await b.FetchAsync(LongMs));
        Assert.Equal(ErrorCode.InvalidRecordState, await a.AcknowledgeAsync(0, 0, AcknowledgeType.Accept));
    }

    [Fact]
    public async Task Later_records_overtake_one_that_waits_for_its_back_off()
    {
        Configs["group.share.retry.backoff.ms"] = "5000";
        await RestartAsync();
        var (a, b) = await TwoMembersAsync("1");
        await a.FetchAsync();
        await a.AcknowledgeAsync(0, 0, AcknowledgeType.Release);
        await Client.ProduceAsync("t", 0, "2");
        Assert.Equal([new(1, "2", 1)], await b.FetchAsync(LongMs));
        Assert.Equal([new(0, "1", 2)], await b.FetchAsync(LongMs));
    }

    [Fact]
    public async Task Without_its_dead_letter_topic_a_group_keeps_the_rejected_record_and_goes_on()
    {
        Configs["group.errors.deadletterqueue.topic.name"] = "missing";
        await RestartAsync();
        var (a, _) = await TwoMembersAsync("1", "2");
        await a.FetchAsync();
        Assert.Equal(ErrorCode.None, await a.AcknowledgeAsync(0, 0, AcknowledgeType.Reject));
        await Client.ProduceAsync("t", 0, "3");
        Assert.Contains("3", Values(await a.FetchAsync(LongMs)));
        Assert.Equal(0, await StartAsync());
    }

    [Fact]
    public async Task A_connection_that_closes_returns_its_records()
    {
        await Client.CreateAsync("t", 1);
        await Client.ProduceAsync("t", 0, "1");
        using (var lost = await TestKafkaClient.ConnectAsync(Broker))
            Assert.Single(await (await ShareMember.JoinAsync(lost, "a", "t")).FetchAsync());
        Assert.Equal([new(0, "1", 2)], await (await ShareMember.JoinAsync(Client, "b", "t")).FetchAsync(LongMs));
    }

    [Fact]
    public async Task A_consumer_that_closes_without_an_answer_has_had_a_delivery()
    {
        await Client.CreateAsync("t", 1);
        await Client.ProduceAsync("t", 0, "1");
        for (var delivery = 1; delivery <= 5; delivery++)
        {
            var member = await ShareMember.JoinAsync(Client, $"m{delivery}", "t");
            Assert.Equal([new(0, "1", delivery)], await member.FetchAsync(LongMs));
            await member.LeaveAsync();
        }
        await UntilAsync(async () => await StartAsync() == 1);
    }

    [Fact]
    public async Task Deliveries_survive_a_restart()
    {
        var (a, _) = await TwoMembersAsync("1", "2", "3");
        await a.FetchAsync();
        await a.AcknowledgeAsync(0, 0, AcknowledgeType.Release);
        await a.AcknowledgeAsync(1, 1, AcknowledgeType.Accept);
        // A delivery that is still open is not stored (KIP-932), so it would count only if the stop released it in time.
        await a.AcknowledgeAsync(2, 2, AcknowledgeType.Release);
        await RestartAsync();
        Assert.Equal([new(0, "1", 2), new(2, "3", 2)], await (await ShareMember.JoinAsync(Client, "c", "t")).FetchAsync(LongMs));
    }

    [Fact]
    public async Task Administrators_see_and_change_where_a_group_is()
    {
        var (a, b) = await TwoMembersAsync("1", "2", "3");
        await a.FetchAsync();
        await a.AcknowledgeAsync(0, 1, AcknowledgeType.Accept);
        Assert.Equal(2, await StartAsync());
        Assert.Equal(ErrorCode.NonEmptyGroup,
            (await Client.AskAsync(new AlterShareGroupOffsetsRequest("g", [new("t", [new(0, Offset.Zero)])]))).ErrorCode);
        await a.LeaveAsync();
        Assert.Equal(ErrorCode.None, (await b.TryFetchAsync(0)).ErrorCode);
        await b.LeaveAsync();
        var altered = await Client.AskAsync(new AlterShareGroupOffsetsRequest("g", [new("t", [new(0, new(1)), new(9, Offset.Zero)])]));
        Assert.Equal([ErrorCode.None, ErrorCode.UnknownTopicOrPartition], altered.Responses[0].Partitions.Select(p => p.ErrorCode));
        Assert.Equal(1, await StartAsync());
        var c = await ShareMember.JoinAsync(Client, "c", "t");
        Assert.Equal(["2", "3"], Values(await c.FetchAsync(LongMs)));
        await c.LeaveAsync();
        Assert.Equal(ErrorCode.None, (await Client.AskAsync(new DeleteShareGroupOffsetsRequest("g", [new("t")]))).ErrorCode);
        Assert.Equal(-1, await StartAsync());
        // While the group is still storing an earlier change, it responds with a retriable error.
        var deleted = ErrorCode.CoordinatorLoadInProgress;
        await UntilAsync(async () =>
        {
            deleted = (await Client.AskAsync(new DeleteGroupsRequest(["g"]))).Results[0].ErrorCode;
            return deleted != ErrorCode.CoordinatorLoadInProgress;
        });
        Assert.Equal(ErrorCode.None, deleted);
        Assert.Equal(
            ErrorCode.GroupIdNotFound, (await Client.AskAsync(new DescribeShareGroupOffsetsRequest([new("g", null)]))).Groups[0].ErrorCode);
    }

    [Fact]
    public async Task Setting_the_start_creates_a_share_group_that_survives_a_restart()
    {
        await Client.CreateAsync("t", 1);
        foreach (var value in (string[])["1", "2", "3"]) await Client.ProduceAsync("t", 0, value);
        await UntilAsync(async () =>
        {
            await Client.FindCoordinatorAsync("g");
            var altered = await Client.AskAsync(new AlterShareGroupOffsetsRequest("g", [new("t", [new(0, new(1))])]));
            Assert.NotEqual(ErrorCode.GroupIdNotFound, altered.ErrorCode);
            return altered.ErrorCode is ErrorCode.None;
        });
        await RestartAsync();
        await UntilAsync(async () => (await Client.AskAsync(new ShareGroupDescribeRequest(["g"]))).Groups[0].ErrorCode is ErrorCode.None);
        Assert.Equal(["2", "3"], Values(await (await ShareMember.JoinAsync(Client, "a", "t")).FetchAsync(LongMs)));
    }

    [Fact]
    public async Task A_group_whose_start_is_after_the_end_of_the_log_gets_the_next_record()
    {
        var (a, b) = await TwoMembersAsync("1");
        Assert.Equal(ErrorCode.None, (await a.TryFetchAsync(0)).ErrorCode);
        Assert.Equal(ErrorCode.None, (await b.TryFetchAsync(0)).ErrorCode);
        await a.LeaveAsync();
        await b.LeaveAsync();
        Assert.Equal(
            ErrorCode.None, (await Client.AskAsync(new AlterShareGroupOffsetsRequest("g", [new("t", [new(0, new(99))])]))).ErrorCode);
        var c = await ShareMember.JoinAsync(Client, "c", "t");
        // The group goes back to the log's end when a fetch waits there, and a short one may be over before the group has started.
        await UntilAsync(async () =>
        {
            Assert.Empty(await c.FetchAsync(100));
            return await StartAsync() == 1;
        });
        await Client.ProduceAsync("t", 0, "2");
        Assert.Equal(["2"], Values(await c.FetchAsync(LongMs)));
    }

    [Fact]
    public async Task A_record_that_is_too_large_for_the_dead_letter_topic_does_not_keep_out_others()
    {
        Configs["group.errors.deadletterqueue.topic.name"] = "dead";
        await RestartAsync();
        await Client.CreateAsync("dead", 1, ("errors.deadletterqueue.group.enable", "true"), ("max.message.bytes", "500"));
        var compressible = new string('4', 1000);
        var (a, _) = await TwoMembersAsync("1", Convert.ToHexString(RandomNumberGenerator.GetBytes(1000)), "3", compressible);
        Assert.Equal(4, (await a.FetchAsync()).Count);
        Assert.Equal(ErrorCode.None, await a.AcknowledgeAsync(0, 3, AcknowledgeType.Reject));
        var reader = await ShareMember.JoinAsync(Client, "r", "dead", "readers");
        var deadLetters = new List<string>();
        while (deadLetters.Count < 3) deadLetters.AddRange(Values(await reader.FetchAsync(LongMs)));
        Assert.Equal(["1", "3", compressible], deadLetters);
    }

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Lz4)]
    internal async Task Expired_records_are_dead_letters_and_other_groups_see_them(CompressionCodec codec)
    {
        Configs["group.errors.deadletterqueue.topic.name"] = "dead";
        await RestartAsync();
        await Client.CreateAsync("dead", 1, ("errors.deadletterqueue.group.enable", "true"));
        var (a, _) = await TwoMembersAsync();
        using var batch = new RecordBatchBuilder(new() { Codec = codec });
        foreach (var time in new[] { "60000", "3600000", $"{long.MaxValue}", "0" })
            batch.Append(TestBatch.TimestampMs - 120_000, OptionalBytes.Null, Encoding.UTF8.GetBytes(time),
                [new("ab-expires-after", Encoding.UTF8.GetBytes(time))]);
        await Client.ProduceAsync("t", 0, batch.Build());
        Assert.Equal(["3600000", $"{long.MaxValue}"], Values(await a.FetchAsync()));
        Assert.Equal(ErrorCode.None, await a.AcknowledgeAsync(1, 2, AcknowledgeType.Accept));
        var reader = await ShareMember.JoinAsync(Client, "r", "dead", "readers");
        var deadLetters = new List<string>();
        while (deadLetters.Count < 2) deadLetters.AddRange(Values(await reader.FetchAsync(LongMs)));
        Assert.Equal(["60000", "0"], deadLetters);
        // The time of the write, so that retention does not delete letters of old records at once.
        Assert.All(
            await Client.ReadAsync("dead", 0), deadLetter => Assert.InRange(deadLetter.TimestampMs, TestBatch.TimestampMs, long.MaxValue));
        await UntilAsync(async () => await StartAsync() == 4);
        Assert.Equal(4, (await Client.ReadAsync("t", 0)).Count);
    }

    [Fact]
    public async Task A_batch_that_can_not_be_decompressed_does_not_keep_out_other_dead_letters()
    {
        Configs["group.errors.deadletterqueue.topic.name"] = "dead";
        await RestartAsync();
        await Client.CreateAsync("dead", 1, ("errors.deadletterqueue.group.enable", "true"));
        await TwoMembersAsync("1");
        var zstd = TestBatch.Of(new RecordBatchOptions { Codec = CompressionCodec.Zstd }, "2");
        await Client.ProduceAsync("t", 0, zstd);
        await Client.ProduceAsync("t", 0, "3");
        await StopAsync();
        // An earlier version has stored such batches unread.
        var path = Path.Combine(Folder, "t-0", "00000000000000000000.log");
        var start = TestBatch.Of("1").Length;
        var file = await File.ReadAllBytesAsync(path);
        var garbage = file[start..(start + zstd.Length)];
        garbage.AsSpan(RecordBatchHeader.SizeBytes).Fill(7);
        TestBatch.With(garbage, header => header).CopyTo(file, start);
        File.Delete(Path.ChangeExtension(path, ".frames"));
        await File.WriteAllBytesAsync(path, file);
        await InitializeAsync();
        var a = await ShareMember.JoinAsync(Client, "a", "t");

        await a.TryFetchAsync(epoch: 0, LongMs);
        await a.TryFetchAsync(epoch: 1, acknowledged: new AcknowledgementBatch(new(0), new(2), [AcknowledgeType.Reject]));
        await UntilAsync(async () => await StartAsync() == 3);
        Assert.Equal(2, (await Client.ReadAsync("dead", 0)).Count);
    }

    private async Task<long> StartAsync() => (await Client.AskAsync(
        new DescribeShareGroupOffsetsRequest([new("g", [new("t", [0])])]))).Groups[0].Topics[0].Partitions[0].StartOffset.Value;

    private async Task<(ShareMember A, ShareMember B)> TwoMembersAsync(params string[] values)
    {
        await Client.CreateAsync("t", 1);
        foreach (var value in values) await Client.ProduceAsync("t", 0, value);
        return (await ShareMember.JoinAsync(Client, "a", "t"), await ShareMember.JoinAsync(Client, "b", "t"));
    }

    private static IEnumerable<string> Values(List<ShareMember.Received> received) => received.Select(each => each.Value);
}
