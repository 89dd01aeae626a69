using ActorBroker.Configuration;
using ActorBroker.Core.Replicas;
using ActorBroker.Journal;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Logs;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Replicas.Regions;
using ActorBroker.Tests.Actors.Controller;
using ActorBroker.Tests.Actors.Replicas;
using Akka.Actor;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Actors.Logs;

/// <summary>The cleaner of a data directory with one real replica.</summary>
public sealed class LogCleanerTests : ReplicaTest
{
    private static readonly LogConfig Compacted = Kept with
    {
        CleanupCompact = true,
        CleanupDelete = false,
        SegmentBytes = 10_000,
        MinCleanableDirtyRatio = 0,
    };

    private const int SegmentRecords = 10;

    private bool IsCompacted => TheLog.LogEndOffset - TheLog.Compaction.CleanedUpTo <= SegmentRecords;

    private PartitionLog TheLog => Assert.Single(Logs.Opened);

    private static bool IsRewritten(string path) =>
        SegmentName.TryParseId(Path.GetFileName(path), out var id, out var suffix) && id.Serial > 0 && suffix == SegmentName.Log;

    [Fact]
    public async Task Appends_and_reads_are_answered_while_a_log_is_compacted()
    {
        var replica = await AssignAsync(Assignment(Compacted));
        await FillAsync(replica, batches: 100);
        var begins = new TaskCompletionSource();
        var mayEnd = new ManualResetEventSlim();
        Logs.Disk.FailFlush = path =>
        {
            if (!IsRewritten(path)) return false;
            begins.TrySetResult();
            mayEnd.Wait(MaxWait);
            return false;
        };
        StartCleaner();
        await begins.Task.WaitAsync(MaxWait);
        await FillAsync(replica, batches: 100);
        var read = await Read(replica, TestRead.At(0));
        Assert.Equal((ErrorCode.None, new Offset(0)), (read.Error, read.Range!.FirstOffset));
        Assert.Equal(Offset.Zero, TheLog.Compaction.CleanedUpTo);
        mayEnd.Set();
        await UntilAsync(() => IsCompacted);
        Assert.True(TheLog.SizeBytes < 3 * Compacted.SegmentBytes);
        Assert.NotEmpty(read.Range.ToArray()); // The reader still has the old segment.
        read.Release();
        Assert.Equal(new Offset(200), (await Append(replica, TestAppend.Of(1, key: "a"))).BaseOffset);
    }

    [Fact]
    public async Task A_follower_compacts_its_log_too()
    {
        var replica = await AssignAsync(Assignment(Compacted));
        await FillAsync(replica, batches: 100);
        await AssignAsync(Assignment(Compacted, epoch: new Epoch(1), replicas: [One, Two], leader: Two));
        StartCleaner();
        await UntilAsync(() => IsCompacted);
    }

    [Fact]
    public async Task A_changed_backoff_survives_a_restart_of_the_cleaner()
    {
        var replica = await AssignAsync(Assignment(Compacted));
        await FillAsync(replica, batches: 100);
        var clock = new ClockThatFailsOnce();
        var cleaner = StartCleaner(Parts with { Time = clock }, backoffMs: (int)TimeSpan.MillisecondsPerDay);
        cleaner.Tell(new LogCleaner.ChangeBackoff(TimeSpan.FromMilliseconds(10)));
        await UntilAsync(() => IsCompacted);
        Assert.True(clock.HasFailed);
    }

    [Fact]
    public async Task Compaction_reads_and_writes_no_more_bytes_per_second_than_allowed()
    {
        var replica = await AssignAsync(Assignment(Compacted));
        await FillAsync(replica, batches: 100); // 100 kB, which are read twice.
        var start = TimeProvider.System.GetTimestamp();
        StartCleaner(Parts with { Quota = new RateQuota { PerSecond = 100_000 } });
        await UntilAsync(() => TheLog.Compaction.CleanedUpTo > Offset.Zero);
        // The quota allows the bytes of one second at once.
        Assert.True(TimeProvider.System.GetElapsedTime(start) > TimeSpan.FromSeconds(0.5));
    }

    [Fact]
    public async Task On_a_full_disk_the_log_works_without_compaction()
    {
        var replica = await AssignAsync(Assignment(Compacted));
        await FillAsync(replica, batches: 100);
        var attempts = 0;
        Logs.Disk.Fault = path => IsRewritten(path) && ++attempts > 0
            ? new IOException("No space left on device", 28)
            : null;
        StartCleaner();
        await UntilAsync(() => attempts > 0);
        Assert.Equal(ErrorCode.None, (await Append(replica, TestAppend.Of(1, key: "a"))).Error);
    }

    [Fact]
    public async Task The_logs_of_a_directory_are_compacted_although_one_can_not_be_read()
    {
        var replica = await AssignAsync(Assignment(Compacted));
        await FillAsync(replica, batches: 100);
        using var unreadable = OpenAgain(new TopicPartition("unreadable", 0), Compacted with { MinCompactionLagMs = 1 });
        Logs.Disk.Fault = path => path.StartsWith(unreadable.Directory, StringComparison.Ordinal)
            ? new UnauthorizedAccessException()
            : null;
        StartCleaner(Parts with { Logs = () => [unreadable, TheLog] });
        await UntilAsync(() => IsCompacted);
    }

    [Fact]
    public async Task A_corrupt_batch_is_recorded_and_pauses_compaction()
    {
        var replica = await AssignAsync(Assignment(Compacted));
        await FillAsync(replica, batches: 100);
        Logs.Disk.FlipBit(Path.Combine(TheLog.Directory, "00000000000000000000.log"), 8 * 500);
        StartCleaner();
        await UntilAsync(() => TheLog.Damage.Contains(Offset.Zero));
        Assert.Null(TheLog.FindDirty(long.MaxValue));
        Assert.Equal(Offset.Zero, TheLog.Compaction.CleanedUpTo);
    }

    /// <summary>Each attempt reads the log before it fails.</summary>
    [Fact]
    public async Task After_each_failure_the_next_attempt_follows_later_up_to_a_day()
    {
        var replica = await AssignAsync(Assignment(Compacted));
        await FillAsync(replica, batches: 100);
        Logs.Disk.Fault = path => IsRewritten(path) ? new IOException("Too many open files", 24) : null;
        var clock = new TestClock();
        var lines = new LogLines();
        StartCleaner(Parts with { Time = clock, Log = lines });
        foreach (var minutes in new[] { 5, 10, 20, 40, 80, 160, 320, 640, 1280, 1440 })
        {
            var delay = TimeSpan.FromMinutes(minutes);
            await UntilAsync(() => lines.Has($"retrying in {delay}"));
            clock.Now += delay;
        }
        await UntilAsync(() => lines.Count($"retrying in {TimeSpan.FromDays(1)}") == 2);
    }

    [Fact]
    public async Task A_replica_that_refuses_a_compacted_segment_gets_the_next_one_after_a_pause()
    {
        const int BackoffMs = 100, Attempts = 5;
        var replica = await AssignAsync(Assignment(Compacted));
        await FillAsync(replica, batches: 20);
        var region = new RefusingRegion();
        var start = TimeProvider.System.GetTimestamp();
        StartCleaner(Parts with { Region = region }, BackoffMs);
        await UntilAsync(() => region.Refused >= Attempts);
        Assert.True(TimeProvider.System.GetElapsedTime(start) > (Attempts - 1) * TimeSpan.FromMilliseconds(BackoffMs));
    }

    /// <summary>The replicas refuse the segments, so the first queue is due at every search.</summary>
    [Fact]
    public async Task A_queue_that_is_always_due_does_not_keep_another_from_its_turn()
    {
        var queue = Kept with { SegmentBytes = 10_000, DeletesConsumed = true, CompactsFinished = true };
        using var first = OpenAgain(new TopicPartition("a", 0), queue);
        using var second = OpenAgain(new TopicPartition("z", 0), queue);
        first.Compaction.Finished = second.Compaction.Finished =
            new(Offset.Zero, [new(new(new(1), new(2 * SegmentRecords)), Level: 0)], Epoch.Zero, LevelOf);
        var region = new RefusingRegion();
        StartCleaner(Parts with { Logs = () => [first, second], Region = region });
        await UntilAsync(() => region.LastRefused == second);

        static byte LevelOf(in RecordView record) => 0;
    }

    /// <summary>A log with closed segments, of which the process has read nothing yet.</summary>
    private PartitionLog OpenAgain(TopicPartition partition, LogConfig config)
    {
        var place = new LogPlace(Logs.Disk, "/data/" + partition, partition, new TopicId(8));
        using (var log = PartitionLog.Open(place, config, default, 0, NullLogger.Instance))
        {
            for (var i = 0; i < 2 * SegmentRecords; i++)
            {
                var append = TestAppend.Of(1, key: "a", valueBytes: 930);
                log.Append(append.Batch, append.Header, Epoch.Zero, 0);
            }
            log.Close(clean: true);
        }
        var checkpoint = new LogCheckpoint { HighWatermark = new(2 * SegmentRecords) };
        return PartitionLog.Open(place, config, checkpoint, 0, NullLogger.Instance);
    }

    private CleanerParts Parts => new(
        "/data", () => Logs.Opened,
        new DiskQueues(System.Dispatchers.Lookup(ReplicaDispatchers.Log), threadsPerDirectory: 1, TimeProvider.System), Region,
        new RateQuota { PerSecond = RateQuota.Unlimited }, TimeProvider.System, NullLogger.Instance);

    private IActorRef StartCleaner(CleanerParts? parts = null, int backoffMs = 10) => System.ActorOf(LogCleaner.Props(
        parts ?? Parts,
        new CleanerOptions(TimeSpan.FromMilliseconds(backoffMs), KeyBytes: 10_000, RateQuota.Unlimited)));

    /// <summary>Appends batches of a kilobyte with the same key, in several segments, and waits until the closed ones are
    /// flushed.</summary>
    private async Task FillAsync(IActorRef replica, int batches)
    {
        for (var i = 0; i < batches; i++)
            Assert.Equal(ErrorCode.None, (await Append(replica, TestAppend.Of(1, key: "a", valueBytes: 930))).Error);
        await UntilAsync(() => TheLog.UnflushedRecords <= SegmentRecords);
    }

    private sealed class TestClock : TimeProvider
    {
        private long _ticks;

        public TimeSpan Now
        {
            get => new(Volatile.Read(ref _ticks));
            set => Volatile.Write(ref _ticks, value.Ticks);
        }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }

    /// <summary>Makes the first search of the cleaner throw, so that the actor restarts.</summary>
    private sealed class ClockThatFailsOnce : TimeProvider
    {
        public bool HasFailed { get; private set; }

        public override DateTimeOffset GetUtcNow()
        {
            if (HasFailed) return base.GetUtcNow();
            HasFailed = true;
            throw new InvalidOperationException("The clock has failed.");
        }
    }

    /// <summary>Its replicas accept no compacted segment.</summary>
    private sealed class RefusingRegion : IReplicaRegion
    {
        private int _refused;

        public int Refused => Volatile.Read(ref _refused);

        public PartitionLog? LastRefused { get; private set; }

        public void Tell(ReplicaId replica, object message, IActorRef? sender)
        {
            if (message is not Replica.ReplaceSegments replace) return;
            LastRefused = replace.By.Log;
            Interlocked.Increment(ref _refused);
            sender!.Tell(new Replica.SegmentsReplaced(replace.By, false), ActorRefs.NoSender);
        }

        public void AskRunning(IActorRef asker) => throw new NotSupportedException();

        public void Watch(IActorContext watcher) => throw new NotSupportedException();

        public void Close() => throw new NotSupportedException();
    }
}
