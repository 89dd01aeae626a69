using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Hosting;

namespace ActorBroker.Tests.Broker.Groups;

/// <summary>Consumer groups of a broker, over TCP.</summary>
public sealed class GroupsOfABrokerTests : IDisposable
{
    private const int Partitions = 6;
    private static readonly byte[] EveryPartition = [0, 1, 2, 3, 4, 5];
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Each_partition_has_one_owner_while_members_join_and_leave()
    {
        await using var broker = await StartAsync();
        using var a = await GroupMember.ConnectAsync(broker, "g", Partitions);
        using var b = await GroupMember.ConnectAsync(broker, "g", Partitions);
        using var c = await GroupMember.ConnectAsync(broker, "g", Partitions);
        GroupMember[] all = [a, b, c];
        bool IsShared(params GroupMember[] members) =>
            members.All(each => (each.Generation, each.Partitions.Length) == (
                members[0].Generation, Partitions / members.Length));

        // A member that has joined first must not wait for the others, because their rebalance waits for it.
        await Task.WhenAll(all.Select(async each =>
        {
            await each.JoinAsync();
            await each.StayAsync(() => IsShared(all));
        }));
        Assert.Equal(EveryPartition, all.SelectMany(each => each.Partitions).Order());
        var generation = a.Generation;

        await b.LeaveAsync();
        await Task.WhenAll(a.StayAsync(() => IsShared(a, c)), c.StayAsync(() => IsShared(a, c)));
        Assert.Equal(EveryPartition, a.Partitions.Concat(c.Partitions).Order());
        Assert.True(a.Generation > generation);
        Assert.Equal(ErrorCode.UnknownMemberId, await b.CommitAsync(0, 1));
    }

    [Fact]
    public async Task A_group_continues_at_its_offsets_after_a_restart()
    {
        string memberId;
        await using (var broker = await StartAsync())
        {
            using var member = await GroupMember.ConnectAsync(broker, "g", Partitions);
            await member.JoinAsync();
            memberId = member.MemberId;
            Assert.Equal(ErrorCode.None, await member.CommitAsync(3, 42));
        }
        await using (var broker = await StartAsync())
        {
            using var client = await BrokerClient.ConnectAsync(broker);
            var found = await FetchAsync(client);
            Assert.Equal((3, 42), (found.Index, found.CommittedOffset.Value));
            Assert.Equal(ErrorCode.None, (await client.AskAsync(new HeartbeatRequest("g", 1, memberId))).ErrorCode);
        }
    }

    [Fact]
    public async Task The_first_group_creates_the_compacted_offsets_topic()
    {
        await using var broker = await StartAsync();
        using var client = await BrokerClient.ConnectAsync(broker);
        var topics = await client.AskAsync(new MetadataRequest());
        Assert.DoesNotContain(topics.Topics, topic => topic.Name == "__consumer_offsets");
        var found = await client.AskAsync(new FindCoordinatorRequest(CoordinatorType.Group, ["g"]));
        Assert.Equal(ErrorCode.None, found.Coordinators[0].ErrorCode);
        var created = (await client.AskAsync(new MetadataRequest())).Topics.Single(topic => topic.Name == "__consumer_offsets");
        Assert.Equal((true, 50), (created.IsInternal, created.Partitions.Length));
        var ask = new DescribeConfigsRequest([new(ConfigResourceType.Topic, created.Name!, ["cleanup.policy"])]);
        var configs = await client.AskAsync(ask);
        Assert.Equal("compact", configs.Results[0].Configs[0].Value);
    }

    [Fact]
    public async Task The_offsets_topic_does_not_grow_with_the_number_of_commits()
    {
        const int Commits = 3000;
        (string, string)[] configs =
        [
            ("offsets.topic.num.partitions", "1"), ("offsets.topic.segment.bytes", "20000"), ("log.cleaner.backoff.ms", "20"),
        ];
        await using (var broker = await StartAsync(configs))
        {
            using var member = await GroupMember.ConnectAsync(broker, "g", Partitions);
            await member.JoinAsync();
            for (var i = 1; i <= Commits; i++) Assert.Equal(ErrorCode.None, await member.CommitAsync(i % Partitions, i));
            // Without compaction it would have more than 100 bytes for each commit.
            var partition = new DirectoryInfo(Path.Combine(_folder.Path, "__consumer_offsets-0"));
            // Compaction may rename a file between its listing and the question for its length.
            await UntilAsync(() => partition.GetFiles("*.log").Sum(file => file.Exists ? file.Length : 0) < 60_000);
        }
        await using (var broker = await StartAsync(configs))
        {
            using var client = await BrokerClient.ConnectAsync(broker);
            var group = await FetchGroupAsync(client);
            Assert.Equal(
                Enumerable.Range(Commits - Partitions + 1, Partitions).Select(offset => (offset % Partitions, (long)offset)).Order(),
                group.Topics[0].Partitions.Select(partition => (partition.Index, partition.CommittedOffset.Value)).Order());
        }
    }

    private async Task<EmbeddedBroker> StartAsync(params (string Key, string Value)[] configs)
    {
        var broker = await EmbeddedBroker.StartAsync(new()
        {
            DataDirectory = _folder.Path,
            Configs = new Dictionary<string, string?>(configs.Select(config => KeyValuePair.Create(config.Key, (string?)config.Value)))
            {
                ["group.initial.rebalance.delay.ms"] = "50",
            },
        });
        using var client = await BrokerClient.ConnectAsync(broker);
        await client.AskAsync(new CreateTopicsRequest([new() { Name = "t", NumPartitions = Partitions }]));
        return broker;
    }

    private static async Task<OffsetFetchResponse.Partition> FetchAsync(BrokerClient client) =>
        Assert.Single(Assert.Single((await FetchGroupAsync(client)).Topics).Partitions);

    /// <summary>Repeats the request until the coordinator has loaded the group.</summary>
    private static async Task<OffsetFetchResponse.Group> FetchGroupAsync(BrokerClient client)
    {
        using var timeout = new CancellationTokenSource(BrokerCluster.MaxWait);
        while (true)
        {
            var group = (await client.AskAsync(new OffsetFetchRequest([new("g", null)]))).Groups[0];
            if (group.ErrorCode is ErrorCode.None) return group;
            Assert.Equal(ErrorCode.CoordinatorLoadInProgress, group.ErrorCode);
            await Task.Delay(20, timeout.Token);
        }
    }
}
