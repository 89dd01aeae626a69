using ActorBroker.Client.Consuming;
using ActorBroker.Client.Hosting;
using ActorBroker.Client.Shares;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Workers;

/// <summary>A member of a share group, with a <see cref="ShareSlot{T}"/> for each worker. If the member fails, for example because it lacks
/// a right, another one joins after a time.</summary>
internal sealed class ShareWorkers<T>(
    ActorBrokerClient client, string topic, string group, IAsyncSerializer<T> serializer, Func<Props> worker, ShareWorkerOptions options)
    : UntypedActor, IWithTimers
{
    private static readonly TimeSpan JoinDelay = TimeSpan.FromSeconds(5);

    private readonly Deliveries<T> _deliveries = new(options);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _stopped = new();
    private ShareFlow? _flow;
    private bool _isStopping;

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(UnhandledMessage));
        Join();
        if (options.FailurePolicy.Action != FailureAction.Skip) RaiseDeliveryLimit();
    }

    protected override void PostStop()
    {
        _stopped.Cancel();
        _flow?.Close(TimeSpan.Zero);
    }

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
            case Ended { Error: null }: // The failure policy has closed the flow.
                Context.Stop(Self);
                break;
            case Ended(var error):
                _log.Error(error, "Failed to read records; retrying in {0}", JoinDelay);
                _flow = null;
                foreach (var slot in Context.GetChildren()) Context.Stop(slot);
                Timers.StartSingleTimer(JoinDelay, new JoinAgain(), JoinDelay);
                break;
            case JoinAgain:
                Join();
                break;
            case LimitChecked(var notice):
                if (notice is not null) _log.Log(notice.Level, cause: null, "{0}", notice.Text);
                break;
            case LimitCheckFailed(var error):
                _log.Warning("Failed to check the delivery limit of share group '{0}'; retrying: {1}", group, error.Message);
                Timers.StartSingleTimer(nameof(CheckLimitAgain), new CheckLimitAgain(), JoinDelay);
                break;
            case CheckLimitAgain:
                RaiseDeliveryLimit();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Join()
    {
        var flow = client.CreateShareFlow(group, topic, options);
        _flow = flow;
        flow.Ended.PipeTo(Self, success: error => new Ended(error), failure: error => new Ended(error));
        var failures = new FailureHandler(
            options.FailurePolicy, group, SystemLogging.Wrap(_log), client.SendDeadLetterAsync,
            cause => client.StoppedWorkers.Add(topic, group, cause));
        for (var i = 0; i < options.Workers; i++)
            Context.ActorOf(Props.Create(() => new ShareSlot<T>(flow, serializer, worker, options, failures)));
    }

    private void RaiseDeliveryLimit() => DeliveryLimit.RaiseAsync(client.Admin, group, _stopped.Token)
        .PipeTo(Self, success: notice => new LimitChecked(notice), failure: error => new LimitCheckFailed(error));

    private sealed record LimitChecked(DeliveryLimit.Notice? Notice) : INoSerializationVerificationNeeded;

    private sealed record LimitCheckFailed(Exception Error) : INoSerializationVerificationNeeded;

    private sealed record CheckLimitAgain : INoSerializationVerificationNeeded;

    private sealed record Ended(Exception? Error) : INoSerializationVerificationNeeded;

    private sealed record JoinAgain : INoSerializationVerificationNeeded;
}
