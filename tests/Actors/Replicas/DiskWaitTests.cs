using System.Collections.Concurrent;
using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;

namespace ActorBroker.Tests.Actors.Replicas;

/// <summary>Only the threads of <c>log-dispatcher</c> wait for the disk.</summary>
public sealed class DiskWaitTests : ReplicaTest
{
    private const int BatchBytes = 1 << 20;

    /// <summary>The threads of the pool run replicas and connections.</summary>
    private static bool IsServingThread => Thread.CurrentThread.IsThreadPoolThread;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_serving_thread_reads_a_cold_segment_or_its_frames(bool onlyCommitted)
    {
        var replica = await AssignAsync(Assignment(Kept with { SegmentBytes = 1 << 20 }));
        for (var i = 0; i < 150; i++) await Append(replica, TestAppend.Of(1, valueBytes: Frame.FullBytes));
        var loadedByServingThread = new ConcurrentDictionary<string, bool>();
        Logs.Disk.WatchReads(path =>
        {
            if (loadedByServingThread.ContainsKey(path)) return;
            DiskWaits.ThrowIfRefused();
            loadedByServingThread[path] = IsServingThread;
        });

        var read = TestRead.At(10);
        read.OnlyCommitted = onlyCommitted;
        read.MaxBytes = 2 * Frame.FullBytes; // After a large read, the next segment would be read ahead.
        Assert.Equal(new Offset(10), (await Read(replica, read)).Range!.FirstOffset);
        read.Release();
        Assert.Equal([".frames", ".log"], loadedByServingThread.Keys.Select(Path.GetExtension).Order());
        Assert.DoesNotContain(true, loadedByServingThread.Values);
    }

    [Fact]
    public async Task A_backlog_that_is_read_ahead_is_sent_up_to_its_first_corrupt_batch()
    {
        var replica = await AssignAsync();
        for (var i = 0; i < 5; i++) await Append(replica, TestAppend.Of(1, valueBytes: BatchBytes));
        Logs.Disk.FlipBit(Logs.Opened.Single().Segments.Active.Path, 8 * ((3 * BatchBytes) + (BatchBytes / 2)));
        await Task.Delay(TimeSpan.FromMilliseconds(VerifiedBytes.FreshMs + 100));
        var isCold = true;
        Logs.Disk.WatchReads(_ =>
        {
            if (isCold) DiskWaits.ThrowIfRefused();
            isCold = false;
        });

        List<(ErrorCode, long?)> responses = [];
        for (var offset = 0; offset < 4; offset++)
        {
            var read = TestRead.At(offset);
            read.MaxBytes = BatchBytes + 1000;
            responses.Add(((await Read(replica, read)).Error, read.Range?.EndOffset.Value));
            read.Release();
        }

        Assert.Equal([(ErrorCode.None, 1), (ErrorCode.None, 2), (ErrorCode.None, 3), (ErrorCode.KafkaStorageError, null)], responses);
    }

    [Fact]
    public async Task A_read_that_waited_for_the_disk_is_refused_if_the_leader_epoch_has_ended_meanwhile()
    {
        var replica = await AssignAsync();
        await Append(replica, TestAppend.Of(1));
        using var mayRead = new ManualResetEventSlim();
        var waits = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Logs.Disk.WatchReads(_ =>
        {
            DiskWaits.ThrowIfRefused();
            waits.TrySetResult();
            mayRead.Wait(MaxWait);
        });
        var read = TestRead.At(0);
        read.KnownEpoch = Epoch.Zero;
        replica.Tell(read, ActorRefs.NoSender);
        await waits.Task.WaitAsync(MaxWait);
        await replica.Ask<Replica.Assigned>(Assignment(epoch: new Epoch(1)), MaxWait);
        mayRead.Set();
        Assert.Equal((ErrorCode.FencedLeaderEpoch, null), ((await read.Reply).Error, read.Range));
    }

    [Fact]
    public async Task No_serving_thread_opens_an_idle_log_for_an_append()
    {
        var replica = await AssignAsync();
        await Append(replica, TestAppend.Of(1));
        Assert.True(Logs.Opened.Single().Segments.Active.LogFile.TryClose());
        var writes = WatchWrites(static () => { });
        Assert.Equal(ErrorCode.None, (await Append(replica, TestAppend.Of(1))).Error);
        Assert.Equal([false], writes);
    }

    [Fact]
    public async Task No_serving_thread_writes_the_manifest_for_a_new_leader_epoch()
    {
        var replica = await AssignAsync();
        var writes = WatchWrites(static () => { });
        for (var epoch = 0; epoch < 2; epoch++)
        {
            await replica.Ask<Replica.Assigned>(Assignment(epoch: new Epoch(epoch)), MaxWait);
            for (var i = 0; i < 2; i++) await Append(replica, TestAppend.Of(1));
        }
        Assert.Equal([false, true, false, true], writes);
    }

    [Fact]
    public async Task No_serving_thread_writes_to_a_log_that_is_far_ahead_of_its_disk()
    {
        var replica = await AssignAsync();
        await Append(replica, TestAppend.Of(1));
        using var mayWriteBack = new ManualResetEventSlim();
        var writes = WatchWrites(() => mayWriteBack.Wait(MaxWait));
        const int Ahead = (WriteBack.MinStepBytes + WriteBack.BehindBytes) / BatchBytes;
        for (var i = 0; i < Ahead + 2; i++) await Append(replica, TestAppend.Of(1, valueBytes: BatchBytes));
        Assert.Equal([.. Enumerable.Repeat(true, Ahead), false, false], writes);

        mayWriteBack.Set();
        await UntilAsync(() => !Logs.Opened.Single().Flushes.IsWriteBackDue);
    }

    [Fact]
    public async Task A_failed_write_back_takes_the_replica_offline()
    {
        var replica = await AssignAsync();
        WatchWrites(static () => throw FaultyFileSystem.InputOutputError("orders-0"));
        await Append(replica, TestAppend.Of(1, valueBytes: WriteBack.MinStepBytes));
        await UntilAsync(() => Logs.Opened.Single().IsOffline);
        Assert.Equal(ErrorCode.KafkaStorageError, (await Append(replica, TestAppend.Of(1))).Error);
    }

    [Fact]
    public async Task A_flush_waits_neither_for_reads_nor_for_the_flush_of_a_closed_segment()
    {
        var queue = new DiskQueue(System.Dispatchers.Lookup(ReplicaDispatchers.Log), maxThreads: 1, TimeProvider.System);
        using var bulk = Logs.Open(new("bulk", 0), new(8), Kept);
        using var quiet = Logs.Open(Orders0, Orders, Kept);
        foreach (var log in new[] { bulk, quiet })
        {
            var append = TestAppend.Of(1);
            log.Append(append.Batch, append.Header, Epoch.Zero, nowMs: 0);
        }
        var mayEnd = new ManualResetEventSlim();
        Logs.Disk.FailFlush = path => path.Contains("bulk", StringComparison.Ordinal) && !mayEnd.Wait(MaxWait);
        var slow = bulk.BeginFlush();
        var fast = quiet.BeginFlush();

        queue.Schedule(() => mayEnd.Wait(MaxWait));
        queue.BulkFlushes.Submit(slow, ActorRefs.Nobody);
        queue.Flushes.Submit(fast, ActorRefs.Nobody);
        await UntilAsync(() => fast.IsDone);
        Assert.False(slow.IsDone || slow.Failure is not null);
        mayEnd.Set();
        await UntilAsync(() => slow.IsDone);
    }

    [Fact]
    public async Task A_read_that_has_not_returned_shows_in_the_samples_of_its_disk()
    {
        var queue = new DiskQueue(System.Dispatchers.Lookup(ReplicaDispatchers.Log), maxThreads: 1, TimeProvider.System);
        var mayEnd = new ManualResetEventSlim();
        queue.Load(() => mayEnd.Wait(MaxWait));
        await UntilAsync(() => queue.Sample().LongestRead > TimeSpan.Zero);
        mayEnd.Set();
        await UntilAsync(() => queue.Sample().LongestRead == TimeSpan.Zero);
    }

    [Fact]
    public async Task Writes_take_turns_with_the_other_work_of_a_disk()
    {
        var queue = new DiskQueue(System.Dispatchers.Lookup(ReplicaDispatchers.Log), maxThreads: 1, TimeProvider.System);
        var done = new ConcurrentQueue<char>();
        queue.Schedule(() =>
        {
            foreach (var work in "oooww") queue.Schedule(() => done.Enqueue(work), isWrite: work == 'w');
        });
        await UntilAsync(() => done.Count == 5);
        Assert.Equal("wowoo", string.Concat(done));
    }

    [Fact]
    public async Task No_serving_thread_repeats_a_read_that_has_failed_on_the_disk()
    {
        var replica = await AssignAsync();
        await Append(replica, TestAppend.Of(1));
        var readers = new ConcurrentQueue<bool>();
        Logs.Disk.WatchReads(path =>
        {
            DiskWaits.ThrowIfRefused();
            readers.Enqueue(IsServingThread);
            throw FaultyFileSystem.InputOutputError(path);
        });
        Assert.Equal(ErrorCode.KafkaStorageError, (await Read(replica, TestRead.At(0))).Error);
        Assert.DoesNotContain(true, readers);
    }

    /// <returns>For each write to a segment, whether a serving thread made it.</returns>
    private ConcurrentQueue<bool> WatchWrites(Action onWriteBack)
    {
        var writes = new ConcurrentQueue<bool>();
        Logs.Disk.Watch = call =>
        {
            if (call.Kind == FileCallKind.WriteBack) onWriteBack();
            if (call.Kind == FileCallKind.Write && call.Path.EndsWith(".log", StringComparison.Ordinal)) writes.Enqueue(IsServingThread);
        };
        return writes;
    }
}
