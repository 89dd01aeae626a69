using System.Collections.Concurrent;
using ActorBroker.Diagnostics;
using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using Akka.Actor;
using Akka.Dispatch;

namespace ActorBroker.Replicas;

/// <summary>
/// Group commit: flushes requested while another flush is running are batched together. A group has its own thread, so a flush never waits
/// behind reads or maintenance.
/// </summary>
/// <param name="durations">Counts the durations of the flushes. A group counts as one flush, and write-back as none.</param>
/// <param name="calls">Measures each call to the disk.</param>
internal sealed class FlushGroup(MessageDispatcher dispatcher, DurationCounts durations, DiskCalls calls, TimeProvider time)
{
    private readonly ConcurrentQueue<(PendingFlush Flush, IActorRef Replica)> _waiting = new();
    private int _running;

    /// <summary>The call to the disk that the group's thread is making.</summary>
    private int _call;
    private Action? _progressed;

    /// <summary>Flushes, then sends <see cref="Flushed"/> to the replica.</summary>
    public void Submit(PendingFlush flush, IActorRef replica)
    {
        _waiting.Enqueue((flush, replica));
        if (Interlocked.Exchange(ref _running, 1) == 0) dispatcher.Schedule(Run);
    }

    private void Run()
    {
        var flushes = new List<PendingFlush>();
        var replicas = new List<IActorRef>();
        do
        {
            while (_waiting.TryDequeue(out var next))
            {
                flushes.Add(next.Flush);
                replicas.Add(next.Replica);
            }
            if (flushes.Count > 0) Flush(flushes, replicas);
            flushes.Clear();
            replicas.Clear();
            // This write must be a full barrier. With a plain write, the processor could read the queue first. A flush submitted between
            // the two would see a running loop and start none, and this loop would end without it.
            Interlocked.Exchange(ref _running, 0);
        }
        while (!_waiting.IsEmpty && Interlocked.Exchange(ref _running, 1) == 0);
    }

    private void Flush(List<PendingFlush> flushes, List<IActorRef> replicas)
    {
        var started = time.GetTimestamp();
        _call = calls.Begin();
        try
        {
            PendingFlush.RunAll(flushes, _progressed ??= BeginNextCall);
        }
        catch (LogStorageException)
        {
            // PendingFlush.Failure has the error, and the replica takes its log offline.
        }
        finally
        {
            calls.End(_call);
        }
        if (flushes.Exists(static flush => flush.Step is null)) durations.Add(time.GetElapsedTime(started));
        for (var i = 0; i < flushes.Count; i++) replicas[i].Tell(new Flushed(flushes[i]), ActorRefs.NoSender);
    }

    private void BeginNextCall()
    {
        calls.End(_call);
        _call = calls.Begin();
    }

    /// <param name="Flush">The flush, which shows whether it has failed.</param>
    internal sealed record Flushed(PendingFlush Flush);
}
