using ActorBroker.Leading;
using ActorBroker.Protocol;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Coordinators;

/// <summary>Coordinates what is stored in one partition of an internal topic while this broker leads that partition. Each time the broker becomes
/// the leader, the coordinator loads its state from the log.</summary>
/// <remarks>It runs on when another broker becomes the leader, so that no request is lost in the mailbox of a stopped actor.</remarks>
/// <param name="loadBufferBytes">Bytes that are read at a time.</param>
internal abstract class PartitionCoordinator(int partition, int loadBufferBytes, ILogger log) : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan RetryLoadDelay = TimeSpan.FromSeconds(1);

    private sealed record RetryLoad
    {
        public static readonly RetryLoad Instance = new();
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected int Partition => partition;

    /// <summary>Null while another broker leads the partition.</summary>
    protected Leadership? Leadership { get; private set; }

    /// <summary>Reads the partition. It also sends <see cref="LogLoader.Committed"/> later.</summary>
    protected IActorRef? Loader { get; private set; }

    /// <summary>False: <see cref="Load"/> is called again later.</summary>
    protected virtual bool CanLoad => true;

    /// <summary>An empty state for a <see cref="LogLoader"/>.</summary>
    protected abstract ILoadedState NewState();

    /// <summary>Registers handlers for the requests that come while the state is not loaded.</summary>
    /// <param name="why">The error of each answer.</param>
    protected abstract void Refuse(ErrorCode why);

    /// <summary>Registers handlers for the requests that come when the state is loaded.</summary>
    protected abstract void Serve();

    /// <param name="records">The number of records in the log.</param>
    protected abstract void Loaded(ILoadedState state, long records);

    /// <summary>Forgets the state. Another broker may lead the partition now: the log refuses what this coordinator still appends, because of
    /// its epoch.</summary>
    protected abstract void Clear();

    /// <summary>An actor has stopped that a derived class watches.</summary>
    protected virtual void Stopped(IActorRef actor)
    {
    }

    protected override void PreStart() => Become(() => NotServing(ErrorCode.CoordinatorLoadInProgress)); // A Leadership is on its way.

    protected override void PostRestart(Exception reason)
    {
        Become(() => NotServing(ErrorCode.NotCoordinator)); // Another broker may lead the partition now.
        Context.Parent.Tell(new CoordinatorRunner.LoadAgain(partition));
    }

    /// <summary>Loads the state from the log, if this broker leads the partition.</summary>
    protected void Load()
    {
        if (Leadership is null || !CanLoad) return;
        StopLoader();
        Loader = Context.ActorOf(LogLoader.Props(Leadership, NewState(), loadBufferBytes, log));
    }

    /// <summary>Refuses requests until the state is loaded again.</summary>
    protected void LoadAgain()
    {
        Stop();
        Context.Parent.Tell(new CoordinatorRunner.LoadAgain(partition));
    }

    private void NotServing(ErrorCode why)
    {
        ReceiveLeadership();
        Receive<LogLoader.Loaded>(
            loaded =>
            {
                Become(Serving);
                Loaded(loaded.State, loaded.Records);
            },
            _ => Sender.Equals(Loader));
        Receive<LogLoader.Failed>(
            failed =>
            {
                Log.LoadFailed(log, failed.Cause, failed.Error, Leadership!.Log.Partition);
                Timers.StartSingleTimer(RetryLoad.Instance, RetryLoad.Instance, RetryLoadDelay);
            },
            _ => Sender.Equals(Loader));
        Receive<RetryLoad>(_ => Load());
        Refuse(why);
        ReceiveAny(static _ => { });
    }

    private void Serving()
    {
        ReceiveLeadership();
        Serve();
        ReceiveAny(static _ => { });
    }

    private void ReceiveLeadership()
    {
        Receive<Leadership>(Begin);
        Receive<CoordinatorRunner.Resign>(_ => Stop());
        Receive<Terminated>(stopped => Stopped(stopped.ActorRef));
    }

    /// <summary>Loads again also if this broker was the leader before: another one may have led the partition in between.</summary>
    private void Begin(Leadership leadership)
    {
        Stop();
        Leadership = leadership;
        Become(() => NotServing(ErrorCode.CoordinatorLoadInProgress));
        Load();
    }

    private void Stop()
    {
        Leadership = null;
        StopLoader();
        Timers.CancelAll();
        Clear();
        Become(() => NotServing(ErrorCode.NotCoordinator));
    }

    private void StopLoader()
    {
        if (Loader is not null) Context.Stop(Loader);
        Loader = null;
    }
}
