using ActorBroker.Core.Metadata;
using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas.Fetching;
using ActorBroker.Tests.Actors.Controller;
using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit.Xunit2;

namespace ActorBroker.Tests.Actors.Replicas.Fetching;

/// <summary>The requests of a fetcher and its messages to the replicas. The test acts as leader and as replicas.</summary>
public sealed class ReplicaFetcherTests() : TestKit(
    ConfigurationFactory.ParseString("akka.test.single-expect-default = 30s").WithFallback(TestDispatchers.Config))
{
    private static readonly TopicId Orders = new(7);
    private static readonly BrokerId One = new(1), Two = new(2);
    private static readonly BrokerEndpoint Endpoint = new("PLAINTEXT", "there", 9092);
    private static readonly byte[] SomeRecords = [1, 2, 3];

    /// <summary>How long a fetcher waits for slow replicas.</summary>
    private static readonly TimeSpan Short = TimeSpan.FromSeconds(5), Long = TimeSpan.FromMinutes(1);

    private readonly ScriptedLeader _leader = new();
    private readonly LogLines _log = new();

    [Fact]
    public async Task One_request_names_all_partitions_with_leader_epoch_offset_and_last_epoch()
    {
        var fetcher = Start();
        Follow(fetcher, 0, epoch: 3, next: 10, lastEpoch: 2);
        Follow(fetcher, 1, epoch: 5, next: 0);
        fetcher.Tell(new ReplicaFetcher.Address(Endpoint, OwnEpoch: 44));
        var request = await _leader.NextAsync();
        Assert.Equal("0@10, 1@0", request.ToString());
        Assert.Equal((Two, 44L), (request.Request.ReplicaId, request.Request.ReplicaEpoch));
        var first = request.Request.Topics.Single().Partitions.Single(p => p.Index == 0);
        Assert.Equal((new Epoch(3), new Epoch(2)), (first.CurrentLeaderEpoch, first.LastFetchedEpoch));
    }

    [Fact]
    public async Task Replicas_get_their_records_and_the_next_request_starts_at_their_new_log_end()
    {
        var fetcher = Started();
        Follow(fetcher, 0, next: 10);
        ScriptedLeader.Respond(await _leader.NextAsync(), (Head(0, highWatermark: 12), SomeRecords));
        var fetched = ExpectMsg<FetchedPartition>();
        Assert.Equal((FetchOutcome.Append, new Offset(10), new Offset(12)), (fetched.Outcome, fetched.FetchOffset, fetched.HighWatermark));
        Assert.Equal(SomeRecords, fetched.Records.ToArray());
        Assert.False(_leader.HasRequest);
        Process(fetched, next: 15, lastEpoch: 1);
        Assert.Equal("0@15", (await _leader.NextAsync()).ToString());
    }

    [Fact]
    public async Task The_log_says_which_right_the_brokers_user_lacks()
    {
        Follow(Started(), 0);
        ScriptedLeader.Refuse(await _leader.NextAsync(), ErrorCode.ClusterAuthorizationFailed);
        await _leader.NextAsync();
        Assert.True(_log.Has("Add it to super.users"));
    }

    [Fact]
    public async Task A_partition_with_an_error_backs_off_alone()
    {
        var clock = new StoppedClock();
        var fetcher = Started(time: clock);
        Follow(fetcher, 0);
        var alone = await _leader.NextAsync();
        Follow(fetcher, 1, next: 5);
        ScriptedLeader.Respond(alone, (Head(0, ErrorCode.NotLeaderOrFollower), []));
        var request = await _leader.NextAsync();
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal("1@5", request.ToString());
            ScriptedLeader.Respond(request, (Head(1), []));
            Process(ExpectMsg<FetchedPartition>(), next: 5);
            request = await _leader.NextAsync();
        }
        clock.Now = TimeSpan.FromSeconds(1);
        ScriptedLeader.Respond(request, (Head(1), []));
        Process(ExpectMsg<FetchedPartition>(), next: 5);
        request = await _leader.NextAsync();
        Assert.Equal("0@0, 1@5", request.ToString());
    }

    [Fact]
    public async Task A_slow_replica_holds_up_the_others_for_a_limited_time()
    {
        var fetcher = Started(Short);
        Follow(fetcher, 0);
        var alone = await _leader.NextAsync();
        Follow(fetcher, 1);
        ScriptedLeader.Respond(alone, (Head(0), SomeRecords));
        var slow = ExpectMsg<FetchedPartition>();
        var request = await _leader.NextAsync();
        Assert.Equal("1@0", request.ToString());
        ScriptedLeader.Respond(request, (Head(1), SomeRecords));
        Process(ExpectMsg<FetchedPartition>(), next: 9);
        request = await _leader.NextAsync();
        Assert.Equal("1@9", request.ToString());
        Process(slow, next: 4);
        ScriptedLeader.Respond(request, (Head(1), []));
        Process(ExpectMsg<FetchedPartition>(), next: 9);
        Assert.Equal("0@4, 1@9", (await _leader.NextAsync()).ToString());
    }

    [Fact]
    public async Task Replicas_get_diverging_epochs_and_offsets_out_of_range()
    {
        var fetcher = Started();
        Follow(fetcher, 0, next: 8, lastEpoch: 2);
        ScriptedLeader.Respond(await _leader.NextAsync(), (Head(0) with { DivergingEpoch = new(new(1), new(5)) }, []));
        var fetched = ExpectMsg<FetchedPartition>();
        Assert.Equal(
            (FetchOutcome.Truncate, new Epoch(1), new Offset(5)), (fetched.Outcome, fetched.Diverging.Epoch, fetched.Diverging.EndOffset));
        Process(fetched, next: 5, lastEpoch: 1);
        var request = await _leader.NextAsync();
        Assert.Equal("0@5", request.ToString());
        ScriptedLeader.Respond(request, (Head(0, ErrorCode.OffsetOutOfRange) with { LogStartOffset = new(20) }, []));
        fetched = ExpectMsg<FetchedPartition>();
        Assert.Equal((FetchOutcome.OutOfRange, new Offset(20)), (fetched.Outcome, fetched.LogStart));
    }

    [Fact]
    public async Task A_response_to_an_earlier_leader_epoch_does_not_reach_the_replica()
    {
        var fetcher = Started();
        Follow(fetcher, 0, epoch: 1);
        var request = await _leader.NextAsync();
        Follow(fetcher, 0, epoch: 2, next: 3);
        ScriptedLeader.Respond(request, (Head(0), SomeRecords));
        Assert.Equal("0@3", (await _leader.NextAsync()).ToString());
        ExpectNoMsg(TimeSpan.FromMilliseconds(20));
    }

    [Fact]
    public async Task A_partition_that_is_no_longer_followed_is_not_fetched()
    {
        var fetcher = Started();
        Follow(fetcher, 0);
        var request = await _leader.NextAsync();
        Follow(fetcher, 1);
        fetcher.Tell(new ReplicaFetchers.Unfollow(new(Orders, 0)));
        ScriptedLeader.Respond(request, (Head(0), SomeRecords));
        Assert.Equal("1@0", (await _leader.NextAsync()).ToString());
        ExpectNoMsg(TimeSpan.FromMilliseconds(20));
    }

    [Fact]
    public async Task A_failed_request_is_repeated()
    {
        var fetcher = Started();
        Follow(fetcher, 0, next: 3);
        for (var i = 0; i < 3; i++)
        {
            var request = await _leader.NextAsync();
            Assert.Equal("0@3", request.ToString());
            request.Response.SetException(new IOException("connection closed"));
        }
        ScriptedLeader.Respond(await _leader.NextAsync(), (Head(0), SomeRecords));
        ExpectMsg<FetchedPartition>();
    }

    [Fact]
    public async Task A_replica_with_another_leader_gets_another_fetcher_and_a_fetcher_without_partitions_ends()
    {
        var fetchers = Sys.ActorOf(ReplicaFetchers.Props(Environment()));
        fetchers.Tell(Image());
        fetchers.Tell(new ReplicaFetchers.Follow(new(Orders, 0), new("orders", 0), One, PositionOf(0), TestActor));
        var request = await _leader.NextAsync();
        fetchers.Tell(new ReplicaFetchers.Follow(new(Orders, 0), new("orders", 0), new(3), PositionOf(0, epoch: 9), TestActor));
        var other = await _leader.NextAsync();
        Assert.Equal(2, _leader.Opened);
        ScriptedLeader.Respond(request, (Head(0), SomeRecords));
        ScriptedLeader.Respond(other, (Head(0), SomeRecords));
        Assert.Equal(new Epoch(9), ExpectMsg<FetchedPartition>().Position.LeaderEpoch);
        ExpectNoMsg(TimeSpan.FromMilliseconds(20));
    }

    [Fact]
    public async Task Replicas_on_a_disk_that_hangs_do_not_stop_the_replication_to_another_disk()
    {
        const int Hanging = 5;
        var fetchers = Sys.ActorOf(ReplicaFetchers.Props(Environment(TimeSpan.FromMilliseconds(1))));
        fetchers.Tell(Image());
        for (var i = 0; i < Hanging; i++)
        {
            Follow(i, "/hangs");
            // One response for each partition, which its replica does not process. After several, there is no further request.
            if (i < Hanging - 1) ScriptedLeader.Respond(await _leader.NextAsync(), (Head(i), SomeRecords));
        }
        Follow(Hanging, "/works");
        Assert.Equal($"{Hanging}@0", (await _leader.NextAsync()).ToString());

        void Follow(int partition, string directory) => fetchers.Tell(
            new ReplicaFetchers.Follow(new(Orders, partition), new("orders", partition), One, PositionOf(partition), TestActor)
            {
                Directory = directory,
            });
    }

    private static MetadataImage Image()
    {
        var image = MetadataImage.Empty;
        for (var id = 1; id <= 3; id++)
            image = image.Apply(new MetadataEvent.BrokerRegistered(new BrokerImage(new(id), id, [Endpoint], null)));
        return image;
    }

    private FetcherEnvironment Environment(TimeSpan? wait = null, TimeProvider? time = null) => new(Two, new FetchOptions(
        "test", PartitionBytes: 1000, ResponseBytes: 10_000, MaxFrameBytes: 100_000, MinBytes: 1,
        Wait: wait ?? Long, Backoff: TimeSpan.FromMilliseconds(50), SocketTimeout: TimeSpan.FromSeconds(5),
        ReceiveBufferBytes: null, Others: new("", null, ChecksName: false, null)), _leader, time ?? TimeProvider.System, _log);

    private IActorRef Start(TimeSpan? wait = null, TimeProvider? time = null) =>
        Sys.ActorOf(ReplicaFetcher.Props(Environment(wait, time), One));

    private IActorRef Started(TimeSpan? wait = null, TimeProvider? time = null)
    {
        var fetcher = Start(wait, time);
        fetcher.Tell(new ReplicaFetcher.Address(Endpoint, OwnEpoch: 1));
        return fetcher;
    }

    private static FollowedPartition PositionOf(int partition, int epoch = 1, long next = 0, int lastEpoch = -1) =>
        new(Orders, partition, new(epoch), new(next), new(lastEpoch));

    private void Follow(IActorRef fetcher, int partition, int epoch = 1, long next = 0, int lastEpoch = -1) =>
        fetcher.Tell(new ReplicaFetchers.Follow(
            new(Orders, partition), new("orders", partition), One, PositionOf(partition, epoch, next, lastEpoch), TestActor));

    private static void Process(FetchedPartition fetched, long next, int lastEpoch = -1) =>
        fetched.Fetcher.Tell(new FetchProcessed(fetched, Succeeded: true, new(next), new(lastEpoch)));

    private static FetchResponse.PartitionHead Head(
        int partition, ErrorCode error = ErrorCode.None, long highWatermark = 0) =>
        new() { Index = partition, ErrorCode = error, HighWatermark = new(highWatermark), LogStartOffset = Offset.Zero };

    /// <summary>The test sets the time.</summary>
    private sealed class StoppedClock : TimeProvider
    {
        private long _now;

        public TimeSpan Now
        {
            set => Volatile.Write(ref _now, value.Ticks);
        }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Volatile.Read(ref _now);
    }
}
