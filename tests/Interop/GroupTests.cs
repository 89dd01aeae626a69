using ActorBroker.Tests.Interop.Chaos;
using ActorBroker.Tests.Interop.Clients;
using ActorBroker.Tests.Interop.Processes;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace ActorBroker.Tests.Interop;

/// <summary>Consumer groups of external clients: rebalances, and committed offsets after a restart of the broker.</summary>
public sealed class GroupTests(SharedBroker broker) : IClassFixture<SharedBroker>
{
    private const string Topic = "work";
    private const string Group = "workers";
    private const int Partitions = 6;

    [SkippableTheory]
    [InlineData("confluent-kafka", null)]
    [InlineData("confluent-kafka", "cooperative-sticky")]
    [InlineData("kafka-python", null)]
    [InlineData("kafkajs", null)]
    [InlineData("platformatic", null)]
    [InlineData("platformatic", "consumer")]
    [InlineData(DotNetMember.Client, "range")]
    [InlineData(DotNetMember.Client, "cooperative-sticky")]
    [InlineData(DotNetMember.Client, "consumer")]
    public async Task The_partitions_are_reassigned_when_members_join_and_leave(string client, string? assignor)
    {
        var program = (ClientProgram)ExternalClient.Confluent.OrSkip();
        var topic = $"{client}-{assignor}";
        await program.CreateTopicAsync(broker.Bootstrap, topic, Partitions);
        await CommitStartAsync(topic, topic);

        await using var first = GroupMember.Join(client, assignor, broker.Bootstrap, topic, topic);
        await SharedByAsync(first);
        await using var second = GroupMember.Join(client, assignor, broker.Bootstrap, topic, topic);
        await SharedByAsync(first, second);
        await using var third = GroupMember.Join(client, assignor, broker.Bootstrap, topic, topic);
        await SharedByAsync(first, second, third);

        await program.ProduceAsync(broker.Bootstrap, topic, ToEachPartition("before"));
        await CommittedAsync(Partitions);
        var readBefore = new[] { first, second, third }.ToDictionary(member => member, member => member.RecordCount);

        await second.LeaveAsync();
        await SharedByAsync(first, third);
        await program.ProduceAsync(broker.Bootstrap, topic, ToEachPartition("after"));
        await CommittedAsync(2 * Partitions);
        await first.LeaveAsync();
        await third.LeaveAsync();

        string[] expected =
            [.. ToEachPartition("before").Concat(ToEachPartition("after")).Select(record => record.Value!).Order()];
        Assert.Equal(expected, Values(first, second, third).Distinct().Order());
        // The next owners continue at the committed offsets.
        Assert.Equal(
            ToEachPartition("after").Select(record => record.Value),
            readBefore.SelectMany(each => each.Key.Records.Skip(each.Value)).Select(record => record.Value).Distinct().Order());

        // After a rebalance, the next owner of a partition would read an uncommitted record again.
        async Task CommittedAsync(int records)
        {
            using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = broker.Bootstrap }).Build();
            ConsumerGroupTopicPartitions[] all =
                [new(topic, [.. Enumerable.Range(0, Partitions).Select(n => new TopicPartition(topic, n))])];
            await UntilAsync(async () => Values(first, second, third).Distinct().Count() == records
                && (await admin.ListConsumerGroupOffsetsAsync(all))[0].Partitions.Sum(each => each.Offset.Value) == records);
        }
    }

    [SkippableFact]
    public async Task A_group_changes_its_protocol_in_both_directions_while_its_members_read()
    {
        var program = (ClientProgram)ExternalClient.Confluent.OrSkip();
        await program.CreateTopicAsync(broker.Bootstrap, Topic, Partitions);
        await CommitStartAsync(Topic, Group);
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = broker.Bootstrap }).Build();
        await using var producer = HistoryClient.Produce(broker.Bootstrap, Topic, Partitions, "p");
        var members = new List<GroupMember>();
        try
        {
            const string classic = "cooperative-sticky";
            foreach (var (type, assignor) in new[] { ("classic", classic), ("consumer", "consumer"), ("classic", classic) })
            {
                var old = members.TakeLast(2).ToArray();
                foreach (var client in new[] { DotNetMember.Client, assignor == "consumer" ? "platformatic" : "confluent-kafka" })
                    members.Add(GroupMember.Join(client, assignor, broker.Bootstrap, Topic, Group));
                await SharedByAsync([.. old, .. members.TakeLast(2)]);
                foreach (var member in old) await member.LeaveAsync();
                await SharedByAsync([.. members.TakeLast(2)]);
                await UntilAsync(async () => await TypeAsync(admin) == type);
            }
            await producer.EndAsync();
            var sent = producer.Events.Where(each => each.Event == "acked").Select(each => each.Value!).ToHashSet();
            await UntilAsync(() => !sent.Except<string?>(Values([.. members])).Any(), () => $"Records are missing: {broker.Log}");
            GroupReading.AssertOneReaderBetweenRebalances(members);
            Assert.InRange(GroupReading.LongestPause(members), TimeSpan.Zero, TimeSpan.FromSeconds(40)); // A session timeout is 45 s.
        }
        finally
        {
            foreach (var member in members) await member.DisposeAsync();
        }
    }

    [SkippableFact]
    public async Task A_subscription_by_a_regular_expression_gets_a_topic_that_is_created_later()
    {
        var program = (ClientProgram)ExternalClient.Confluent.OrSkip();
        await program.ProduceAsync(broker.Bootstrap, "orders-eu", [new SentRecord("k", "1")]);
        await program.ProduceAsync(broker.Bootstrap, "old-orders-eu", [new SentRecord("k", "no match")]);
        await using var member = new DotNetMember(broker.Bootstrap, "^orders-.*", Group, "consumer");
        await UntilAsync(() => member.RecordCount > 0, () => $"Nothing is read: {member.Errors}\n{broker.Log}");

        await program.ProduceAsync(broker.Bootstrap, "orders-us", [new SentRecord("k", "2")]);
        await UntilAsync(() => member.RecordCount > 1, () => $"The new topic is not read: {member.Errors}\n{broker.Log}");

        Assert.Equal([("orders-eu", "1"), ("orders-us", "2")], member.Records.Select(record => (record.Topic, record.Value)));
    }

    [SkippableTheory]
    [InlineData(true, "kcat", "confluent-kafka", "kafkajs")]
    [InlineData(false, "kafka-python")]
    public async Task Committed_offsets_survive_a_restart(bool killed, params string[] clients)
    {
        ExternalClient[] programs = [.. clients.Select(name => ExternalClient.Named(name).OrSkip())];
        using var folder = new TempFolder();
        await using var restarted = await BrokerProcess.StartAsync(folder["data"]);
        foreach (var program in programs)
        {
            await program.ProduceAsync(
                restarted.Bootstrap, program.Name, Enumerable.Range(0, 10).Select(n => new SentRecord("k", $"{n}", 0)));
            await program.ConsumeAsync(restarted.Bootstrap, program.Name, 10, program.Name);
        }

        if (killed) await restarted.KillAsync();
        else Assert.Equal(0, await restarted.StopAsync());
        await restarted.StartAgainAsync();

        foreach (var program in programs)
        {
            await program.ProduceAsync(restarted.Bootstrap, program.Name, [new SentRecord("k", "10", 0)]);
            var seen = await program.ConsumeAsync(restarted.Bootstrap, program.Name, 1, program.Name);
            Assert.Equal(("10", 10L), (Assert.Single(seen).Value, seen[0].Offset));
        }
    }

    [SkippableFact]
    public async Task Each_of_two_groups_reads_every_record()
    {
        var program = ExternalClient.Confluent.OrSkip();
        await program.ProduceAsync(broker.Bootstrap, "twice", Enumerable.Range(0, 20).Select(n => new SentRecord("k", $"{n}", 0)));

        var seen = await Task.WhenAll(
            program.ConsumeAsync(broker.Bootstrap, "twice", 20, "testGroup1"),
            program.ConsumeAsync(broker.Bootstrap, "twice", 20, "testGroup2"));

        Assert.All(seen,
            records => Assert.Equal(Enumerable.Range(0, 20).Select(n => $"{n}"), records.Select(record => record.Value)));
    }

    private static IEnumerable<SentRecord> ToEachPartition(string value) =>
        Enumerable.Range(0, Partitions).Select(n => new SentRecord("k", $"{value} {n}", n));

    private static async Task<string?> TypeAsync(IAdminClient admin) => (await admin.ListConsumerGroupsAsync()).Valid
        .SingleOrDefault(group => group.GroupId == Group)?.Type.ToString().ToLowerInvariant();

    private static List<string?> Values(params GroupMember[] members) =>
        [.. members.SelectMany(member => member.Records).Select(record => record.Value)];

    /// <summary>With a committed offset, a member does not ask for the log's start. If librdkafka 2.16 gets that answer after a rebalance
    /// has revoked the partition, it starts the partition again, and reads records that belong to another member.</summary>
    private async Task CommitStartAsync(string topic, string group)
    {
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = broker.Bootstrap }).Build();
        await UntilAsync(async () =>
        {
            try
            {
                await admin.AlterConsumerGroupOffsetsAsync(
                    [new(group, [.. Enumerable.Range(0, Partitions).Select(n => new TopicPartitionOffset(topic, n, 0))])]);
                return true;
            }
            catch (AlterConsumerGroupOffsetsException e) when (e.Results[0].Partitions.Select(each => each.Error).Append(e.Results[0].Error)
                .Any(error => error.Code is ErrorCode.GroupLoadInProgress or ErrorCode.GroupCoordinatorNotAvailable
                    or ErrorCode.NotCoordinatorForGroup))
            {
                return false; // The broker's first group waits for its coordinator, and this call of librdkafka does not retry.
            }
        });
    }

    private Task SharedByAsync(params GroupMember[] members) => UntilAsync(
        () => members.SelectMany(member => member.Assigned).Order().SequenceEqual(Enumerable.Range(0, Partitions))
            && members.All(member => member.Assigned.Count >= Partitions / members.Length),
        () =>
            $"assigned: {string.Join(" | ", members.Select(member => string.Join(',', member.Assigned)))}\n"
            + $"{members[0].Errors}\n{broker.Log}");
}
