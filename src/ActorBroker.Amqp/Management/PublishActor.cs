using ActorBroker.Core.Controller;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Queues;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Amqp.Management;

/// <summary>Publishes the message of one PublishMessage request, and waits until all its targets have stored it.</summary>
internal sealed class PublishActor : UntypedActor
{
    private readonly Func<QueuePublisher, bool> _publish;
    private readonly Promise<PublishMessageResponse> _response;
    private readonly QueuePublisher _publisher;
    private readonly ActorTimer _deadline;

    /// <param name="publish">Passes the message to the publisher, and returns false if it has no target.</param>
    public PublishActor(LocalQueues queues, Func<QueuePublisher, bool> publish, Promise<PublishMessageResponse> response)
    {
        _publish = publish;
        _response = response;
        _publisher = new(queues, Self, (_, result) => Finish(result, isRouted: true));
        _deadline = new(queues.Parts.Environment.ClientTime, Self);
    }

    protected override void PreStart()
    {
        _deadline.FireWithin(AmqpManagement.Timeout);
        if (_publish(_publisher)) _publisher.Flush();
        else Finish(ApiResult.Ok, isRouted: false);
    }

    /// <summary>A restart would publish the message again, so a failure only ends the request.</summary>
    protected override void PostRestart(Exception reason) => Context.Stop(Self);

    protected override void PostStop()
    {
        _publisher.Dispose();
        _deadline.Dispose();
        _response.Set(new(ErrorCode.RequestTimedOut,
            "Timed out waiting for a queue to confirm the message. The message may still have been stored.", true));
    }

    protected override void OnReceive(object message)
    {
        if (message is not ISignal signal) return;
        _publisher.Receive(signal);
        _publisher.Flush();
        if (_deadline.Fires(signal)) Context.Stop(Self);
    }

    private void Finish(ApiResult result, bool isRouted)
    {
        _response.Set(new(result.Error, result.Message, isRouted));
        Context.Stop(Self);
    }
}
