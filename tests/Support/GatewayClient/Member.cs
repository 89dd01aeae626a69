using ActorBroker.Messages;
using ActorBroker.Tests.Support.HistoryClient;
using Akka.Actor;

namespace ActorBroker.Tests.Support.GatewayClient;

/// <summary>A member of a group. It repeats its subscription every second, and turns to the next broker if it gets no answer.</summary>
internal sealed class Member : ReceiveActor, IWithTimers
{
    private const int MaxUnanswered = 5;

    private int _gateway;
    private int _unanswered;

    public Member(ActorSelection[] gateways, string topic, string group)
    {
        Receive<Tick>(_ =>
        {
            if (++_unanswered > MaxUnanswered)
            {
                _gateway = (_gateway + 1) % gateways.Length;
                _unanswered = 1;
            }

            gateways[_gateway].Tell(new Subscribe(topic, group) { StartAt = StartAt.Earliest }, Self);
        });
        Receive<Subscribed>(_ => _unanswered = 0);
        Receive<Delivery>(delivery =>
        {
            var record = delivery.Record;
            var partition = record.Partition;
            var offset = record.Offset;
            Events.Print(new { @event = "record", partition, offset, value = record.Value?.Text, at = Events.Now });
            Sender.Tell(delivery.Confirm());
        });
        Receive<SubscriptionEnded>(ended => Events.Print(new { @event = "error", value = ended.Reason }));
        Receive<Status.Failure>(failure => Events.Error(failure.Cause));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TimeSpan.Zero, TimeSpan.FromSeconds(1));

    private sealed record Tick;
}
