using System.Collections.Concurrent;
using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Metrics;
using Akka.Actor;
using Akka.Dispatch;

namespace ActorBroker.Replicas;

/// <summary>
/// Group commit: flushes that replicas request while another flush runs go to the disk together. A group has its own thread, so a
/// flush never waits behind reads or maintenance.
/// </summary>
/// <param name="durations">Counts the durations of the flushes. A group counts as one flush, and write-back as none.</param>
internal sealed class FlushGroup(MessageDispatcher dispatcher, DurationCounts durations, TimeProvider time)
{
    private readonly ConcurrentQueue<(PendingFlush Flush, IActorRef Replica)> _waiting = new();
    private int _running;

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
        try
        {
            PendingFlush.RunAll(flushes);
        }
        catch (LogStorageException)
        {
            // PendingFlush.Failure has the error, and the replica takes its log offline.
        }
        if (flushes.Exists(static flush => flush.Step is null)) durations.Add(time.GetElapsedTime(started));
        for (var i = 0; i < flushes.Count; i++) replicas[i].Tell(new Flushed(flushes[i]), ActorRefs.NoSender);
    }

    /// <param name="Flush">The flush, which shows whether it has failed.</param>
    internal sealed record Flushed(PendingFlush Flush);
}
