using System.Text;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Server.Commands;
using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

/// <summary>The commands of groups without members.</summary>
public sealed class GroupCommandsTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [Fact]
    public async Task A_misspelt_group_is_reported()
    {
        await broker.RunAsync("topics create --topic typo --partitions 2");
        const string Warning = "Group 'typpo' does not exist yet";
        var altered = await broker.RunAsync("groups alter typpo --config consumer.session.timeout.ms=50000");
        Assert.Contains(Warning, altered.Error, StringComparison.Ordinal);
        var reset = await broker.RunAsync("groups reset-offsets typpo --topic typo --to-earliest --execute");
        Assert.Contains(Warning, reset.Error, StringComparison.Ordinal);

        Assert.Contains("deleted", (await broker.RunAsync("groups delete-offsets typpo --topic typo:0")).Out, StringComparison.Ordinal);
        Assert.Contains("no offset", (await broker.RunAsync("groups delete-offsets typpo --topic typo:0")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_group_that_was_deleted_after_it_was_listed_is_left_out()
    {
        await broker.RunAsync("topics create left --partitions 1");
        await CommitAsync("left", new("left", 0), 0);
        await using var client = broker.Connect();
        var groups = await GroupsDescribe.DescribeAsync(client, ["deleted", "left"], areListed: true, CancellationToken.None);
        Assert.Equal("left", Assert.Single(groups).Group.GroupId);
        Assert.Contains("left", (await broker.RunAsync("groups describe --all-groups")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_group_continues_at_its_offsets_which_can_be_described_reset_and_deleted()
    {
        await broker.RunAsync("topics create --topic work --partitions 1");
        await broker.RunAsync("produce --topic work", "a\nb\nc\nd\n");
        Assert.Equal(
            "a\nb\n", (await broker.RunAsync("consume --topic work --group crew --from-beginning --max-messages 2")).Out);
        Assert.Contains("crew", (await broker.RunAsync("groups --list")).Lines);

        var described = await broker.RunAsync("groups describe --group crew");
        Assert.Equal(
            ["GROUP", "TOPIC", "PARTITION", "CURRENT-OFFSET", "LOG-END-OFFSET", "LAG", "CONSUMER-ID", "HOST", "CLIENT-ID",
                "LAG-SECONDS"],
            described.Lines[0].Split(' ', StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal(
            ["crew", "work", "0", "2", "4", "2", "-", "-", "-"],
            described.Lines[1].Split(' ', StringSplitOptions.RemoveEmptyEntries)[..^1]);
        Assert.Contains("no active members", described.Error, StringComparison.Ordinal);

        Assert.Equal(
            "c\nd\n", (await broker.RunAsync("consume --topic work --consumer-property group.id=crew --max-messages 2")).Out);

        await broker.RunAsync("groups reset-offsets --group crew --topic work --to-earliest --dry-run");
        Assert.Equal(4, await CommittedAsync("crew"));
        foreach (var (target, expected) in new[]
        {
            ("--to-earliest", 0L), ("--to-offset 3", 3), ("--shift-by -1", 2), ("--to-latest", 4), ("--to-offset 99", 4),
            ("--to-current", 4),
            ("--to-datetime 2001-01-01T00:00:00", 0), ("--to-datetime 2999-01-01T00:00:00Z", 4), ("--by-duration PT1H", 0),
            ("--to-datetime 1969-01-01T00:00:00", 0), ("--by-duration P3000Y", 0),
        })
        {
            await broker.RunAsync($"groups reset-offsets --group crew --topic work:0 {target} --execute");
            Assert.Equal((target, expected), (target, await CommittedAsync("crew")));
        }
        var late = await broker.RunAsync("groups reset-offsets --group crew --topic work --to-datetime 2999-01-01");
        Assert.Contains("no records at or after this timestamp", late.Error, StringComparison.Ordinal);
        var beyond = await broker.RunAsync("groups reset-offsets --group crew --topic work --to-offset 99");
        Assert.Contains("Using offset 4", beyond.Error, StringComparison.Ordinal);

        await broker.RunAsync("groups delete --group crew");
        Assert.DoesNotContain("crew", (await broker.RunAsync("groups list")).Lines);
        Assert.Contains("crew", await broker.FailAsync("groups describe --group crew"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_lag_in_seconds_is_the_age_of_the_first_record_that_is_not_consumed()
    {
        await broker.RunAsync("topics create old --partitions 2");
        await ProduceAsync("old", 0, CompressionCodec.Gzip, 4000, 3000, 2000); // One batch.
        await ProduceAsync("old", 0, CompressionCodec.None, 1000);
        await ProduceAsync("old", 1, CompressionCodec.None, 5000);
        await CommitAsync("behind", new("old", 0), 1);
        await CommitAsync("behind", new("old", 1), 1);
        await AssertLagAsync(3, 3000);

        await broker.DeleteRecordsAsync(new("old", 0), before: 3);
        await AssertLagAsync(3, 1000);

        await broker.RunAsync("groups reset-offsets behind --all-topics --to-latest --execute");
        await AssertLagAsync(0, 0);

        async Task AssertLagAsync(long records, double seconds)
        {
            var partitions = (await broker.RunAsync("groups describe behind --json")).Json;
            var group = (await broker.RunAsync("groups describe behind --state --json")).Json[0];
            foreach (var lag in new[] { partitions[0], group })
            {
                Assert.Equal(records, lag.GetProperty("lag").GetInt64());
                Assert.InRange(lag.GetProperty("lagSeconds").GetDouble(), seconds, seconds == 0 ? 0 : seconds + 200);
            }
            Assert.Equal(0, partitions[1].GetProperty("lagSeconds").GetDouble());
        }
    }

    [Fact]
    public async Task Exported_offsets_can_be_restored_from_the_file()
    {
        await broker.RunAsync("topics create saved --partitions 2");
        await broker.RunAsync("produce saved", "a\nb\nc\nd\n");
        await CommitAsync("saved-1", new("saved", 0), 1);
        await CommitAsync("saved,2", new("saved", 1), 2);
        var one = await broker.RunAsync("groups reset-offsets saved-1 --all-topics --to-current --export");
        Assert.Equal("saved,0,1\n", one.Out);
        var both = await broker.RunAsync("groups reset-offsets saved-1 saved,2 --all-topics --to-current --export");
        Assert.Equal("saved-1,saved,0,1\n\"saved,2\",saved,1,2\n", both.Out);

        var file = Path.GetTempFileName();
        // Kafka's tool also quotes long names.
        await File.WriteAllTextAsync(file, both.Out.Replace(",saved,", ",\"saved\",", StringComparison.Ordinal));
        foreach (var groups in new[] { "saved-1 saved,2", "--all-groups" })
        {
            await broker.RunAsync("groups reset-offsets saved-1 saved,2 --topic saved --to-earliest --execute");
            Assert.Equal(0, await CommittedAsync("saved-1"));
            await broker.RunAsync($"groups reset-offsets {groups} --from-file {file} --execute");
            Assert.Equal(1, await CommittedAsync("saved-1"));
            Assert.Equal(2, await CommittedAsync("saved,2", partition: 1));
        }
        File.Delete(file);
    }

    [Theory]
    [InlineData("--topic strict --to-offset 1 --dry-run --execute", "are mutually exclusive")]
    [InlineData("--topic strict:7 --to-offset 1 --execute", "'strict' has no partition 7")]
    [InlineData("--topic strict --to-datetime soon --execute", "invalid time 'soon'")]
    [InlineData("--topic strict --by-duration 5m --execute", "invalid duration '5m'")]
    [InlineData("--topic strict --shift-by 1 --execute", "group 'strict' has no committed offset for strict-1")]
    [InlineData("--topic strict --all-topics --to-earliest --execute", "Specify --topic, --all-topics or --from-file")]
    [InlineData("--all-groups --topic strict --to-earliest --execute", "Specify one or more groups, or --all-groups")]
    [InlineData("--from-file FILE:strict,0,1;strict,0 --execute", "line 2 does not match [GROUP,]TOPIC,PARTITION,OFFSET: strict,0")]
    [InlineData("--from-file FILE:strict,0,1;strict,7,1 --execute", "'strict' has no partition 7")]
    [InlineData("--from-file FILE:other,strict,0,1 --execute", "the file contains no offsets for group 'strict'")]
    [InlineData("other --from-file FILE:strict,0,1 --execute", "line 1 must specify a group")]
    public async Task A_wrong_reset_changes_nothing(string flags, string error)
    {
        if ((await TestIo.RunAsync("", "topics", "describe", "strict", "--bootstrap-server", broker.Servers)).Exit != ExitCode.Ok)
            await broker.RunAsync("topics create strict --partitions 2");
        await CommitAsync("strict", new("strict", 0), 0);
        var file = Path.GetTempFileName();
        if (flags.Split("FILE:") is [var before, var rest])
        {
            var lines = rest.Split(' ', 2);
            await File.WriteAllLinesAsync(file, lines[0].Split(';'));
            flags = $"{before}{file} {lines[1]}";
        }
        var (exit, io) = await TestIo.RunAsync(
            "", ["groups", "reset-offsets", "strict", .. TestIo.Split(flags), "--bootstrap-server", broker.Servers]);
        File.Delete(file);
        Assert.Equal(ExitCode.Usage, exit);
        Assert.Contains(error, io.Error, StringComparison.Ordinal);
        Assert.Equal(0, await CommittedAsync("strict"));
    }

    [Fact]
    public async Task The_offsets_of_single_partitions_are_deleted()
    {
        await broker.RunAsync("topics create three --partitions 3");
        for (var i = 0; i < 3; i++) await CommitAsync("three", new("three", i), 0);
        var deleted = await broker.RunAsync("groups delete-offsets three --topic three:0,2");
        Assert.Equal(["TOPIC PARTITION STATUS", "three 0         deleted", "three 2         deleted"], deleted.Lines);
        var left = (await broker.RunAsync("groups describe three --json")).Json.EnumerateArray();
        Assert.Equal(1, Assert.Single(left).GetProperty("partition").GetInt32());
        Assert.Contains(
            "GROUP_ID_NOT_FOUND (69)", await broker.FailAsync("groups delete-offsets nobody --topic three"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_type_epochs_subscriptions_and_history_of_a_group_are_shown()
    {
        await broker.RunAsync("topics create new-1 --partitions 2");
        await using var client = broker.Connect();
        var coordinator = new GroupCoordinator(client, "upgraded");
        var joined = await BeatAsync(new()
        {
            GroupId = "upgraded",
            MemberId = "m1",
            MemberEpoch = 0,
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicNames = ["new-1"],
            SubscribedTopicRegex = "new-.*",
            TopicPartitions = [],
        });
        Assert.Equal(1, joined.MemberEpoch);
        await CommitAsync("plain", new("new-1", 0), 0);

        Assert.Equal(["upgraded", "consumer"], Cells((await broker.RunAsync("groups list --type consumer")).Lines[1]));
        Assert.Equal(["upgraded", "consumer", "Stable"],
            Cells((await broker.RunAsync("groups list --type consumer --state stable,empty")).Lines[1]));
        var empty = await broker.RunAsync("groups list --state empty");
        Assert.Contains("plain", empty.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("upgraded", empty.Out, StringComparison.Ordinal);

        var members = await broker.RunAsync("groups describe upgraded --members --verbose");
        Assert.Equal(
            ["GROUP", "CONSUMER-ID", "HOST", "CLIENT-ID", "#PARTITIONS", "CURRENT-EPOCH", "CURRENT-ASSIGNMENT", "TARGET-EPOCH",
                "TARGET-ASSIGNMENT",
                "UPGRADED", "SUBSCRIPTION"],
            Cells(members.Lines[0]));
        Assert.Equal(
            ["upgraded", "m1", "/127.0.0.1", "actorbroker", "2", "1", "new-1(0,1)", "1", "new-1(0,1)", "true", "new-1,/new-.*/"],
            Cells(members.Lines[1]));
        var state = Cells((await broker.RunAsync("groups describe upgraded --state --verbose")).Lines[1]);
        Assert.Equal(["uniform", "Stable", "1", "0", "0.0", "consumer", "1", "1", "-"], state[2..]);

        await BeatAsync(new() { GroupId = "upgraded", MemberId = "m1", MemberEpoch = -1 });
        var history = await broker.RunAsync("groups history upgraded");
        Assert.Equal(["TIME", "GENERATION", "#MEMBERS", "REASONS"], Cells(history.Lines[0]));
        Assert.Equal(["1", "1", "actorbroker-m1", "joined"], Cells(history.Lines[1])[1..]);
        Assert.Equal(["2", "0", "actorbroker-m1", "left"], Cells(history.Lines[2])[1..]);
        Assert.Equal(
            "actorbroker-m1 left", (await broker.RunAsync("groups history upgraded --json")).Json[1].GetProperty("reasons")[0].GetString());
        Assert.Contains("The group does not exist", await broker.FailAsync("groups history nobody"), StringComparison.Ordinal);

        Task<GroupHeartbeatResponse> BeatAsync(ConsumerGroupHeartbeatRequest request) =>
            coordinator.SendAsync(request, response => response.ErrorCode, CancellationToken.None);

        static string[] Cells(string line) => line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>One batch with a record of each age.</summary>
    private async Task ProduceAsync(string topic, int partition, CompressionCodec codec, params int[] agesInSeconds)
    {
        await using var client = broker.Connect();
        await using var producer = new RecordProducer(client, new() { Codec = codec });
        var now = DateTimeOffset.UtcNow;
        foreach (var age in agesInSeconds)
            await producer.SendAsync(
                new(topic, null, Encoding.UTF8.GetBytes("x"), partition, TimestampMs: now.AddSeconds(-age).ToUnixTimeMilliseconds()),
                CancellationToken.None);
        await producer.FlushAsync(CancellationToken.None);
    }

    private async Task CommitAsync(string group, TopicPartition partition, long offset)
    {
        await using var client = broker.Connect();
        await GroupOffsets.CommitAsync(
            new GroupCoordinator(client, group), Committer.NoMember, new Dictionary<TopicPartition, Offset> { [partition] = new(offset) },
            CancellationToken.None);
    }

    private async Task<long> CommittedAsync(string group, int partition = 0) =>
        (await broker.RunAsync($"groups describe --group {group} --json")).Json.EnumerateArray()
            .Single(p => p.GetProperty("partition").GetInt32() == partition).GetProperty("currentOffset").GetInt64();
}
