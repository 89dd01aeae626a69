using ActorBroker.Protocol;
using Akka.Actor;
using Microsoft.Extensions.Logging;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Controller;

/// <summary>The settings and dependencies of a <see cref="ControllerNode"/>.</summary>
/// <param name="Controller">Starts a <see cref="ControllerActor"/>.</param>
/// <param name="RestartDelay">The delay before a controller that has failed or lost its epoch is started again. It doubles with each
/// further stop, up to <see cref="ControllerNode.LongestDelays"/> times. Each broker has a different delay, so that two rivals don't keep
/// the same pace.</param>
/// <param name="Cluster">The cluster, or null if the broker runs without a cluster.</param>
/// <param name="Retry">The time after which a <see cref="ControllerClient"/> retries a request.</param>
/// <param name="ControllerIs">Is called with the controller's broker, or with none, whenever the controller may have changed.</param>
internal sealed record ControllerNodeParts(
    BrokerId Self, Props Controller, TimeSpan RestartDelay, ControllerCluster? Cluster, TimeSpan Retry, Action<BrokerId> ControllerIs,
    TimeProvider Time, ILogger Log);

/// <summary>
/// <c>/user/controller</c> on each broker: forwards the broker's messages to the controller, wherever it runs, and runs a
/// <see cref="ControllerActor"/> when there is none. It depends only on Akka.Remote and a majority of the voters.
/// </summary>
/// <remarks>
/// <list type="table">
/// <listheader><term>state of this node</term><description>transitions</description></listheader>
/// <item><term>seeks: asks the voters for the controller</term><description>a controller announces itself → <b>follows</b>.
/// <see cref="Core.Membership.PreVote"/> allows it → <b>candidate</b></description></item>
/// <item><term>follows</term><description>the controller is silent, its process has ended, or its node seeks →
/// <b>seeks</b></description></item>
/// <item><term>candidate</term><description><see cref="ControllerActor.Elected"/> → <b>controller</b>. A
/// controller announces itself → <b>follows</b>. The pre-vote has no majority any more → <b>seeks</b></description></item>
/// <item><term>controller</term><description>one of a higher epoch announces itself → <b>follows</b>. The actor has stopped →
/// <b>seeks</b>, and is no candidate for a while</description></item>
/// </list>
/// A broker that is alone is always a candidate.
/// </remarks>
internal sealed partial class ControllerNode : ReceiveActor, IWithTimers
{
    public const string Name = "controller";

    public const int LongestDelays = 8;

    private readonly ControllerNodeParts _parts;
    private readonly long _started;

    /// <summary>Requests that wait until the controller is known.</summary>
    private readonly WaitingRequests _waiting;
    private (BrokerHeartbeat Message, IActorRef Sender)? _lastHeartbeat;

    /// <summary>The controller, as far as this node knows.</summary>
    private IActorRef _controller = ActorRefs.Nobody;
    private Epoch _epoch = Epoch.None;

    /// <summary>The candidate or controller of this node, also while it stops.</summary>
    private IActorRef _own = ActorRefs.Nobody;
    private bool _isStopping;
    private int _delays = 1;

    /// <summary>The restart delay has passed.</summary>
    private sealed record Start;

    /// <summary>The controller has run for longer than any delay.</summary>
    private sealed record ResetDelay;

    public static Props Props(ControllerNodeParts parts) => Akka.Actor.Props.Create(() => new ControllerNode(parts));

    public ControllerNode(ControllerNodeParts parts)
    {
        _parts = parts;
        _started = parts.Time.GetTimestamp();
        _waiting = new WaitingRequests(parts.Retry, parts.Time, WaitingRequests.MaxWithoutController);
        Receive<Start>(_ => CampaignIfAllowed());
        Receive<ResetDelay>(_ => _delays = 1);
        Receive<ControllerActor.Elected>(
            elected =>
            {
                Timers.StartSingleTimer(new ResetDelay(), new ResetDelay(), 2 * LongestDelays * parts.RestartDelay);
                Announce(elected);
                Use(_own, elected.Epoch, parts.Self);
            },
            _ => Sender.Equals(_own) && !_isStopping);
        Receive<Terminated>(_ => OwnStopped());
        Receive<Request>(request =>
        {
            if (_controller.IsNobody()) _waiting.Add(request, Sender);
            else _controller.Forward(request);
        });
        Receive<BrokerHeartbeat>(heartbeat =>
        {
            _lastHeartbeat = (heartbeat, Sender);
            SendHeartbeat();
        });
        if (parts.Cluster is { } cluster) _search = StartSearch(cluster);
        Receive<BrokerHeartbeatResponse>(_ => { }); // The controller of a broker that is alone is never silent.
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private TimeSpan Now => _parts.Time.GetElapsedTime(_started);

    private bool IsController => !_own.IsNobody() && _controller.Equals(_own);

    /// <summary>A controller that failed starts again from the journal, never with its state in memory.</summary>
    protected override SupervisorStrategy SupervisorStrategy() =>
        new OneForOneStrategy(static _ => Directive.Stop);

    protected override void PreStart()
    {
        if (_search is not null) Timers.StartPeriodicTimer(new Tick(), new Tick(), TimeSpan.Zero, TickInterval);
        CampaignIfAllowed();
    }

    private void CampaignIfAllowed()
    {
        if (!_controller.IsNobody() || !MayCampaign() || !_own.IsNobody() || Timers.IsTimerActive(new Start())) return;
        _own = Context.Watch(Context.ActorOf(_parts.Controller));
    }

    /// <summary>Stops this node's controller. Its last changes may be in the journal, where the next controller finds them.</summary>
    private void StopOwn()
    {
        if (_own.IsNobody() || _isStopping) return;
        _isStopping = true;
        Context.Stop(_own);
    }

    private void OwnStopped()
    {
        var wasController = IsController;
        _own = ActorRefs.Nobody;
        Timers.Cancel(new ResetDelay());
        if (!_isStopping)
        {
            Timers.StartSingleTimer(new Start(), new Start(), _parts.RestartDelay * _delays);
            _delays = Math.Min(_delays * 2, LongestDelays);
        }
        _isStopping = false;
        if (wasController) LoseController();
        else CampaignIfAllowed();
    }

    /// <summary>Sends messages to that controller from now on.</summary>
    private void Use(IActorRef controller, Epoch epoch, BrokerId broker)
    {
        if (epoch < _epoch || _controller.Equals(controller)) return;
        if (!controller.Equals(_own)) StopOwn();
        _epoch = epoch;
        _controller = controller;
        _controllerBroker = broker;
        _search?.PreVote.ControllerAnswered(Now);
        _parts.ControllerIs(broker);
        SendHeartbeat(); // Without a heartbeat, the controller does not know where to send metadata.
        while (_waiting.TryTake(out var request, out var sender)) _controller.Tell(request, sender);
    }

    private void LoseController()
    {
        _controller = ActorRefs.Nobody;
        _seeksSince = Now;
        _parts.ControllerIs(BrokerId.None);
        Seek();
    }

    private void SendHeartbeat()
    {
        if (_lastHeartbeat is var (heartbeat, follower)) _controller.Tell(heartbeat with { Node = Report() }, follower);
    }
}
