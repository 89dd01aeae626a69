using System.Threading.Channels;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Replicas;
using ActorBroker.Journal;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Replicas.Fetching;
using Akka.Actor;

namespace ActorBroker.Tests.Actors.Replicas;

/// <summary>A replica that follows, and changes its role. The test acts as its fetcher.</summary>
public sealed class ReplicaFollowerTests : ReplicaTest
{
    private const int LastByteOfEpoch = 15;

    private readonly Channel<object> _messages = Channel.CreateUnbounded<object>();
    private readonly Channel<object> _reports = Channel.CreateUnbounded<object>();
    private IActorRef? _fetcher;
    private Epoch _lastEpoch = Epoch.None;

    private protected override IActorRef Fetchers => _fetcher ??= System.ActorOf(Props.Create(() => new Recorder(_messages.Writer)));

    private protected override IActorRef Offline => System.ActorOf(Props.Create(() => new Recorder(_reports.Writer)));

    private protected override IActorRef Repairer => Offline;

    [Fact]
    public async Task A_follower_sends_its_leader_and_its_log_end_to_the_fetchers()
    {
        var replica = await AssignAsync(Assignment(replicas: [One, Two], epoch: new(2)));
        await Received<ReplicaFetchers.Unfollow>();
        await Append(replica, TestAppend.Of(3, acks: 1));
        await AssignAsync(Assignment(replicas: [One, Two], epoch: new(4), leader: Two));
        var follow = await Received<ReplicaFetchers.Follow>();
        Assert.Equal((Two, new Epoch(4), new Offset(3), new Epoch(2)),
            (follow.Leader, follow.Position.LeaderEpoch, follow.Position.FetchOffset, follow.Position.LastFetchedEpoch));
    }

    [Fact]
    public async Task Fetched_batches_keep_offsets_and_epochs_and_update_the_producers()
    {
        await FollowAsync(new(5));
        var processed = await Fetch(5, 0, Batch(0, 2, records: 3, producerId: 9, sequence: 0), highWatermark: 2);
        Assert.Equal((true, new Offset(3), new Epoch(2)), (processed.Succeeded, processed.LogEnd, processed.LastEpoch));
        processed = await Fetch(5, 3, Batch(3, 5, records: 1, producerId: 9, sequence: 3), highWatermark: 4);
        Assert.Equal((true, new Offset(4), new Epoch(5)), (processed.Succeeded, processed.LogEnd, processed.LastEpoch));

        var replica = await AssignAsync(Assignment(replicas: [One, Two], epoch: new(6)));
        var again = TestAppend.Of(1, acks: 1, producerId: 9, sequence: 3);
        Assert.Equal((ErrorCode.None, new Offset(3)), ((await Append(replica, again)).Error, again.BaseOffset));
        Assert.Equal(new Offset(4), (await Append(replica, TestAppend.Of(1, acks: 1, producerId: 9, sequence: 4))).BaseOffset);
    }

    /// <summary>The producer has sent the batch to the leader instead, and the follower fetched it from there.</summary>
    [Fact]
    public async Task A_batch_that_the_follower_refused_and_fetched_later_does_not_block_the_next_one()
    {
        await FollowAsync(new(5));
        await Fetch(5, 0, Batch(0, 5, records: 3, producerId: 9, sequence: 0));
        Assert.Equal(
            ErrorCode.NotLeaderOrFollower, (await Append(Replica0, TestAppend.Of(1, acks: 1, producerId: 9, sequence: 3))).Error);
        await Fetch(5, 3, Batch(3, 5, records: 1, producerId: 9, sequence: 3));
        var replica = await AssignAsync(Assignment(replicas: [One, Two], epoch: new(6)));
        Assert.Equal(ErrorCode.None, (await Append(replica, TestAppend.Of(1, acks: 1, producerId: 9, sequence: 4))).Error);
    }

    /// <summary>A leader of 0.2.0 checks the base offset only of a response's first batch, and the CRC doesn't cover it.</summary>
    [Fact]
    public async Task A_gap_before_the_last_of_several_batches_counts_only_if_the_next_response_begins_with_it()
    {
        await FollowAsync(new(5));
        var processed = await Fetch(5, 0, [.. Batch(0, 5, records: 3), .. Batch(67, 5, records: 1)]);
        Assert.Equal((true, new Offset(3)), (processed.Succeeded, processed.LogEnd));

        processed = await Fetch(5, 3, [.. Batch(3, 5, records: 1), .. Batch(10, 5, records: 1), .. Batch(20, 5, records: 1)]);
        Assert.Equal(new Offset(11), processed.LogEnd);
        Assert.Equal(new Offset(21), (await Fetch(5, 11, Batch(20, 5, records: 1))).LogEnd);
    }

    [Fact]
    public async Task A_follower_that_has_moved_uses_the_fetcher_of_its_new_data_directory()
    {
        await FollowAsync(new(5));
        await Fetch(5, 0, Batch(0, 5, records: 3));

        Replica0.Tell(new Replica.SwitchLog(new MoveInPlace(Logs, "other")), ActorRefs.Nobody);

        var follow = await Received<ReplicaFetchers.Follow>();
        Assert.Equal(("other", new Offset(3)), (follow.Directory, follow.Position.FetchOffset));
    }

    [Fact]
    public async Task Records_that_are_damaged_or_do_not_continue_the_log_are_refused()
    {
        await FollowAsync(new(5));
        var damaged = Batch(0, 5, records: 3);
        damaged[^1] ^= 1;
        Assert.False((await Fetch(5, 0, damaged)).Succeeded);
        Assert.False((await Fetch(5, 0, Batch(0, 5, records: 3)[..^1])).Succeeded);
        Assert.False((await Fetch(4, 0, Batch(0, 4, records: 3))).Succeeded); // From another leader epoch.
        Assert.False((await Fetch(5, 2, Batch(2, 5, records: 3))).Succeeded); // Not at the log end.
        Assert.False((await Fetch(5, 0, Batch(0, 6, records: 3))).Succeeded); // The leader has replaced the bytes before sending them.
        Assert.True((await Fetch(5, 0, Batch(0, 5, records: 3))).Succeeded);
    }

    /// <summary>A follower that took the flipped epoch for true would refuse the leader's next batch forever.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_follower_whose_last_batch_has_a_flipped_epoch_catches_up(bool isEligible)
    {
        var first = Batch(0, 2, records: 2);
        WriteLog([.. first, .. Batch(2, 2, records: 2)], flippedBit: 8 * (first.Length + LastByteOfEpoch));
        var assign = Assignment(epoch: new(9), replicas: [One, Two], leader: Two);
        await AssignAsync(assign with { Image = assign.Image with { Isr = [Two], Elr = isEligible ? [One] : [] } });

        var report = await Received<FaultReport>(_reports);
        Assert.Equal(new(One, ReplicaFaultKind.Corrupt, new(2), new(4)), Assert.Single(report.Faults));
        var position = (await Received<ReplicaFetchers.Follow>()).Position;
        Assert.Equal((new Offset(4), new Epoch(2)), (position.FetchOffset, position.LastFetchedEpoch));
        var processed = await Fetch(9, 4, Batch(4, 2, records: 2), highWatermark: 6);
        Assert.Equal((true, new Offset(6), new Epoch(2)), (processed.Succeeded, processed.LogEnd, processed.LastEpoch));
    }

    [Fact]
    public async Task A_follower_refuses_a_batch_whose_epoch_is_too_low_and_keeps_its_own()
    {
        await FollowAsync(new(8));
        await Fetch(8, 0, [.. Batch(0, 3, records: 2), .. Batch(2, 3, records: 2)], highWatermark: 4);
        await FollowAsync(new(9), isInSync: false);

        var processed = await Fetch(9, 4, Batch(4, 2, records: 2), highWatermark: 6);
        Assert.Equal((false, new Offset(4)), (processed.Succeeded, processed.LogEnd));
    }

    [Fact]
    public async Task A_diverging_log_is_truncated_in_several_steps()
    {
        await FollowAsync(new(9));
        await Fetch(9, 0, Batch(0, 1, records: 2));
        await Fetch(9, 2, Batch(2, 3, records: 2));
        await Fetch(9, 4, Batch(4, 5, records: 2), highWatermark: 2);
        // The leader does not have epoch 5. Its largest earlier one is 4, which this log does not have.
        var processed = await Fetch(9, 6, [], outcome: FetchOutcome.Truncate, diverging: new(new(4), new(6)));
        Assert.Equal((true, new Offset(4), new Epoch(3)), (processed.Succeeded, processed.LogEnd, processed.LastEpoch));
        processed = await Fetch(9, 4, [], outcome: FetchOutcome.Truncate, diverging: new(new(3), new(3)));
        Assert.Equal((true, new Offset(2), new Epoch(1)), (processed.Succeeded, processed.LogEnd, processed.LastEpoch)); // Whole batches.
        Assert.True((await Fetch(9, 2, Batch(2, 9, records: 1))).Succeeded);
        // The log has no records to truncate, so the fetcher must not repeat the request at once.
        Assert.False((await Fetch(9, 3, [], outcome: FetchOutcome.Truncate, diverging: new(new(9), new(5)))).Succeeded);
    }

    [Theory]
    [InlineData(FetchOutcome.Truncate)]
    [InlineData(FetchOutcome.OutOfRange)]
    internal async Task A_late_response_does_not_truncate_a_log_that_has_grown_back_to_the_same_offset(FetchOutcome outcome)
    {
        await FollowAsync(new(9));
        await Fetch(9, 0, Batch(0, 1, records: 2));
        Assert.Equal(Offset.Zero, (await TruncateAsync()).LogEnd);
        await Fetch(9, 0, Batch(0, 9, records: 2));

        var processed = await TruncateAsync();
        Assert.Equal((false, new Offset(2), new Epoch(9)), (processed.Succeeded, processed.LogEnd, processed.LastEpoch));

        Task<FetchProcessed> TruncateAsync() => Fetch(9, 2, [], outcome: outcome, diverging: new(new(1), new(0)), lastEpoch: new(1));
    }

    [Theory]
    [InlineData(4, true)]
    [InlineData(2, false)]
    public async Task A_diverged_follower_discards_only_the_committed_records_whose_loss_was_accepted(long leaderEnd, bool truncates)
    {
        await FollowAsync(new(9));
        for (var from = 0; from < 6; from += 2) await Fetch(9, from, Batch(from, 1, records: 2), highWatermark: from + 2);
        var assign = Assignment(epoch: new(9), replicas: [One, Two], leader: Two);
        var health = PartitionHealth.Healthy with { Faults = [new(One, ReplicaFaultKind.Diverged, new(4), new(6), IsAccepted: true)] };
        await AssignAsync(assign with { Image = assign.Image with { Health = health } });

        var processed = await Fetch(9, 6, [], outcome: FetchOutcome.Truncate, diverging: new(new(1), new(leaderEnd)));
        Assert.Equal((truncates, truncates ? leaderEnd : 6), (processed.Succeeded, processed.LogEnd.Value));
    }

    /// <summary>The leader's only batch of epoch 2 is corrupt. A follower with that batch must keep it for the repair, and a stale follower
    /// must not keep other records at these offsets, from which the leader could repair itself.</summary>
    [Theory]
    [InlineData(2, null)]
    [InlineData(1, 2L)]
    public async Task A_leader_compares_epochs_exactly_within_its_corrupt_offsets(int followerEpoch, long? divergesAt)
    {
        var first = Batch(0, 1, records: 2);
        WriteLog([.. first, .. Batch(2, 2, records: 2), .. Batch(4, 3, records: 2)], flippedBit: 8 * (first.Length + LastByteOfEpoch));
        var replica = await AssignAsync(Assignment(epoch: new(4), replicas: [One, Two]));
        Logs.Opened.Last().MarkCorrupt(new(new(2), new(4)), "segment", static () => true);

        var read = TestRead.At(4);
        read.Follower = Two;
        read.LastFetchedEpoch = new(followerEpoch);
        await Read(replica, read);

        Assert.Equal((ErrorCode.None, divergesAt), (read.Error, read.Diverging?.EndOffset.Value));
        read.Release();
    }

    /// <summary>The leader's epoch 9 began at offset 2 with an abort marker. Its log now starts at 4, and so do its epochs.</summary>
    [Fact]
    public async Task A_follower_does_not_keep_a_transaction_open_whose_marker_the_leader_has_deleted()
    {
        await FollowAsync(new(9));
        await Fetch(9, 0, [.. OpenTransaction(), .. Batch(2, 1, records: 2), .. Batch(4, 1, records: 2)], highWatermark: 2);
        Assert.Equal(Offset.Zero, Logs.Opened.First().FirstOpenTransaction);

        await Fetch(9, 6, [], outcome: FetchOutcome.Truncate, diverging: new(new(1), new(4)), logStart: 4);
        var processed = await Fetch(9, 4, [], highWatermark: 4, logStart: 4);
        Assert.Equal((true, new Offset(4)), (processed.Succeeded, processed.LogEnd));
        Assert.Equal(Offset.None, Logs.Opened.First().FirstOpenTransaction);
    }

    /// <summary>An unclean election has chosen a leader that never saw epoch 5.</summary>
    [Fact]
    public async Task A_drained_follower_accepts_records_of_a_lower_epoch()
    {
        await FollowAsync(new(5));
        await Fetch(5, 0, Batch(0, 5, records: 3), highWatermark: 3);
        await Fetch(5, 3, [], highWatermark: 3, logStart: 3);
        await FollowAsync(new(7));
        _lastEpoch = Epoch.None;

        var processed = await Fetch(7, 3, Batch(3, 3, records: 1), logStart: 3);

        Assert.Equal((true, new Offset(4)), (processed.Succeeded, processed.LogEnd));
    }

    /// <summary>The follower's log ends where the leader's starts, so the leader can't compare them.</summary>
    [Theory]
    [InlineData(1, 0, false)] // The batch may be a divergent tail.
    [InlineData(1, 2, true)] // The batch is committed.
    [InlineData(9, 0, true)] // The batch is from this leader.
    public async Task A_retry_is_a_duplicate_only_if_the_leader_had_the_deleted_batch(int epoch, long highWatermark, bool isDuplicate)
    {
        await FollowAsync(new(9));
        await Fetch(9, 0, Batch(0, epoch, records: 2, producerId: 7, sequence: 0), highWatermark);
        await Fetch(9, 2, [], highWatermark: 2, logStart: 2);

        var replica = await AssignAsync(Assignment(replicas: [One], epoch: new(10)));
        var retry = await Append(replica, TestAppend.Of(2, acks: 1, producerId: 7, sequence: 0));
        Assert.Equal((ErrorCode.None, isDuplicate ? 0 : 2), (retry.Error, retry.BaseOffset.Value));
    }

    [Fact]
    public async Task Records_of_a_lower_epoch_can_follow_a_leader_epoch_without_records()
    {
        await AssignAsync(Assignment(replicas: [One, Two], epoch: new(7)));
        await UntilAsync(() => Logs.Opened.FirstOrDefault()?.Epochs.Latest == new Epoch(7));
        await FollowAsync(new(8));
        Assert.True((await Fetch(8, 0, Batch(0, 3, records: 2))).Succeeded);
    }

    [Fact]
    public async Task A_leader_that_becomes_follower_keeps_the_records_that_wait_for_a_flush()
    {
        var flushed = Kept with { FlushMessages = 1 };
        var replica = await AssignAsync(Assignment(flushed, new(1), [One, Two]));
        using var mayFlush = new ManualResetEventSlim();
        Logs.Disk.FailFlush = path =>
        {
            // Only for records. The checkpoint of the leader epoch may be flushed at any time.
            if (path.EndsWith(".log", StringComparison.Ordinal)) mayFlush.Wait(MaxWait);
            return false;
        };
        var append = TestAppend.Of(3);
        replica.Tell(append, ActorRefs.NoSender);
        await UntilAsync(() => Logs.Opened.FirstOrDefault()?.LogEndOffset == new Offset(3));
        replica.Tell(Assignment(flushed, new(2), [One, Two], leader: Two), ActorRefs.NoSender);
        mayFlush.Set();
        Assert.Equal(new Offset(3), (await Received<ReplicaFetchers.Follow>()).Position.FetchOffset);
        await append.Reply; // Not committed, so any error.
        Assert.NotEqual(ErrorCode.None, append.Error);
        replica.Tell(Assignment(flushed, new(3), [One, Two]), ActorRefs.NoSender);
        Assert.Equal(new Offset(3), (await Append(replica, TestAppend.Of(1, acks: 1))).BaseOffset);
    }

    [Fact]
    public async Task With_flush_messages_1_the_first_part_of_a_response_is_flushed_even_if_the_rest_can_not_be_written()
    {
        await FollowAsync(new(5), Kept with { FlushMessages = 1, SegmentBytes = 150 });
        Logs.Disk.FailWrite = path => path.EndsWith("3.log", StringComparison.Ordinal);
        var processed = await Fetch(5, 0, [.. Batch(0, 5, records: 3), .. Batch(3, 5, records: 3)]);
        Assert.Equal(new Offset(3), processed.LogEnd);
        Logs.Disk.CutPower();
        using var recovered = Logs.Open(Orders0, Orders, Kept);
        Assert.Equal(new Offset(3), recovered.LogEndOffset);
    }

    [Fact]
    public async Task A_diverged_follower_keeps_its_records_when_the_leaders_start_passes_them()
    {
        await FollowAsync(new(9));
        for (var from = 0; from < 6; from += 2) await Fetch(9, from, Batch(from, 1, records: 2), highWatermark: from + 2);
        Assert.False((await Fetch(9, 6, [], outcome: FetchOutcome.Truncate, diverging: new(new(1), new(4)))).Succeeded);

        var processed = await Fetch(9, 6, [], highWatermark: 8, outcome: FetchOutcome.OutOfRange, logStart: 8);

        Assert.Equal((false, new Offset(6)), (processed.Succeeded, processed.LogEnd));
    }

    [Fact]
    public async Task An_accepted_divergence_before_the_leaders_start_leaves_no_transaction_open()
    {
        await FollowAsync(new(9));
        await Fetch(9, 0, [.. OpenTransaction(), .. Batch(2, 1, records: 2), .. Batch(4, 1, records: 2)], highWatermark: 6);
        var assign = Assignment(epoch: new(9), replicas: [One, Two], leader: Two);
        var health = PartitionHealth.Healthy with { Faults = [new(One, ReplicaFaultKind.Diverged, new(2), new(6), IsAccepted: true)] };
        await AssignAsync(assign with { Image = assign.Image with { Health = health } });

        await Fetch(9, 6, [], outcome: FetchOutcome.Truncate, diverging: new(new(1), new(4)), logStart: 4);
        await Fetch(9, 4, [], highWatermark: 4, logStart: 4);

        Assert.Equal(Offset.None, Logs.Opened.First().FirstOpenTransaction);
    }

    /// <summary>A copied batch of a later epoch would make the records before it pass the leader's comparison of the epochs.</summary>
    [Fact]
    public async Task The_repair_of_a_tail_that_may_diverge_waits()
    {
        var first = Batch(0, 2, records: 2);
        WriteLog([.. first, .. Batch(2, 2, records: 2)], flippedBit: 8 * (first.Length + LastByteOfEpoch));
        await FollowAsync(new(9), isInSync: false);

        await FollowAsync(new(10), isInSync: true);

        Assert.Equal(new Epoch(10), (await Received<RepairRequest>(_reports)).Partition.LeaderEpoch);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_repair_that_began_earlier_continues_in_such_a_tail_only_when_the_follower_is_in_sync(bool isInSync)
    {
        var first = Batch(0, 2, records: 2);
        WriteLog([.. first, .. Batch(2, 2, records: 2)], flippedBit: 8 * (first.Length + LastByteOfEpoch));
        await FollowAsync(new(9), isInSync: isInSync);

        var done = await Replica0.Ask<Replica.RepairStepDone>(new Replica.RepairStep(Logs.Opened.Last(), () => true), MaxWait);

        Assert.Equal(isInSync, done.Succeeded);
    }

    [Fact]
    public async Task A_tail_that_the_leader_has_confirmed_is_repaired_before_the_follower_is_in_sync()
    {
        var first = Batch(0, 2, records: 2);
        WriteLog([.. first, .. Batch(2, 2, records: 2)], flippedBit: 8 * (first.Length + LastByteOfEpoch));
        await FollowAsync(new(9), isInSync: false);

        await Fetch(9, 4, [], highWatermark: 4);

        Assert.Equal(new Offset(4), (await Received<RepairRequest>(_reports)).Log.HighWatermark);
    }

    /// <summary>Returns two transactional records at offset 0, in epoch 1.</summary>
    private static byte[] OpenTransaction()
    {
        var transactional = new RecordBatchOptions { ProducerId = 7, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true };
        using var builder = new RecordBatchBuilder(transactional);
        for (var i = 0; i < 2; i++) builder.Append(1_000, default, "value"u8.ToArray());
        var batch = builder.Build();
        RecordBatchPatch.AssignOffset(batch, Offset.Zero, new(1));
        return batch;
    }

    /// <summary>Writes the replica's log before it is opened, and corrupts it.</summary>
    private void WriteLog(byte[] batches, int flippedBit)
    {
        var log = Logs.Open(Orders0, Orders, Kept);
        Assert.True(log.TryStageFromLeader(batches, nowMs: 0));
        log.WriteStaged(nowMs: 0);
        log.Close(clean: true);
        Logs.Disk.FlipBit(log.Segments.Active.Path, flippedBit);
    }

    private async Task FollowAsync(Epoch epoch, LogConfig? log = null)
    {
        await AssignAsync(Assignment(log, epoch, [One, Two], leader: Two));
        Assert.Equal(epoch, (await Received<ReplicaFetchers.Follow>()).Position.LeaderEpoch);
    }

    private async Task FollowAsync(Epoch epoch, bool isInSync)
    {
        var assign = Assignment(epoch: epoch, replicas: [One, Two], leader: Two);
        await AssignAsync(assign with { Image = assign.Image with { Isr = isInSync ? [One, Two] : [Two] } });
        await Received<ReplicaFetchers.Follow>();
    }

    private async Task<FetchProcessed> Fetch(
        int epoch, long from, byte[] records, long highWatermark = 0, FetchOutcome outcome = FetchOutcome.Append,
        Journal.Epochs.EpochEnd? diverging = null, long logStart = 0, Epoch? lastEpoch = null)
    {
        var partition = new FollowedPartition(Orders, 0, new(epoch), new(from), lastEpoch ?? _lastEpoch);
        Replica0.Tell(
            new FetchedPartition(partition, outcome, Fetchers)
            {
                FetchOffset = new(from),
                Records = records,
                HighWatermark = new(highWatermark),
                LogStart = new(logStart),
                Diverging = diverging ?? Journal.Epochs.EpochEnd.Unknown,
            },
            ActorRefs.NoSender);
        var processed = await Received<FetchProcessed>();
        _lastEpoch = processed.LastEpoch;
        return processed;
    }

    private Task<T> Received<T>() => Received<T>(_messages);

    private static async Task<T> Received<T>(Channel<object> messages)
    {
        using var timeout = new CancellationTokenSource(MaxWait);
        while (true)
            if (await messages.Reader.ReadAsync(timeout.Token) is T wanted) return wanted;
    }

    private static byte[] Batch(long offset, int epoch, int records, long producerId = -1, int sequence = -1)
    {
        var batch = TestAppend.Of(records, producerId: producerId, sequence: sequence).Batch.ToArray();
        RecordBatchPatch.AssignOffset(batch, new(offset), new(epoch));
        return batch;
    }

    private sealed class MoveInPlace(InMemoryDirectories logs, string directory) : ILogMove
    {
        public PartitionLog Log { get; } = logs.Opened.Single();

        public bool Switch()
        {
            Log.Close(clean: true);
            logs.Directory = directory;
            return true;
        }
    }
}
