using Akka.Actor;
using Akka.Cluster.Sharding;

namespace ActorBroker.Replicas.Regions;

/// <summary>The region's entity for one replica. Starts a <see cref="ReplicaActor"/> with the first <see cref="Replica.Assign"/>, and after
/// a failure a new actor with the last <see cref="Replica.Assign"/>. Ends when the replica has been stopped.</summary>
/// <remarks>The new actor starts from the log, because the state of the failed actor may be the cause of the failure. It inherits
/// only the <see cref="Replica.LastProposal"/>.</remarks>
internal sealed class ReplicaSupervisor(ReplicaEnvironment environment, Props replicaProps) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);
    private static readonly OneForOneStrategy StopsFailed = new(static _ => Directive.Stop);

    private IActorRef? _replica;
    private (Replica.Assign Assign, IActorRef Asker)? _assigned;
    private (ReplicaId Replica, IActorRef Asker)? _stopping;
    private Replica.LastProposal? _lastProposal;

    /// <summary>The assignment of a replica whose log still has to be deleted. If its actor ends first, one more is started for
    /// that.</summary>
    private (Replica.Assign Assign, Replica.Stop Stop)? _undeleted;

    /// <summary>The current actor was stopped at its own request, and has not failed.</summary>
    private bool _isReopening;

    /// <summary>All replicas share their props, because Akka interprets an expression to create them.</summary>
    public static Props Props(ReplicaEnvironment environment)
    {
        var replicaProps = ReplicaActor.Props(environment);
        return Akka.Actor.Props.Create(() => new ReplicaSupervisor(environment, replicaProps));
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override SupervisorStrategy SupervisorStrategy() => StopsFailed;

    /// <summary>A <see cref="ReceiveActor"/> would build its table of handlers for each of thousands of replicas.</summary>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Replica.Assign assign:
                _assigned = (assign, Sender);
                _undeleted = null;
                (_replica ??= Start()).Forward(assign);
                break;
            case Replica.Stop stop: Stop(stop); break;
            case Replica.Stopped: _undeleted = null; break; // The log is closed. Terminated follows, and then the actor's name is free.
            case Replica.Assigned: break; // The actor that was started for a deletion has opened the log.
            case Replica.LastProposal proposal: _lastProposal = proposal; break;
            case Replica.Reopen:
                if (_assigned is null || !Sender.Equals(_replica)) break;
                _isReopening = true;
                Context.Stop(_replica);
                break;
            case Terminated: ReplicaEnded(); break;
            case Restart:
                if (_assigned is var (last, asker) && _replica is null) (_replica = Start()).Tell(last, asker);
                break;
            default:
                if (_replica is not null) _replica.Forward(message);
                else if (_assigned is null) Passivate();
                break;
        }
    }

    private IActorRef Start()
    {
        var replica = Context.Watch(Context.ActorOf(replicaProps, "replica"));
        if (_lastProposal is not null) replica.Tell(_lastProposal, Self);
        return replica;
    }

    private void Stop(Replica.Stop stop)
    {
        if (stop.Delete && _assigned is var (assign, _)) _undeleted = (assign, stop);
        _assigned = null;
        _stopping = (stop.Replica, Sender);
        if (_replica is null) ReplicaEnded();
        else _replica.Tell(stop, Self);
    }

    private void ReplicaEnded()
    {
        _replica = null;
        if (_assigned is var (assign, _))
        {
            if (!_isReopening) Log.Restarted(environment.Log, assign.Id);
            _isReopening = false;
            Timers.StartSingleTimer(new Restart(), new Restart(), RestartDelay);
        }
        else if (_undeleted is var (last, stop))
        {
            _undeleted = null;
            _replica = Start();
            _replica.Tell(last, Self);
            _replica.Tell(stop, Self);
        }
        else End();
    }

    /// <summary>Passivates before it answers. When the asker sends the next <see cref="Replica.Assign"/>, the region then already knows
    /// that this entity ends, and starts a new entity.</summary>
    private void End()
    {
        Passivate();
        if (_stopping is var (replica, asker)) asker.Tell(new Replica.Stopped(replica));
        _stopping = null;
    }

    private static void Passivate() => Context.Parent.Tell(new Passivate(PoisonPill.Instance));

    private sealed record Restart;
}
