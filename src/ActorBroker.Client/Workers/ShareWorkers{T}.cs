using ActorBroker.Client.Shares;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Workers;

/// <summary>A member of a share group, with a <see cref="ShareSlot{T}"/> for each worker. If the member fails, for example because it lacks
/// a right, another one joins after a time.</summary>
/// <param name="join">Creates a member.</param>
internal sealed class ShareWorkers<T>(Func<ShareFlow> join, IAsyncSerializer<T> serializer, Func<Props> worker, ShareWorkerOptions options)
    : UntypedActor, IWithTimers
{
    private static readonly TimeSpan JoinDelay = TimeSpan.FromSeconds(5);

    private readonly Deliveries<T> _deliveries = new(options);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private ShareFlow? _flow;
    private bool _isStopping;

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(UnhandledMessage));
        Join();
    }

    protected override void PostStop() => _flow?.Close(TimeSpan.Zero);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case UnhandledMessage ignored:
                _deliveries.FailIfIgnored(ignored, Self, _log);
                break;
            case StopGracefully stop when _flow is not null:
                _isStopping = true;
                _flow.Close(stop.Limit);
                break;
            case StopGracefully:
            case Ended when _isStopping:
                Context.Stop(Self);
                break;
            case Ended(var error):
                _log.Error(error, "The records could not be read. The next attempt follows in {0}", JoinDelay);
                _flow = null;
                foreach (var slot in Context.GetChildren()) Context.Stop(slot);
                Timers.StartSingleTimer(JoinDelay, new JoinAgain(), JoinDelay);
                break;
            case JoinAgain:
                Join();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Join()
    {
        var flow = _flow = join();
        flow.Ended.PipeTo(Self, success: error => new Ended(error), failure: error => new Ended(error));
        for (var i = 0; i < options.Workers; i++) Context.ActorOf(Props.Create(() => new ShareSlot<T>(flow, serializer, worker, options)));
    }

    private sealed record Ended(Exception? Error) : INoSerializationVerificationNeeded;

    private sealed record JoinAgain : INoSerializationVerificationNeeded;
}
