using System.Collections.Concurrent;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

/// <summary>Groups of several members, each with its own connections.</summary>
public sealed class GroupTests(RunningBroker broker) : IClassFixture<RunningBroker>, IAsyncLifetime
{
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromSeconds(180));
    private readonly List<Member> _members = [];

    [Fact]
    public async Task Every_group_reads_every_record_once()
    {
        await CreateAsync("both", 3);
        foreach (var group in new[] { "both-1", "both-1", "both-1", "both-2", "both-2" }) Join(group, "both");
        // Waits until all members have partitions: a rebalance after the first records would repeat uncommitted ones.
        await UntilAsync(() => _members.All(m => m.Assigned.Count > 0)
            && Owned("both-1") is { Count: 3 } first && first.Distinct().Count() == 3
            && Owned("both-2") is { Count: 3 } second && second.Distinct().Count() == 3);
        await ProduceAsync("both", Enumerable.Range(0, 60).Select(i => $"{i}"));
        await UntilAsync(() => Read("both-1").Count >= 60 && Read("both-2").Count >= 60);
        foreach (var group in new[] { "both-1", "both-2" })
            Assert.Equal(
                Enumerable.Range(0, 60).Select(i => $"{i}").Order(StringComparer.Ordinal),
                Read(group).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("uniform")]
    [InlineData("range")]
    [InlineData("roundrobin")]
    [InlineData("sticky")]
    public async Task With_four_members_and_three_partitions_one_member_has_none(string assignor)
    {
        var topic = $"idle-{assignor}";
        await CreateAsync(topic, 3);
        for (var i = 0; i < 4; i++) Join(topic, topic, assignor);
        await UntilAsync(
            () => _members.Select(m => m.Assigned.Count).Order().SequenceEqual([0, 1, 1, 1])
                && Owned(topic).Distinct().Count() == 3);
    }

    [Fact]
    public async Task The_group_rebalances_when_a_member_leaves_or_the_topic_gets_more_partitions()
    {
        await CreateAsync("grow", 2);
        var first = Join("grow", "grow");
        var second = Join("grow", "grow");
        await UntilAsync(() => first.Assigned.Count == 1 && second.Assigned.Count == 1);

        await second.StopAsync();
        await UntilAsync(() => first.Assigned.Count == 2);

        await using var client = broker.Connect();
        await new TopicAdmin(client).AddPartitionsAsync("grow", 4, _limit.Token);
        await UntilAsync(() => first.Assigned.Count == 4);
    }

    [Fact]
    public async Task The_offsets_of_a_group_with_members_can_not_be_reset_or_deleted()
    {
        await CreateAsync("busy", 2);
        var member = Join("busy", "busy");
        await UntilAsync(() => member.Assigned.Count == 2);

        var members = await broker.RunAsync("groups describe --group busy --members --verbose");
        var row = members.Lines[1].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(["busy", "/127.0.0.1", "actorbroker", "2", "1", "busy(0,1)", "1", "busy(0,1)", "true", "busy"], [row[0], .. row[2..]]);

        var state = (await broker.RunAsync("groups describe --group busy --state --json")).Json[0];
        Assert.Equal("Stable", state.GetProperty("state").GetString());
        Assert.Equal("uniform", state.GetProperty("assignmentStrategy").GetString());

        var altered = await broker.RunAsync(
            "groups alter busy --config consumer.session.timeout.ms=50000 --config group.assignment=client");
        Assert.Equal("Altered group busy.\n", altered.Out);
        await broker.RunAsync("groups alter busy --delete-config group.assignment");
        var configured = await broker.RunAsync("groups describe busy --state --verbose");
        Assert.EndsWith(" consumer.session.timeout.ms=50000", configured.Lines[1], StringComparison.Ordinal);
        Assert.Contains(
            "INVALID_CONFIG (40): consumer.session.timeout.ms must be at least 45000",
            await broker.FailAsync("groups alter busy --config consumer.session.timeout.ms=1"), StringComparison.Ordinal);

        Assert.Contains("NON_EMPTY_GROUP (68)", await broker.FailAsync("groups delete --group busy"), StringComparison.Ordinal);
        var refusal = await broker.FailAsync("groups reset-offsets --group busy --topic busy --to-earliest --execute");
        Assert.Contains("stop them first", refusal, StringComparison.Ordinal);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var member in _members) await member.StopAsync();
        _limit.Dispose();
    }

    private List<TopicPartition> Owned(string group) => [.. _members.Where(m => m.Group == group).SelectMany(m => m.Assigned)];

    private List<string> Read(string group) => [.. _members.Where(m => m.Group == group).SelectMany(m => m.Read)];

    private Member Join(string group, string topic, string? assignor = null)
    {
        var member = new Member(broker.Connect(), group, topic, assignor);
        _members.Add(member);
        return member;
    }

    private async Task CreateAsync(string topic, int partitions)
    {
        await using var client = broker.Connect();
        await new TopicAdmin(client)
            .CreateAsync(new() { Name = topic, NumPartitions = partitions, ReplicationFactor = 1 }, _limit.Token);
    }

    private async Task ProduceAsync(string topic, IEnumerable<string> values)
    {
        await using var client = broker.Connect();
        await using var producer = new RecordProducer(client, new());
        foreach (var value in values) await producer.SendAsync(new(topic, null, Encoding.UTF8.GetBytes(value)), _limit.Token);
        await producer.FlushAsync(_limit.Token);
    }

    private Task UntilAsync(Func<bool> condition) => Waiting.UntilAsync(() =>
    {
        foreach (var member in _members) member.ThrowIfFailed();
        return condition();
    });

    /// <summary>A consumer that polls in the background until it is stopped.</summary>
    private sealed class Member
    {
        private readonly CancellationTokenSource _stop = new();
        private readonly Task _running;
        private volatile RecordConsumer? _consumer;

        public Member(KafkaClient client, string group, string topic, string? assignor)
        {
            Group = group;
            _running = RunAsync(client, topic, assignor);
        }

        public string Group { get; }

        public IReadOnlyCollection<TopicPartition> Assigned => _consumer?.Assigned ?? [];

        public ConcurrentQueue<string> Read { get; } = new();

        public void ThrowIfFailed()
        {
            if (_running.IsFaulted) _running.GetAwaiter().GetResult();
        }

        public async Task StopAsync()
        {
            await _stop.CancelAsync();
            await _running;
        }

        private async Task RunAsync(KafkaClient client, string topic, string? assignor)
        {
            await using var disposed = client;
            var options = new ConsumerOptions
            {
                GroupId = Group,
                OffsetReset = OffsetReset.Earliest,
                FetchMaxWait = TimeSpan.FromMilliseconds(100),
                RemoteAssignor = assignor,
            };
            await using (var consumer = new RecordConsumer(client, options))
            {
                _consumer = consumer;
                consumer.Subscribe([topic]);
                try
                {
                    while (true)
                        foreach (var record in await consumer.PollAsync(TimeSpan.FromMilliseconds(100), _stop.Token))
                            Read.Enqueue(Encoding.UTF8.GetString(record.Value!));
                }
                catch (OperationCanceledException)
                {
                    // Stopped.
                }
            }
            _consumer = null;
        }
    }
}
