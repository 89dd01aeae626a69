using System.Text;
using ActorBroker.Coordinators;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Tests.Actors.Appending;
using ActorBroker.Tests.Actors.Groups;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Actors.Coordinators;

/// <summary>The plugin under a coordinator that stores words. These tests also pin what the plugin expects of Akka's persistent actors:
/// many writes in flight, and results in any order. Timers run in virtual time, because a request waits only a second for a
/// recovery.</summary>
public sealed class CoordinatorJournalTests : TestKit
{
    public CoordinatorJournalTests()
        : base(ConfigurationFactory.ParseString("""
            akka.test.single-expect-default = 30s
            akka.scheduler.implementation = "Akka.TestKit.TestScheduler, Akka.TestKit"
            akka.persistence.max-concurrent-recoveries = 1
            """).WithFallback(TestDispatchers.Config))
    {
        Sys.ActorOf(UndeliveredRequests.Props()).Tell(new Identify(null));
        ExpectMsg<ActorIdentity>(); // When it answers, it also receives dead letters.
    }

    private TestScheduler Scheduler => (TestScheduler)Sys.Scheduler;

    [Fact]
    public void The_next_actor_recovers_the_events_in_their_order_from_many_reads()
    {
        var log = FakeReplica.NewLog(new("words", 0));
        var replica = ReplicaOf(Sys.ActorOf(Props.Create(() => new FakeReplica(log))));
        string[] words = [.. Enumerable.Range(0, 200).Select(i => $"word {i}")];
        var first = Start(replica);
        foreach (var word in words) first.Tell(new Store(word));
        foreach (var word in words) ExpectMsg((word, ErrorCode.None));
        Start(replica).Tell(new Store("last"));
        foreach (var word in words) ExpectMsg(word);
        ExpectMsg(("last", ErrorCode.None));
    }

    /// <summary>The first batch may wait for the coordinator of its transaction, so the log gets the second one first.</summary>
    [Fact]
    public void Writes_are_fenced_batches_that_do_not_wait_for_each_other()
    {
        var (words, replica) = Recovered();
        words.Tell(new Store("a"));
        words.Tell(new Store("b"));
        var a = replica.ExpectMsg<AppendRequest>();
        var b = replica.ExpectMsg<AppendRequest>();
        Assert.Equal((-1, new Epoch(3)), (a.Acks, a.KnownEpoch));
        b.Appended(Offset.Zero, Offset.Zero);
        ExpectMsg(("b", ErrorCode.None));
        a.Refused(ErrorCode.InvalidProducerEpoch);
        ExpectMsg(("a", ErrorCode.InvalidProducerEpoch));
    }

    [Fact]
    public void A_write_that_follows_from_a_rejection_needs_no_further_command()
    {
        var (words, replica) = Recovered();
        words.Tell(new Store("a", Otherwise: "b"));
        replica.ExpectMsg<AppendRequest>().Refused(ErrorCode.NotEnoughReplicas);
        ExpectMsg(("a", ErrorCode.NotEnoughReplicas));
        replica.ExpectMsg<AppendRequest>().Appended(Offset.Zero, Offset.Zero);
        ExpectMsg(("b", ErrorCode.None));
    }

    [Theory]
    [InlineData(ErrorCode.RequestTimedOut)]
    [InlineData(ErrorCode.NotEnoughReplicasAfterAppend)]
    [InlineData(ErrorCode.NotLeaderOrFollower)]
    [InlineData(ErrorCode.FencedLeaderEpoch)]
    public void An_unknown_outcome_or_a_later_epoch_stops_the_actor_and_later_requests_are_refused(ErrorCode error)
    {
        var (words, replica) = Recovered();
        Watch(words);
        words.Tell(new Store("a"));
        replica.ExpectMsg<AppendRequest>().Refused(error);
        ExpectTerminated(words);
        words.Tell(new Store("b"));
        ExpectMsg(("b", ErrorCode.NotCoordinator));
    }

    /// <summary>Akka's circuit breaker would open after ten failures, and its default permits would end after 50 recoveries.</summary>
    [Fact]
    public void Partitions_that_hang_or_fail_neither_delay_nor_fail_another_one()
    {
        var silent = CreateTestProbe();
        for (var i = 0; i < 60; i++) Start(ReplicaOf(silent));
        silent.ReceiveN(60);
        for (var i = 0; i < 12; i++)
        {
            var (failing, its) = Recovered();
            failing.Tell(new Store("a"));
            var append = its.ExpectMsg<AppendRequest>();
            if (i > 0) append.Refused(ErrorCode.RequestTimedOut);
        }
        var (words, replica) = Recovered();
        words.Tell(new Store("b"));
        replica.ExpectMsg<AppendRequest>().Appended(Offset.Zero, Offset.Zero);
        ExpectMsg(("b", ErrorCode.None));
    }

    [Fact]
    public void A_persistent_actor_of_the_program_that_has_the_last_permit_delays_no_coordinator()
    {
        using var blocked = new SemaphoreSlim(0);
        var observer = TestActor;
        Sys.ActorOf(Props.Create(() => new Blocking(observer, blocked)));
        ExpectMsg<RecoveryCompleted>();
        try
        {
            Recovered();
        }
        finally
        {
            blocked.Release();
        }
    }

    [Fact]
    public void A_recovery_reads_only_when_all_writes_of_the_last_actor_are_answered()
    {
        var probe = CreateTestProbe();
        var replica = ReplicaOf(probe);
        var first = Start(replica);
        AnswerEmpty(probe.ExpectMsg<ReadRequest>());
        first.Tell(new Store("a"));
        var append = probe.ExpectMsg<AppendRequest>();
        Sys.Stop(first);
        Start(replica);
        for (var attempt = 0; attempt < 10; attempt++)
        {
            Scheduler.Advance(TimeSpan.FromSeconds(1));
            probe.ExpectNoMsg(TimeSpan.FromMilliseconds(20));
        }
        append.Appended(Offset.Zero, Offset.Zero);
        Later(() => probe.HasMessages);
        probe.ExpectMsg<ReadRequest>();
    }

    [Fact]
    public void A_replica_that_stops_between_two_reads_ends_the_recovery_and_no_request_waits_on()
    {
        var replica = CreateTestProbe();
        var words = Start(ReplicaOf(replica));
        replica.ExpectMsg<ReadRequest>().Answer(ErrorCode.OffsetOutOfRange, new(9), new(9), logStart: new(5), new(9));
        var second = replica.ExpectMsg<ReadRequest>();
        Assert.Equal(new Offset(5), second.From);
        words.Tell(new Store("a"));
        UndeliveredRequests.Refuse(second, ErrorCode.NotLeaderOrFollower, replica.Ref);
        Later(() => HasMessages);
        Assert.NotEqual(ErrorCode.None, ExpectMsg<(string, ErrorCode)>().Item2);
        Watch(words);
        Later(() => HasMessages);
        ExpectTerminated(words);
    }

    /// <summary>A truncation can end a log within a gap that compaction has left. <c>ReplayReadTests</c> shows that corruption does not
    /// cause such an empty read.</summary>
    [Fact]
    public void A_recovery_ends_at_a_gap_at_the_end_of_the_log()
    {
        var replica = CreateTestProbe();
        var words = Start(ReplicaOf(replica));
        replica.ExpectMsg<ReadRequest>().Answer(ErrorCode.None, new(9), new(9), Offset.Zero, seenUpTo: new(9));
        words.Tell(new Store("a"));

        replica.ExpectMsg<AppendRequest>().Appended(new(9), new(9));
        ExpectMsg(("a", ErrorCode.None));
    }

    [Fact]
    public void Requests_that_wait_for_a_recovery_are_refused_when_the_actor_stops()
    {
        var replica = CreateTestProbe();
        var words = Start(ReplicaOf(replica));
        words.Tell(new Store("a"));
        words.Tell(PoisonPill.Instance);
        ExpectMsg(("a", ErrorCode.NotCoordinator));
    }

    [Fact]
    public void A_recovery_outlasts_the_timeout_of_Akka_but_a_request_does_not_wait_so_long()
    {
        var replica = CreateTestProbe();
        var words = Start(ReplicaOf(replica));
        var read = replica.ExpectMsg<ReadRequest>();
        words.Tell(new RecoveryTick(snapshot: false));
        words.Tell(new Store("a"));
        words.Tell(new Identify(null));
        ExpectMsg<ActorIdentity>(); // The actor has started the timer of the request.
        Scheduler.Advance(TimeSpan.FromSeconds(1));
        ExpectMsg(("a", ErrorCode.CoordinatorLoadInProgress));
        AnswerEmpty(read);
        words.Tell(new Store("b"));
        replica.ExpectMsg<AppendRequest>().Appended(Offset.Zero, Offset.Zero);
        ExpectMsg(("b", ErrorCode.None));
    }

    private static LocalReplica ReplicaOf(IActorRef actor) => new(new("words", 0), new TopicId(7), actor, TopicRecordRules.Default);

    private static void AnswerEmpty(ReadRequest read) => read.Answer(ErrorCode.None, Offset.Zero, Offset.Zero, Offset.Zero, Offset.Zero);

    /// <summary>Time passes until the condition holds, because an actor may start its timer late.</summary>
    private void Later(Func<bool> condition) => AwaitCondition(
        () =>
        {
            Scheduler.Advance(TimeSpan.FromSeconds(1));
            return condition();
        },
        RemainingOrDefault, TimeSpan.FromMilliseconds(20));

    private IActorRef Start(LocalReplica replica) => Sys.ActorOf(Words.Props(
        new(new(new(3), replica), TestAppender.Of(), TimeSpan.FromMinutes(1), NullLogger.Instance, new(Words.Decode, BufferBytes: 1000)),
        TestActor));

    private (IActorRef Words, TestProbe Replica) Recovered()
    {
        var replica = CreateTestProbe();
        var words = Start(ReplicaOf(replica));
        AnswerEmpty(replica.ExpectMsg<ReadRequest>());
        return (words, replica);
    }

    /// <param name="Otherwise">This word is stored if the log rejects the first one.</param>
    private sealed record Store(string Word, string? Otherwise = null) : ICoordinatorRequest
    {
        public void Refuse(ErrorCode error, IActorRef sender) => sender.Tell((Word, error));
    }

    private sealed class Words(JournalPartition partition, IActorRef observer) : PersistentCoordinator(partition)
    {
        public static Props Props(JournalPartition partition, IActorRef observer) =>
            Dispatched(Akka.Actor.Props.Create(() => new Words(partition, observer)));

        public static string Decode(in RecordView record, in RecordBatchHeader batch, bool isCommitted) =>
            Encoding.UTF8.GetString(record.Value);

        protected override void Recover(object message)
        {
            if (message is string word) observer.Tell(word);
        }

        protected override void OnCommand(object message)
        {
            if (message is not Store(var word, var otherwise)) return;
            using var records = new RecordBatchBuilder();
            records.Append(0, OptionalBytes.Null, Encoding.UTF8.GetBytes(word));
            Persist(records, error =>
            {
                observer.Tell((word, error));
                if (error is not ErrorCode.None && otherwise is not null) OnCommand(new Store(otherwise));
            });
        }
    }

    /// <summary>It keeps its permit, which Akka returns after <see cref="RecoveryCompleted"/>.</summary>
    private sealed class Blocking : UntypedPersistentActor
    {
        private readonly Action _block;

        public Blocking(IActorRef observer, SemaphoreSlim blocked)
        {
            SnapshotPluginId = "akka.persistence.no-snapshot-store";
            _block = () =>
            {
                observer.Tell(RecoveryCompleted.Instance);
                blocked.Wait();
            };
        }

        public override string PersistenceId => "blocking";

        protected override void OnRecover(object message) => _block();

        protected override void OnCommand(object message) => Unhandled(message);
    }
}
