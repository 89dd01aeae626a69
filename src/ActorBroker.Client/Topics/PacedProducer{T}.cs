using Akka.Actor;
using Akka.Delivery;

namespace ActorBroker.Client;

/// <summary>The state that a topic's actor keeps for a producer actor, which sends one value for each request.</summary>
/// <param name="actor">The producer, in the terms of Akka.Delivery.</param>
/// <param name="topic">The topic's actor.</param>
internal sealed class PacedProducer<T>(IActorRef actor, IActorRef topic)
{
    private readonly SilentFailures _failures = new(error => actor.Tell(new Status.Failure(error), topic));
    private readonly Queue<Task> _unconfirmed = [];
    private MessageAdapter? _sendTo;
    private long _number = 1;
    private bool _isRequested = true;

    /// <summary>Sends the current request, again if the actor has restarted and lost it.</summary>
    public void Start()
    {
        if (_isRequested) Request();
    }

    /// <summary>The actor has sent a value.</summary>
    /// <returns>False if the value was not requested.</returns>
    public bool TryReceive() => _isRequested && !(_isRequested = false);

    /// <summary>The value is in the buffer.</summary>
    /// <param name="delivery">The delivery of the value.</param>
    /// <param name="replyTo">Gets the number of the value when it is stored, or the failure. With null, the producer actor gets
    /// failures.</param>
    public void Accept(Delivery delivery, IActorRef? replyTo)
    {
        var number = _number;
        _unconfirmed.Enqueue(
            replyTo is null ? _failures.WatchAsync(delivery) : delivery.StoredAsync().PipeTo(replyTo, topic, success: _ => number));
        RequestNext();
    }

    /// <summary>The value can't be stored.</summary>
    public void Refuse(Exception error, IActorRef? replyTo)
    {
        (replyTo ?? actor).Tell(new Status.Failure(error), topic);
        _unconfirmed.Enqueue(Task.CompletedTask);
        RequestNext();
    }

    private void RequestNext()
    {
        _number++;
        _isRequested = true;
        Request();
    }

    private void Request()
    {
        while (_unconfirmed.TryPeek(out var result) && result.IsCompleted) _unconfirmed.Dequeue();
        _sendTo ??= new MessageAdapter(topic, this);
        actor.Tell(new ProducerController.RequestNext<T>(topic.Path.Name, _number, _number - 1 - _unconfirmed.Count, _sendTo), topic);
    }
}
