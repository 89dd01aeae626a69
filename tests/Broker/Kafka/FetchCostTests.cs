using ActorBroker.Journal;
using ActorBroker.Kafka.Handlers.Reading;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;

namespace ActorBroker.Tests.Broker.Kafka;

/// <summary>A fetch sends messages only to the replicas of partitions that have changed.</summary>
public sealed class FetchCostTests : IAsyncLifetime
{
    private const string Topic = "orders";
    private const int Partitions = 300, TenMinutesMs = 600_000;

    private readonly ReplicaBroker _broker = new();
    private readonly long[] _offsets = new long[Partitions];
    private TestKafkaClient _consumer = null!; // InitializeAsync sets it.
    private TestKafkaClient _producer = null!; // InitializeAsync sets it.

    public async Task InitializeAsync()
    {
        await _broker.CreateAsync(Topic, new(42), Partitions, LogConfig.Default with { RetentionMs = -1 });
        _consumer = await ConnectAsync();
        _producer = await ConnectAsync();
    }

    public async Task DisposeAsync()
    {
        _consumer.Dispose();
        _producer.Dispose();
        await _broker.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_record_costs_one_read_and_its_acknowledgement_another_beside_idle_partitions(bool hasSession)
    {
        var first = await FetchAsync(All() with { SessionEpoch = hasSession ? 0 : -1 });
        Assert.Equal(Partitions, _broker.FetchMessages);
        for (var i = 0; i < 10; i++)
        {
            await _producer.ProduceAsync(Topic, 7, "v");
            Assert.Equal([7], WithRecords(await FetchAsync(Next(2 * i + 1))));
            _offsets[7]++;
            var idle = await FetchAsync(Next(2 * i + 2, 7));
            Assert.Equal(hasSession ? 0 : Partitions, idle.Responses.Sum(topic => topic.Partitions.Length));
        }
        Assert.Equal(Partitions + 20, _broker.FetchMessages);

        FetchRequest Next(int epoch, params int[] changed) =>
            hasSession ? Of(changed) with { SessionId = first.SessionId, SessionEpoch = epoch } : All();
    }

    [Fact]
    public async Task A_session_continues_on_another_connection_and_the_replicas_forget_a_closed_one()
    {
        var session = Of() with { SessionId = (await FetchAsync(All() with { SessionEpoch = 0 })).SessionId };
        await UntilAsync(() => _broker.WaitingFetches == Partitions);
        await _producer.ProduceAsync(Topic, 7, "v");
        using (var other = await ConnectAsync())
            Assert.Equal([7], WithRecords(await other.AskAsync(session with { SessionEpoch = 1 }, 12)));
        _offsets[7]++;
        Assert.Empty(WithRecords(await FetchAsync(Of(7) with { SessionId = session.SessionId, SessionEpoch = 2 })));
        _consumer.Dispose();
        await UntilAsync(() => _broker.WaitingFetches == 0);
    }

    [Fact]
    public async Task Partitions_that_a_request_no_longer_names_do_not_end_its_wait()
    {
        await FetchAsync(All());
        var waiting = FetchAsync(Of(1) with { MaxWaitMs = TenMinutesMs });
        await UntilAsync(() => _broker.WaitingFetches == 1);
        await _producer.ProduceAsync(Topic, 0, "v");
        await _producer.ProduceAsync(Topic, 1, "v");
        Assert.Equal([1], WithRecords(await waiting));
    }

    [Fact]
    public async Task Partitions_take_turns_in_responses_that_have_room_for_one()
    {
        var session = (await FetchAsync(All() with { SessionEpoch = 0 })).SessionId;
        var served = new List<int>();
        for (var epoch = 1; epoch <= 6; epoch++)
        {
            for (var partition = 0; partition < 3; partition++) await _producer.ProduceAsync(Topic, partition, "v");
            served.AddRange(WithRecords(await FetchAsync(Of() with { SessionId = session, SessionEpoch = epoch, MaxBytes = 1 })));
        }
        Assert.Equal([0, 1, 2, 0, 1, 2], served);
    }

    [Fact]
    public async Task A_resting_partition_is_refused_when_its_replica_is_stuck_or_the_lease_has_ended()
    {
        await FetchAsync(All());
        _broker.Replicas.SetStuck(new(Topic, 7), true);
        Assert.Equal([7], Refused(await FetchAsync(All())));
        _broker.Replicas.SetStuck(new(Topic, 7), false);
        Assert.Empty(Refused(await FetchAsync(All())));
        _broker.Replicas.Lease.Publish(TimeSpan.MinValue);
        Assert.Equal(Partitions, Refused(await FetchAsync(All())).Count());

        static IEnumerable<int> Refused(FetchResponse response) =>
            response.Responses[0].Partitions.Where(p => p.Head.ErrorCode != ErrorCode.None).Select(p => p.Head.Index);
    }

    [Fact]
    public async Task A_replica_keeps_one_fetch_of_a_connection_however_the_requests_change()
    {
        for (var i = 0; i < 20; i++)
        {
            _offsets[i % 3] = i % 2 * 1000; // An offset out of range is refused, and the next valid one is watched again.
            await FetchAsync(Of(0, 1, 2, 1) with { RackId = $"rack-{i}" });
        }
        Array.Clear(_offsets);
        await FetchAsync(Of(0, 1, 2));
        await UntilAsync(() => _broker.WaitingFetches == 3);
    }

    [Fact]
    public void A_session_can_not_be_used_or_ended_by_another_user()
    {
        var sessions = _broker.Sessions;
        sessions.Begin(Of(1) with { SessionEpoch = 0 }, isById: false, "alice", out var session);
        var next = Of() with { SessionId = session!.Id, SessionEpoch = 1 };
        Assert.Equal(ErrorCode.FetchSessionIdNotFound, sessions.Begin(next, isById: false, "mallory", out _));
        sessions.Begin(next with { SessionEpoch = -1 }, isById: false, "mallory", out _);
        Assert.Equal(ErrorCode.None, sessions.Begin(next, isById: false, "alice", out _));
    }

    [Fact]
    public void Topic_ids_whose_own_hashes_collide_have_different_keys()
    {
        var ids = Enumerable.Range(1, 1000).Select(i => new TopicId(new UInt128((ulong)i, (ulong)i)));
        Assert.True(ids.Select(id => new FetchKey("", id, 0).GetHashCode()).Distinct().Count() > 900);
    }

    private static IEnumerable<int> WithRecords(FetchResponse response) =>
        response.Responses.SelectMany(topic => topic.Partitions).Where(p => !p.Records.IsEmpty).Select(p => p.Head.Index);

    private Task<TestKafkaClient> ConnectAsync() => TestKafkaClient.ConnectAsync($"127.0.0.1:{_broker.Listener.Address.Port}");

    private Task<FetchResponse> FetchAsync(FetchRequest request) => _consumer.AskAsync(request, 12);

    private FetchRequest All() => Of([.. Enumerable.Range(0, Partitions)]);

    private FetchRequest Of(params int[] partitions) => new()
    {
        MinBytes = 1,
        Topics =
        [
            new(Topic, default, Array.ConvertAll(
                partitions, i => new FetchRequest.Partition { Index = i, FetchOffset = new(_offsets[i]), PartitionMaxBytes = 1 << 20 })),
        ],
    };
}
