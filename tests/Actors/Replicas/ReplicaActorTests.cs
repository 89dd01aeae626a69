using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using Akka.Actor;

namespace ActorBroker.Tests.Actors.Replicas;

public sealed class ReplicaActorTests : ReplicaTest
{
    private static Offset At(long offset) => new(offset);

    [Fact]
    public async Task Batches_get_consecutive_offsets_and_can_be_read_back()
    {
        var replica = await AssignAsync();
        Assert.Equal(At(0), (await Append(replica, TestAppend.Of(3))).BaseOffset);
        Assert.Equal(At(3), (await Append(replica, TestAppend.Of(2, acks: 1))).BaseOffset);
        Assert.Equal(At(5), (await Append(replica, TestAppend.Of(1, acks: 0))).BaseOffset);

        var read = await Read(replica, TestRead.At(0));
        Assert.Equal((ErrorCode.None, At(6), At(0)), (read.Error, read.HighWatermark, read.LogStart));
        var offsets = new List<long>();
        foreach (var batch in new RecordBatches(read.Range!.ToArray())) offsets.Add(batch.Header.BaseOffset.Value);
        Assert.Equal("0, 3, 5", string.Join(", ", offsets));
        read.Release();
    }

    [Fact]
    public async Task Requests_that_arrive_before_the_log_is_open_are_answered_in_order_afterwards()
    {
        Logs.MayOpen.Reset();
        var replica = await AssignAsync();
        var appends = Enumerable.Range(0, 5).Select(_ => TestAppend.Of(2)).ToArray();
        foreach (var append in appends) replica.Tell(append, ActorRefs.NoSender);
        var read = TestRead.At(0);
        replica.Tell(read, ActorRefs.NoSender);
        Assert.DoesNotContain(appends, a => a.IsAnswered);
        Logs.MayOpen.Set();
        for (var i = 0; i < appends.Length; i++) Assert.Equal(At(2 * i), (await appends[i].Reply).BaseOffset);
        Assert.Equal(ErrorCode.None, (await read.Reply).Error);
    }

    [Fact]
    public async Task No_batch_is_stored_before_its_leader_epoch_and_the_replica_works_again_when_that_can_be_saved()
    {
        var replica = await AssignAsync();
        Assert.True(Replicas.TryFind("orders", 0, out var found));
        Logs.Disk.Fault = path => path.Contains("manifest", StringComparison.Ordinal) ? new IOException("Too many open files") : null;
        replica.Tell(Assignment(epoch: new Epoch(1)), ActorRefs.NoSender);
        Assert.Equal(ErrorCode.KafkaStorageError, (await Append(replica, TestAppend.Of(1))).Error);
        Logs.Disk.Fault = null;
        replica.Tell(Assignment(epoch: new Epoch(2)), ActorRefs.NoSender);
        var stored = await Append(replica, TestAppend.Of(1));
        Assert.Equal((ErrorCode.None, Offset.Zero, false), (stored.Error, stored.BaseOffset, found.IsOffline));
    }

    [Fact]
    public async Task Each_of_many_waiting_appends_is_answered()
    {
        Logs.MayOpen.Reset();
        var replica = await AssignAsync();
        var appends = Enumerable.Range(0, 200).Select(i => TestAppend.Of(1 + i % 3, acks: (short)(i % 2 == 0 ? -1 : 1)))
            .ToArray();
        foreach (var append in appends) replica.Tell(append, ActorRefs.NoSender);
        Logs.MayOpen.Set();
        var next = 0;
        foreach (var append in appends)
        {
            Assert.Equal((ErrorCode.None, At(next)), ((await append.Reply).Error, append.BaseOffset));
            next += append.Header.RecordCount;
        }
    }

    [Fact]
    public async Task A_duplicate_batch_gets_the_answer_of_the_first_one_and_a_sequence_gap_is_refused()
    {
        var replica = await AssignAsync();
        await Append(replica, TestAppend.Of(4, producerId: 9, sequence: 0));
        await Append(replica, TestAppend.Of(2, producerId: 9, sequence: 4));
        var again = await Append(replica, TestAppend.Of(4, producerId: 9, sequence: 0));
        Assert.Equal((ErrorCode.None, At(0)), (again.Error, again.BaseOffset));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber,
            (await Append(replica, TestAppend.Of(1, producerId: 9, sequence: 99))).Error);
        Assert.Equal(At(6), (await Append(replica, TestAppend.Of(1, producerId: 9, sequence: 6))).BaseOffset);
    }

    [Fact]
    public async Task A_batch_after_a_refused_one_gets_the_same_error_until_that_one_is_appended()
    {
        var replica = await AssignAsync(Assignment(replicas: [One, Two], leader: Two));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await Append(replica, TestAppend.Of(1, producerId: 9, sequence: 0))).Error);
        await AssignAsync(Assignment(epoch: new(1)));
        await Append(replica, TestAppend.Of(1, producerId: 9, sequence: 0));
        var late = TestAppend.Of(2, producerId: 9, sequence: 1);
        late.Refusal = ErrorCode.NotLeaderOrFollower; // The broker has no lease for a moment.
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await Append(replica, late)).Error);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await Append(replica, TestAppend.Of(1, producerId: 9, sequence: 3))).Error);
        Assert.Equal(At(1), (await Append(replica, TestAppend.Of(2, producerId: 9, sequence: 1))).BaseOffset);
        Assert.Equal(At(3), (await Append(replica, TestAppend.Of(1, producerId: 9, sequence: 3))).BaseOffset);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber,
            (await Append(replica, TestAppend.Of(1, producerId: 9, sequence: 5))).Error);
    }

    /// <summary>The missing batch may be one that the previous leader has not answered. The producer sends it again.</summary>
    [Fact]
    public async Task A_new_leader_refuses_a_sequence_gap_once_with_a_retriable_error()
    {
        var replica = await AssignAsync();
        await Append(replica, TestAppend.Of(2, producerId: 9, sequence: 0));
        await AssignAsync(Assignment(epoch: new(1)));
        Assert.Equal(ErrorCode.NotEnoughReplicas, (await Append(replica, TestAppend.Of(1, producerId: 9, sequence: 3))).Error);
        Assert.Equal(ErrorCode.NotEnoughReplicas, (await Append(replica, TestAppend.Of(2, producerId: 9, sequence: 4))).Error);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber,
            (await Append(replica, TestAppend.Of(1, producerId: 9, sequence: 3))).Error);
        Assert.Equal(At(2), (await Append(replica, TestAppend.Of(1, producerId: 9, sequence: 2))).BaseOffset);
        Assert.Equal(At(3), (await Append(replica, TestAppend.Of(1, producerId: 9, sequence: 3))).BaseOffset);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber,
            (await Append(replica, TestAppend.Of(1, producerId: 9, sequence: 6))).Error);
    }

    [Fact]
    public async Task A_duplicate_that_arrives_before_the_first_batch_is_written_waits_for_the_write()
    {
        Logs.MayOpen.Reset();
        var replica = await AssignAsync();
        var first = TestAppend.Of(4, producerId: 9, sequence: 0);
        var again = TestAppend.Of(4, producerId: 9, sequence: 0);
        replica.Tell(first, ActorRefs.NoSender);
        replica.Tell(again, ActorRefs.NoSender);
        Logs.MayOpen.Set();
        Assert.Equal((At(0), At(0)), ((await first.Reply).BaseOffset, (await again.Reply).BaseOffset));
        Assert.Equal(At(4), (await Read(replica, TestRead.At(4))).HighWatermark);
    }

    /// <summary>The consumer would reset its offset, and with <c>auto.offset.reset=latest</c> skip records.</summary>
    [Fact]
    public async Task A_leader_that_may_have_been_replaced_does_not_call_an_offset_after_its_end_out_of_range()
    {
        var replica = await AssignAsync(Assignment(epoch: new(5)));
        await Append(replica, TestAppend.Of(4));
        Replicas.Lease.Publish(TimeSpan.MaxValue, confirmedUntil: TimeSpan.MinValue);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await Read(replica, TestRead.At(5))).Error);
        Assert.Equal(ErrorCode.None, (await Read(replica, TestRead.At(4))).Error);
    }

    /// <summary>Producers have made the old leader's log longer than the consumer's offset. The .NET client names only the epoch of its
    /// last record.</summary>
    [Fact]
    public async Task A_leader_that_may_have_been_replaced_does_not_tell_a_reader_of_a_later_epoch_that_the_log_was_truncated()
    {
        var replica = await AssignAsync(Assignment(epoch: new(5)));
        await Append(replica, TestAppend.Of(4));
        Assert.Equal(ErrorCode.None, await ReadAfter(new(6))); // That epoch was one of a deleted topic, so the reader must start anew.
        Replicas.Lease.Publish(TimeSpan.MaxValue, confirmedUntil: TimeSpan.MinValue);
        Assert.Equal((ErrorCode.NotLeaderOrFollower, ErrorCode.None), (await ReadAfter(new(6)), await ReadAfter(new(5))));

        async Task<ErrorCode> ReadAfter(Epoch epoch)
        {
            var read = TestRead.At(4);
            read.LastFetchedEpoch = epoch;
            return (await Read(replica, read)).Error;
        }
    }

    [Fact]
    public async Task Reading_outside_the_log_or_with_another_epoch_is_refused()
    {
        var replica = await AssignAsync(Assignment(epoch: new(5)));
        await Append(replica, TestAppend.Of(4));
        Assert.Equal(ErrorCode.OffsetOutOfRange, (await Read(replica, TestRead.At(5))).Error);
        Assert.Equal(ErrorCode.None, (await Read(replica, TestRead.At(4))).Error);
        var old = TestRead.At(0);
        var future = TestRead.At(0);
        old.KnownEpoch = new(4);
        future.KnownEpoch = new(6);
        Assert.Equal((ErrorCode.FencedLeaderEpoch, ErrorCode.UnknownLeaderEpoch),
            ((await Read(replica, old)).Error, (await Read(replica, future)).Error));
    }

    [Fact]
    public async Task A_delayed_fetch_gets_new_bytes_reported_until_its_delay_ends()
    {
        var replica = await AssignAsync();
        var read = await Read(replica, TestRead.At(0));
        Assert.Null(read.Range);
        replica.Tell(read.Delay, ActorRefs.NoSender);
        var append = await Append(replica, TestAppend.Of(4));
        Assert.Equal(append.Batch.Length, await read.NextProgress);
        replica.Tell(read.EndDelay, ActorRefs.NoSender);
        await Append(replica, TestAppend.Of(4));
        Assert.False(read.HasProgress);
    }

    [Fact]
    public async Task A_fetch_that_is_delayed_after_an_append_reads_again_at_once()
    {
        var replica = await AssignAsync();
        var read = await Read(replica, TestRead.At(0));
        await Append(replica, TestAppend.Of(4));
        replica.Tell(read.Delay, ActorRefs.NoSender);
        Assert.Equal(long.MaxValue, await read.NextProgress);
        replica.Tell(read.EndDelay, ActorRefs.NoSender); // Has no effect.
        Assert.Equal(ErrorCode.None, (await Append(replica, TestAppend.Of(1))).Error);
    }

    [Fact]
    public async Task A_delayed_fetch_ends_when_the_partition_is_deleted()
    {
        var replica = await AssignAsync();
        var read = await Read(replica, TestRead.At(0));
        replica.Tell(read.Delay, ActorRefs.NoSender);
        Logs.MayDelete.Reset();
        var stopped = replica.Ask<Replica.Stopped>(new Replica.Stop(new(Orders, 0), Delete: true), MaxWait);
        await UntilAsync(() => !Replicas.TryFind("orders", 0, out _)); // The replica stops.
        replica.Tell(read.EndDelay, ActorRefs.NoSender);
        Assert.Equal(long.MaxValue, await read.NextProgress);
        Logs.MayDelete.Set();
        Assert.Equal(new ReplicaId(Orders, 0), (await stopped).Replica);
    }

    /// <summary>When the log is open, the replica handles all deferred messages within one message.</summary>
    [Fact]
    public async Task A_delay_can_start_and_end_before_the_log_is_open()
    {
        Logs.MayOpen.Reset();
        var replica = await AssignAsync();
        var read = TestRead.At(0);
        read.KnownEpoch = new(1); // A leader epoch that the replica does not know yet: the fetch must read again.
        foreach (var message in new object[] { read.Delay, read.EndDelay }) replica.Tell(message, ActorRefs.NoSender);
        Logs.MayOpen.Set();
        Assert.Equal(long.MaxValue, await read.NextProgress);
        Assert.Equal(ErrorCode.None, (await Append(replica, TestAppend.Of(1))).Error);
    }

    [Fact]
    public async Task A_fetch_with_a_diverging_log_gets_the_offset_where_it_diverges()
    {
        var replica = await AssignAsync(Assignment(epoch: new(2)));
        await Append(replica, TestAppend.Of(4));
        await AssignAsync(Assignment(epoch: new(5)));
        await Append(replica, TestAppend.Of(4));
        var read = TestRead.At(6);
        read.LastFetchedEpoch = new(2);
        await Read(replica, read);
        Assert.Equal((new Epoch(2), At(4)), (read.Diverging!.Value.Epoch, read.Diverging.Value.EndOffset));
    }

    [Fact]
    public async Task A_produce_that_waits_when_its_topic_is_deleted_is_answered_as_by_a_broker_without_the_replica()
    {
        var replica = await AssignAsync(Assignment(replicas: [One, Two]));
        var waiting = TestAppend.Of(2);
        replica.Tell(waiting, ActorRefs.NoSender);
        replica.Tell(new Replica.Stop(new ReplicaId(Orders, 0), Delete: true), ActorRefs.NoSender);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await waiting.Reply).Error);
    }

    [Fact]
    public async Task Acks_all_waits_for_the_follower_in_sync_or_times_out()
    {
        var replica = await AssignAsync(Assignment(replicas: [One, Two]));
        Assert.Equal(ErrorCode.None, (await Append(replica, TestAppend.Of(3, acks: 1))).Error);
        var all = TestAppend.Of(2);
        replica.Tell(all, ActorRefs.NoSender);
        var impatient = TestAppend.Of(2);
        impatient.Timeout = TimeSpan.FromMilliseconds(20);
        Assert.Equal(ErrorCode.RequestTimedOut, (await Append(replica, impatient)).Error);
        Assert.False(all.IsAnswered);

        var fetch = TestRead.At(5);
        fetch.Follower = Two;
        await Read(replica, fetch);
        Assert.Equal((ErrorCode.None, At(3)), ((await all.Reply).Error, all.BaseOffset));
        Assert.Equal(At(5), (await Read(replica, TestRead.At(0))).HighWatermark);
    }

    [Fact]
    public async Task A_follower_refuses_requests_and_a_broker_without_replica_can_not_fetch_as_follower()
    {
        var replica = await AssignAsync(Assignment(replicas: [One, Two]));
        var fetch = TestRead.At(0);
        fetch.Follower = Three;
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await Read(replica, fetch)).Error);
        await AssignAsync(Assignment(replicas: [One, Two], epoch: new(3), leader: Two));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await Append(replica, TestAppend.Of(1))).Error);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await Read(replica, TestRead.At(0))).Error);
    }

    [Fact]
    public async Task Appends_go_on_in_new_segments()
    {
        var replica = await AssignAsync(Assignment(Kept with { SegmentBytes = 2000 }));
        var appends = Enumerable.Range(0, 100).Select(_ => TestAppend.Of(5, valueBytes: 30)).ToArray();
        foreach (var append in appends) replica.Tell(append, ActorRefs.NoSender);
        for (var i = 0; i < appends.Length; i++)
            Assert.Equal((ErrorCode.None, At(5 * i)), ((await appends[i].Reply).Error, appends[i].BaseOffset));

        var read = await Read(replica, TestRead.At(0));
        Assert.True(read.EndsEarly);
        Assert.InRange(read.Bytes, 1, 2000);
        read.Release();
    }

    [Fact]
    public async Task With_flush_messages_1_appends_are_flushed_before_their_answer()
    {
        var replica = await AssignAsync(Assignment(Kept with { FlushMessages = 1 }));
        using var mayFlush = new ManualResetEventSlim(initialState: true);
        Logs.Disk.FailFlush = path =>
        {
            if (path.EndsWith(".log", StringComparison.Ordinal)) mayFlush.Wait(MaxWait);
            return false;
        };
        for (var round = 0; round < 5; round++)
        {
            // The first flush waits until all appends have arrived. Those share the next flushes.
            mayFlush.Reset();
            var appends = Enumerable.Range(0, 50).Select(_ => TestAppend.Of(1, acks: 1)).ToArray();
            foreach (var append in appends) replica.Tell(append, ActorRefs.NoSender);
            var end = At(50 * (round + 1));
            await UntilAsync(() => Logs.Opened.TryPeek(out var log) && log.LogEndOffset == end);
            mayFlush.Set();
            foreach (var append in appends) Assert.Equal(ErrorCode.None, (await append.Reply).Error);
        }
        Assert.InRange(Logs.Disk.Flushes, 1, 100);
        Logs.Disk.CutPower();
        using var recovered = Logs.Open(Orders0, Orders, Kept);
        Assert.Equal(At(250), recovered.LogEndOffset);
    }

    [Fact]
    public async Task On_a_full_disk_only_appends_are_refused_and_they_succeed_when_there_is_space_again()
    {
        var replica = await AssignAsync();
        await Append(replica, TestAppend.Of(2));
        Logs.Disk.FreeBytes = 10;
        Assert.Equal(ErrorCode.KafkaStorageError, (await Append(replica, TestAppend.Of(2))).Error);
        Assert.Equal((ErrorCode.None, At(2)),
            ((await Read(replica, TestRead.At(0))).Error, (await Read(replica, TestRead.At(0))).HighWatermark));
        Logs.Disk.FreeBytes = long.MaxValue;
        var append = await Append(replica, TestAppend.Of(2));
        Assert.Equal((ErrorCode.None, At(2)), (append.Error, append.BaseOffset));
        Assert.Equal(At(4), (await Read(replica, TestRead.At(4))).HighWatermark);
    }

    /// <summary>Found by simulation: the first batch of a new producer was refused, and the second one appended, because the log
    /// did not know the producer. From then on the first batch was out of order.</summary>
    [Fact]
    public async Task The_second_batch_of_a_new_producer_is_refused_if_the_first_one_was_refused()
    {
        var replica = await AssignAsync();
        await Append(replica, TestAppend.Of(1)); // Now the log is open.
        Logs.Disk.FreeBytes = 10;
        Assert.Equal(ErrorCode.KafkaStorageError, (await Append(replica, TestAppend.Of(1, producerId: 7, sequence: 0))).Error);
        Logs.Disk.FreeBytes = long.MaxValue;
        Assert.Equal(ErrorCode.KafkaStorageError, (await Append(replica, TestAppend.Of(1, producerId: 7, sequence: 1))).Error);
        Assert.Equal(ErrorCode.None, (await Append(replica, TestAppend.Of(1, producerId: 7, sequence: 0))).Error);
        Assert.Equal(ErrorCode.None, (await Append(replica, TestAppend.Of(1, producerId: 7, sequence: 1))).Error);
    }

    [Fact]
    public async Task A_failed_flush_takes_the_replica_offline()
    {
        var replica = await AssignAsync(Assignment(Kept with { FlushMessages = 1 }));
        Assert.Equal(ErrorCode.None, (await Append(replica, TestAppend.Of(2))).Error);
        Logs.Disk.FailFlush = _ => true;
        Assert.Equal(ErrorCode.KafkaStorageError, (await Append(replica, TestAppend.Of(2))).Error);
        Logs.Disk.FailFlush = null;
        Assert.Equal(ErrorCode.KafkaStorageError, (await Append(replica, TestAppend.Of(2))).Error);
        Assert.Equal(ErrorCode.KafkaStorageError, (await Read(replica, TestRead.At(0))).Error);
    }

    [Fact]
    public async Task If_the_log_can_not_be_opened_requests_get_a_storage_error()
    {
        Logs.FailOpen = new IOException("no disk");
        var replica = await AssignAsync();
        Assert.Equal(ErrorCode.KafkaStorageError, (await Append(replica, TestAppend.Of(2))).Error);
        Assert.Equal(ErrorCode.KafkaStorageError, (await Read(replica, TestRead.At(0))).Error);
        Assert.Equal(ErrorCode.KafkaStorageError,
            (await replica.Ask<Replica.OffsetFound>(new Replica.FindOffset(-1, Epoch.None, false), MaxWait)).Error);
    }

    [Fact]
    public async Task Offsets_are_found_by_timestamp_and_at_both_ends()
    {
        var replica = await AssignAsync();
        await Append(replica, TestAppend.Of(5)); // Timestamps 1000 to 1004.
        Task<Replica.OffsetFound> Find(long timestamp) =>
            replica.Ask<Replica.OffsetFound>(new Replica.FindOffset(timestamp, Epoch.None, OnlyCommitted: false), MaxWait);
        Assert.Equal(At(5), (await Find(-1)).Offset);
        Assert.Equal(At(0), (await Find(-2)).Offset);
        Assert.Equal((At(4), 1004L), ((await Find(-3)).Offset, (await Find(-3)).TimestampMs));
        Assert.Equal((At(2), 1002L), ((await Find(1002)).Offset, (await Find(1002)).TimestampMs));
        Assert.Equal(Offset.None, (await Find(9999)).Offset);
    }

    [Fact]
    public async Task A_closed_segment_is_flushed_without_a_request()
    {
        var replica = await AssignAsync(Assignment(Kept with { SegmentBytes = 2000 }));
        var isFlushed = false;
        Logs.Disk.FailFlush = path =>
        {
            isFlushed |= path.EndsWith(Paths.Native("/00000000000000000000.log"), StringComparison.Ordinal);
            return false;
        };
        await Append(replica, TestAppend.Of(5, valueBytes: 30));
        Assert.False(isFlushed);
        for (var i = 0; i < 20; i++) await Append(replica, TestAppend.Of(5, valueBytes: 30));
        await UntilAsync(() => Volatile.Read(ref isFlushed));
    }

    /// <summary>The next maintenance may come minutes later. Compaction waits for the flush.</summary>
    [Fact]
    public async Task A_segment_that_is_closed_during_a_flush_is_flushed_next()
    {
        var replica = await AssignAsync(Assignment(Kept with { SegmentBytes = 100 })); // One batch per segment.
        var begins = new TaskCompletionSource();
        var mayEnd = new ManualResetEventSlim();
        Logs.Disk.FailFlush = path =>
        {
            if (!path.EndsWith(".log", StringComparison.Ordinal)) return false;
            begins.TrySetResult();
            mayEnd.Wait(MaxWait);
            return false;
        };
        for (var i = 0; i < 2; i++) await Append(replica, TestAppend.Of(1));
        await begins.Task.WaitAsync(MaxWait);
        await Append(replica, TestAppend.Of(1));
        mayEnd.Set();
        await UntilAsync(() => Logs.Opened.Single().Flushes.UnflushedRecords == 0);
    }

    [Fact]
    public async Task A_stopped_replica_closes_its_log_and_late_requests_are_refused()
    {
        var replica = await AssignAsync();
        await Append(replica, TestAppend.Of(5));
        Assert.Equal(new ReplicaId(Orders, 0),
            (await replica.Ask<Replica.Stopped>(new Replica.Stop(new(Orders, 0), Delete: false), MaxWait)).Replica);
        Assert.False(Replicas.TryFind("orders", 0, out _));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await Append(replica, TestAppend.Of(5))).Error);
        using var reopened = Logs.Open(Orders0, Orders, Kept);
        Assert.Equal(At(5), reopened.LogEndOffset);
    }

    [Fact]
    public async Task Questions_to_a_stopped_replica_are_refused_at_once()
    {
        var replica = await AssignAsync();
        await replica.Ask<Replica.Stopped>(new Replica.Stop(new(Orders, 0), Delete: false), MaxWait);
        var offset = await replica.Ask<Replica.OffsetFound>(new Replica.FindOffset(-1, Epoch.None, OnlyCommitted: false), MaxWait);
        var epoch = await replica.Ask<Replica.EpochEndFound>(new Replica.FindEpochEnd(Epoch.Zero, Epoch.None), MaxWait);
        var deleted = await replica.Ask<Replica.RecordsDeleted>(new Replica.DeleteRecords(Offset.None), MaxWait);
        Assert.All([offset.Error, epoch.Error, deleted.Error], error => Assert.Equal(ErrorCode.NotLeaderOrFollower, error));
    }

    [Fact]
    public async Task Questions_that_a_replica_has_deferred_are_refused_when_it_ends()
    {
        Logs.MayOpen.Reset();
        var replica = await AssignAsync();
        var found = replica.Ask<Replica.OffsetFound>(new Replica.FindOffset(-1, Epoch.None, OnlyCommitted: false), MaxWait);
        replica.Tell(PoisonPill.Instance, ActorRefs.NoSender);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await found).Error);
        Logs.MayOpen.Set();
    }

    /// <summary>For example a JournalReplay, whose replica answers with a message.</summary>
    [Fact]
    public async Task Records_that_no_longer_reach_their_reader_are_released()
    {
        var replica = await AssignAsync();
        await Append(replica, TestAppend.Of(5));
        var read = await Read(replica, TestRead.At(0));
        Assert.NotNull(read.Range);
        System.DeadLetters.Tell(read, ActorRefs.NoSender);
        await UntilAsync(() => read.Range is null);
    }

    [Fact]
    public async Task A_deleted_partition_leaves_no_files()
    {
        var replica = await AssignAsync();
        await Append(replica, TestAppend.Of(5));
        await replica.Ask<Replica.Stopped>(new Replica.Stop(new(Orders, 0), Delete: true), MaxWait);
        Assert.False(Logs.Disk.DirectoryExists("/data/orders-0"));
    }

    /// <summary>Found by simulation: a folder stayed after its topic was deleted, because a full disk had prevented the creation
    /// of its log.</summary>
    [Fact]
    public async Task Files_of_a_failed_attempt_to_open_the_log_are_deleted_too()
    {
        Logs.Disk.CreateDirectory("/data/orders-0");
        Logs.FailOpen = new LogStorageException(LogStorageFailure.DiskFull, "/data/orders-0", "no space left");
        var replica = await AssignAsync();
        Assert.Equal(new ReplicaId(Orders, 0),
            (await replica.Ask<Replica.Stopped>(new Replica.Stop(new(Orders, 0), Delete: true), MaxWait)).Replica);
        Assert.False(Logs.Disk.DirectoryExists("/data/orders-0"));
    }

    [Fact]
    public async Task A_replica_that_ends_unexpectedly_is_started_again_from_its_log()
    {
        var replica = await AssignAsync();
        await Append(replica, TestAppend.Of(5));
        replica.Tell(PoisonPill.Instance, ActorRefs.NoSender);
        await UntilAsync(() => Replicas.TryFind("orders", 0, out var other) && !other.Actor.Equals(replica));
        Assert.Equal(At(5), (await Append(Replica0, TestAppend.Of(1))).BaseOffset);
    }

    [Fact]
    public async Task A_replica_that_ends_while_its_log_is_opened_leaves_the_log_to_the_next_one()
    {
        Logs.MayOpen.Reset();
        var replica = await AssignAsync();
        replica.Tell(PoisonPill.Instance, ActorRefs.NoSender);
        await UntilAsync(() => !Replicas.TryFind("orders", 0, out var found) || !found.Actor.Equals(replica));
        Logs.MayOpen.Set();
        await UntilAsync(() => Logs.Opened.Any(log => log.IsAbandoned || log.IsClosed));
        await UntilAsync(() => Replicas.TryFind("orders", 0, out _));
        Assert.Equal(ErrorCode.None, (await Append(Replica0, TestAppend.Of(1))).Error);
    }

    /// <summary>The region keeps messages to a stopping replica, and sends them to the next one.</summary>
    [Fact]
    public async Task A_replica_that_was_stopped_can_be_assigned_again_at_once()
    {
        var replica = await AssignAsync();
        await Append(replica, TestAppend.Of(5));
        for (var i = 0; i < 20; i++)
        {
            var stopped = new TaskCompletionSource<object>(TaskCreationOptions.RunContinuationsAsynchronously);
            Region.Tell(new ReplicaId(Orders, 0), new Replica.Stop(new(Orders, 0), Delete: false), ReceiverOf(stopped));
            Assert.IsType<Replica.Stopped>(await stopped.Task.WaitAsync(MaxWait));
            var assigned = new TaskCompletionSource<object>(TaskCreationOptions.RunContinuationsAsynchronously);
            Region.Tell(new ReplicaId(Orders, 0), Assignment(), ReceiverOf(assigned));
            Assert.IsType<Replica.Assigned>(await assigned.Task.WaitAsync(MaxWait));
        }
        Assert.Equal(At(5), (await Append(Replica0, TestAppend.Of(1))).BaseOffset);
    }

    private IActorRef ReceiverOf(TaskCompletionSource<object> message) => System.ActorOf(Props.Create(() => new Receiver(message)));

    private sealed class Receiver : ReceiveActor
    {
        public Receiver(TaskCompletionSource<object> message) => ReceiveAny(message.SetResult);
    }
}
