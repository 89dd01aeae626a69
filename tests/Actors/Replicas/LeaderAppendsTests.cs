using ActorBroker.Core.Metadata;
using ActorBroker.Core.Quotas;
using ActorBroker.Core.Replicas;
using ActorBroker.Journal;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Transactions;
using Akka.Configuration;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Actors.Replicas;

/// <summary><see cref="LeaderAppends"/> and <see cref="ReplicaDisk"/> without their actor: the test receives its messages.</summary>
public sealed class LeaderAppendsTests : TestKit
{
    private static readonly BrokerId Self = new(1);
    private static readonly TopicPartition Partition = new("orders", 0);

    private readonly InMemoryDirectories _directories = new();
    private readonly ReplicaEnvironment _environment;
    private readonly LocalReplica _replica;
    private readonly ReplicaDisk _disk;
    private readonly TestProbe _coordinators;
    private Exception? _offline;
    private LeaderState? _leader;

    public LeaderAppendsTests()
        : base(ConfigurationFactory.ParseString("akka.test.single-expect-default = 30s").WithFallback(TestDispatchers.Config))
    {
        var disks = new DiskQueues(Sys.Dispatchers.Lookup(ReplicaDispatchers.Log), threadsPerDirectory: 1, TimeProvider.System);
        _coordinators = CreateTestProbe();
        _environment = new(Self, new LocalReplicas(), _directories, disks, TimeProvider.System, NullLogger.Instance)
        {
            Transactions = new TransactionCheck { Coordinators = _coordinators },
        };
        _replica = new LocalReplica(Partition, new TopicId(7), TestActor, TopicRecordRules.Default);
        _disk = new ReplicaDisk(_environment, _replica, (failure, _) => _offline = failure);
        _disk.Open(LogConfig.Default with { RetentionMs = -1 }, Assert.Null);
        CompleteWork();
    }

    [Fact]
    public void Staged_appends_are_written_together_and_answered_after_the_write()
    {
        var appends = Lead();
        var first = TestAppend.Of(3);
        var second = TestAppend.Of(2);
        appends.Add(first);
        appends.Add(second);
        ExpectMsg<LeaderAppends.WriteStaged>();
        Assert.False(first.IsAnswered || second.IsAnswered);
        Assert.Equal(Offset.Zero, _disk.PartitionLog!.LogEndOffset);
        Write(appends);
        Assert.Equal((new Offset(0), new Offset(3)), (first.BaseOffset, second.BaseOffset));
        Assert.Equal(new Offset(5), _disk.PartitionLog.LogEndOffset);
    }

    [Fact]
    public void A_failed_flush_takes_the_replica_offline_and_the_append_stays_unanswered_until_it_is_refused()
    {
        _disk.PartitionLog!.Config = LogConfig.Default with { FlushMessages = 1 };
        _directories.Disk.FailFlush = path => path.EndsWith(".log", StringComparison.Ordinal);
        var appends = Lead();
        var append = TestAppend.Of(1);
        appends.Add(append);
        Write(appends);
        ExpectMsg<LeaderAppends.WriteStaged>();
        Assert.False(_disk.Flushed(ExpectMsg<FlushGroup.Flushed>().Flush));
        Assert.NotNull(_offline);
        Assert.False(append.IsAnswered);
        appends.RefuseUnflushed(ErrorCode.KafkaStorageError, "disk");
        Assert.Equal((ErrorCode.KafkaStorageError, "disk"), (append.Error, append.Message));
    }

    [Theory]
    [InlineData(false, ErrorCode.None)]
    [InlineData(true, ErrorCode.NotEnoughReplicas)]
    public void In_an_old_log_only_a_delayed_batch_of_an_unknown_producer_waits_for_an_earlier_one(bool isDelayed, ErrorCode error)
    {
        var appends = Lead();
        appends.Add(TestAppend.Of(3, acks: 1));
        Write(appends);
        _disk.PartitionLog!.AdvanceLogStart(new Offset(1), nowMs: 0);
        var later = TestAppend.Of(1, acks: 1, producerId: 7, sequence: 2, origin: isDelayed ? AppendOrigin.Delayed : AppendOrigin.Producer);
        appends.Add(later);
        Write(appends);
        Assert.Equal((true, error), (later.IsAnswered, later.Error));
    }

    [Fact]
    public void After_an_internal_error_an_answered_append_is_not_answered_again()
    {
        var appends = Lead();
        var first = new ReusedAppend();
        var second = new ReusedAppend { Fails = true };
        var third = new ReusedAppend();
        foreach (var append in new[] { first, second, third }) appends.Add(append);
        Assert.Throws<InvalidOperationException>(() => Write(appends));
        RunEffects(appends);
        appends.RefuseStaged(ErrorCode.NotLeaderOrFollower);
        Assert.Equal((1, 1, 1), (first.Answers, second.Answers, third.Answers));
    }

    /// <summary>Otherwise the batch began another transaction, which stayed open.</summary>
    [Fact]
    public void A_late_batch_that_was_confirmed_before_the_marker_is_verified_again()
    {
        var appends = Lead();
        var late = TestAppend.Of(1, producerId: 1, sequence: 0);
        late.TransactionalId = "id";
        appends.Add(late);
        var confirmed = Verify(ErrorCode.None);

        var marker = new ControlRecord(ControlRecordType.Abort, CoordinatorEpoch: 0).ToBatch(0, producerId: 1, producerEpoch: 0);
        RecordBatchHeader.TryRead(marker, out var header);
        appends.Add(new TestAppend { Batch = marker, Header = header, Acks = -1 });
        ExpectMsg<LeaderAppends.WriteStaged>();
        appends.Verified(confirmed);
        Assert.False(late.IsAnswered);
        appends.Verified(Verify(ErrorCode.TransactionAbortable));
        Assert.Equal(ErrorCode.TransactionAbortable, late.Error);

        TransactionVerifier.Verified Verify(ErrorCode answer)
        {
            _coordinators.ExpectMsg<TransactionMessages.VerifyPartition>();
            _coordinators.Reply(new TransactionMessages.PartitionVerified(answer));
            return ExpectMsg<TransactionVerifier.Verified>();
        }
    }

    [Fact]
    public void A_commit_waits_while_corruption_may_hide_that_a_transaction_from_before_a_loss_has_ended()
    {
        var log = _disk.PartitionLog!;
        var open = InTransaction(epoch: 0);
        log.Append(open.Batch.ToArray(), open.Header, Epoch.Zero, nowMs: 0);
        log.Damage.MarkStale(Offset.Zero);
        var marker = new ControlRecord(ControlRecordType.Commit, CoordinatorEpoch: 0).ToBatch(0, producerId: 1, producerEpoch: 0);
        RecordBatchHeader.TryRead(marker, out var header);
        var commit = new TestAppend { Batch = marker, Header = header, Acks = -1 };

        Lead(lossEpoch: new(1)).Add(commit);

        Assert.Equal((ErrorCode.KafkaStorageError, Offset.Zero), (commit.Error, log.Producers.FirstOpenTransaction));
    }

    /// <summary>No loss has been reported, and a transaction of producer epoch 3 is open.</summary>
    [Theory]
    [InlineData(3, ErrorCode.InvalidProducerEpoch, false)]
    [InlineData(4, ErrorCode.None, false)]
    [InlineData(5, ErrorCode.None, true)]
    public void A_commit_that_ends_an_epoch_applies_to_no_other_transaction(short epoch, ErrorCode error, bool aborts)
    {
        var open = InTransaction(epoch: 3);
        _disk.PartitionLog!.Append(open.Batch.ToArray(), open.Header, Epoch.Zero, nowMs: 0);
        var marker = new ControlRecord(ControlRecordType.Commit, CoordinatorEpoch: 0).ToBatch(0, producerId: 1, epoch);
        RecordBatchHeader.TryRead(marker, out var header);
        var commit = new TestAppend { Batch = marker, Header = header, Acks = -1, EndsEpoch = true };

        Lead().Add(commit);

        Assert.Equal((error, aborts), (commit.Error, ControlRecord.Of(commit.Batch.Span)?.Type == ControlRecordType.Abort));
    }

    [Fact]
    public void A_transaction_whose_marker_is_missing_takes_no_records_of_a_later_epoch()
    {
        var open = InTransaction(epoch: 3);
        _disk.PartitionLog!.Append(open.Batch.ToArray(), open.Header, Epoch.Zero, nowMs: 0);
        var next = InTransaction(epoch: 4);

        Lead().Add(next);

        Assert.Equal(ErrorCode.TransactionAbortable, next.Error);
    }

    [Fact]
    public void A_log_that_is_lent_when_the_actor_ends_is_released_by_the_background_work()
    {
        using var mayEnd = new ManualResetEventSlim();
        _disk.Run("waiting", () => mayEnd.Wait(TimeSpan.FromSeconds(60)), Assert.Null);
        Assert.True(_disk.IsBusy);
        var isReleased = false;
        _disk.Abandon(hasFailed: false, released: () => isReleased = true);
        Assert.False(_disk.PartitionLog!.IsAbandoned || isReleased);
        mayEnd.Set();
        AwaitCondition(() => _disk.PartitionLog.IsAbandoned && isReleased);
    }

    /// <summary>Prepared for another batch when it is answered, as connections do.</summary>
    private sealed class ReusedAppend : AppendRequest
    {
        public ReusedAppend()
            : base(AppendOrigin.Producer)
        {
            var append = TestAppend.Of(1, acks: 1);
            Batch = append.Batch;
            Header = append.Header;
            Acks = append.Acks;
        }

        public bool Fails { get; init; }

        public int Answers { get; private set; }

        protected override void Answered()
        {
            Answers++;
            Reset();
            if (Fails) throw new InvalidOperationException();
        }
    }

    private void CompleteWork() => _disk.Complete(ExpectMsg<ReplicaDisk.WorkDone>());

    /// <summary>Writes, and sends the answers as the replica's actor does.</summary>
    private void Write(LeaderAppends appends)
    {
        appends.Write(isUrgent: true); // Otherwise a thread of the disk would write the first batch of the epoch.
        RunEffects(appends);
    }

    private void RunEffects(LeaderAppends appends)
    {
        while (_leader!.TryTakeEffect(out var effect)) appends.Answer(effect.Request, effect.Error);
    }

    private static TestAppend InTransaction(short epoch)
    {
        using var records = new RecordBatchBuilder(
            new() { ProducerId = 1, ProducerEpoch = epoch, BaseSequence = 0, IsTransactional = true });
        records.Append(0, default, "a"u8.ToArray());
        var batch = records.Build();
        RecordBatchHeader.TryRead(batch, out var header);
        return new() { Batch = batch, Header = header, Acks = -1 };
    }

    private LeaderAppends Lead(Epoch? lossEpoch = null)
    {
        var opened = new OfflineState(Self, Offset.Zero, Offset.Zero, Offset.Zero);
        _leader = (LeaderState)opened.ChangeRole(PartitionImage.New(0, [Self]), Offset.Zero, minInSync: 1, TimeSpan.Zero);
        var conditions = new ConditionalAppends(_replica, _disk, new KeyLookup(_environment, _replica, _disk));
        var memory = _environment.State[StateKind.Producers].Open();
        return new LeaderAppends(_environment, TestActor, _leader, _disk, new RejectedBatches(), conditions, memory)
        {
            LossEpoch = lossEpoch ?? Epoch.None,
        };
    }
}
