using System.Reflection;
using ActorBroker.Replicas;
using Akka.Dispatch;

namespace ActorBroker.Tests.Simulation.Simulator.World;

/// <summary>Makes the disks of a host slow, or makes them hang.</summary>
/// <remarks>Group commits and the broker's probes of a disk really block in their call, as a <see cref="Coroutine"/>, so the broker can
/// measure them. Other disk work may hold a lock during its calls, so it starts late instead. Reads and writes on the threads of actors go
/// to the page cache, and are not delayed.</remarks>
internal sealed class DiskDelay : IDisposable
{
    private readonly SimulatedWorld _world;
    private readonly FaultyFileSystem _disk;

    /// <summary>Each item continues a piece of work that waits for the disk.</summary>
    private readonly List<Action> _waiting = [];

    /// <summary>The coroutines that have not ended, with the disk's number of flushes when each was last resumed.</summary>
    private readonly Dictionary<Coroutine, int> _coroutines = [];

    /// <summary>The voter flushes inside its actor, so it handles no message until this time.</summary>
    private TimeSpan _voterBusyUntil;

    public DiskDelay(SimulatedWorld world, FaultyFileSystem disk)
    {
        _world = world;
        _disk = disk;
        disk.BeforeStartFlush = _ => Block();
        disk.Watch = call =>
        {
            if (call.Kind == FileCallKind.Flush && call.Path.EndsWith(DiskProbe.FileName, StringComparison.Ordinal)) Block();
        };
    }

    /// <summary>How long each piece of work waits; zero if the disks are healthy.</summary>
    public TimeSpan Latency { get; set; }

    /// <summary>False if the controller's journal is on a disk of its own, which stays healthy.</summary>
    public bool AffectsJournal { get; set; } = true;

    /// <summary>Makes the disks healthy, and continues all work that waits.</summary>
    public void End()
    {
        Latency = TimeSpan.Zero;
        _voterBusyUntil = TimeSpan.Zero;
        foreach (var proceed in _waiting) proceed();
        _waiting.Clear();
    }

    /// <summary>Lets the threads of crashed processes end. The world must have ended.</summary>
    public void Dispose()
    {
        Latency = TimeSpan.Zero;
        foreach (var coroutine in _coroutines.Keys.ToArray()) Resume(coroutine);
    }

    /// <summary>Schedules a flush, a probe, or the work of a data directory's queue.</summary>
    public void ScheduleLogWork(SimulatedNode node, IRunnable work)
    {
        if (Latency > TimeSpan.Zero && CanBlock(work)) _world.Add(node, new ActionRunnable(() => Start(work)));
        else StartAfter(Latency, node, work);
    }

    public void ScheduleVoter(SimulatedNode node, IRunnable mailbox)
    {
        if (Latency == TimeSpan.Zero || !AffectsJournal)
        {
            _world.Add(node, mailbox);
            return;
        }
        StartAfter(_voterBusyUntil - _world.Now, node, new ActionRunnable(() =>
        {
            var flushes = _disk.Flushes;
            mailbox.Run();
            if (_disk.Flushes > flushes) _voterBusyUntil = _world.Now + Latency;
        }));
    }

    /// <summary>Akka wraps a scheduled action in runnables that don't expose it.</summary>
    private static bool CanBlock(object? work) => work switch
    {
        Action { Target: { } owner } => owner is FlushGroup || owner.GetType().DeclaringType == typeof(DiskProbe),
        IRunnable => work.GetType().GetFields(BindingFlags.Instance | BindingFlags.NonPublic).Any(field => CanBlock(field.GetValue(work))),
        _ => false,
    };

    private void Start(IRunnable work)
    {
        var coroutine = new Coroutine(work.Run);
        _coroutines.Add(coroutine, -1);
        Resume(coroutine);
    }

    private void Resume(Coroutine coroutine)
    {
        coroutine.Resume();
        if (!coroutine.IsDone) return;
        _coroutines.Remove(coroutine);
        coroutine.Dispose();
    }

    /// <summary>A group commit starts the flushes of all its files before it completes any. It waits only once for all of them.</summary>
    private void Block()
    {
        if (Latency == TimeSpan.Zero || Coroutine.Current is not { } coroutine || _coroutines[coroutine] == _disk.Flushes) return;
        StartAfter(Latency, SimulatedNode.Current!, new ActionRunnable(() => Resume(coroutine)));
        coroutine.Suspend();
        _coroutines[coroutine] = _disk.Flushes;
    }

    private void StartAfter(TimeSpan delay, SimulatedNode node, IRunnable work)
    {
        if (delay <= TimeSpan.Zero)
        {
            _world.Add(node, work);
            return;
        }
        Action proceed = () => _world.Add(node, work);
        _waiting.Add(proceed);
        _world.Schedule(delay, () =>
        {
            if (_waiting.Remove(proceed)) proceed();
        });
    }
}
