using Akka.Dispatch;

namespace ActorBroker.Tests.Simulation.Simulator.World;

/// <summary>Makes the disks of a host slow, or makes them hang.</summary>
/// <remarks>The world has one thread, so a call to the disk can't block. Instead, the work that would wait for the disk starts late.
/// Reads and writes on other threads go to the page cache, and are not delayed.</remarks>
/// <param name="flushCount">Returns how many files the host has flushed.</param>
internal sealed class DiskDelay(SimulatedWorld world, Func<int> flushCount)
{
    private readonly List<Action> _waiting = [];

    /// <summary>The voter flushes inside its actor, so it handles no message until this time.</summary>
    private TimeSpan _voterBusyUntil;

    /// <summary>How long each piece of work waits; zero if the disks are healthy.</summary>
    public TimeSpan Latency { get; set; }

    /// <summary>False if the controller's journal is on a disk of its own, which stays healthy.</summary>
    public bool AffectsJournal { get; set; } = true;

    /// <summary>Makes the disks healthy, and starts all work that waits.</summary>
    public void End()
    {
        Latency = TimeSpan.Zero;
        _voterBusyUntil = TimeSpan.Zero;
        foreach (var start in _waiting) start();
        _waiting.Clear();
    }

    /// <summary>Schedules a flush, or the work of a data directory's queue.</summary>
    public void ScheduleLogWork(SimulatedNode node, IRunnable work) => StartAfter(Latency, node, work);

    public void ScheduleVoter(SimulatedNode node, IRunnable mailbox)
    {
        if (Latency == TimeSpan.Zero || !AffectsJournal)
        {
            world.Add(node, mailbox);
            return;
        }
        StartAfter(_voterBusyUntil - world.Now, node, new ActionRunnable(() =>
        {
            var flushes = flushCount();
            mailbox.Run();
            if (flushCount() > flushes) _voterBusyUntil = world.Now + Latency;
        }));
    }

    private void StartAfter(TimeSpan delay, SimulatedNode node, IRunnable work)
    {
        if (delay <= TimeSpan.Zero)
        {
            world.Add(node, work);
            return;
        }
        Action start = () => world.Add(node, work);
        _waiting.Add(start);
        world.Schedule(delay, () =>
        {
            if (_waiting.Remove(start)) start();
        });
    }
}
