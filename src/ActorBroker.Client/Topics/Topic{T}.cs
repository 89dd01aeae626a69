using ActorBroker.Protocol;
using Akka.Actor;
using Akka.Delivery;
using Akka.Event;

namespace ActorBroker.Client;

/// <summary>
/// An actor that represents a topic, injected as <c>IRequiredActor&lt;Topic&lt;T&gt;&gt;</c>. It writes each value it receives to that
/// topic, and each <see cref="Record{T}"/> to the topic specified in the record.
/// </summary>
/// <remarks>
/// <para><c>Ask&lt;Stored&gt;(value)</c> completes when the broker has acknowledged the record as required by <c>acks</c>. On failure it
/// throws, usually a <see cref="KafkaException"/>. An actor that uses <c>Tell</c> receives <see cref="Stored"/> or
/// <see cref="Status.Failure"/> as a reply. If there is no sender, failures are only logged. If no broker responds, an Ask fails after
/// <c>ask.timeout.ms</c>, but the value remains queued.</para>
/// <para>While <c>buffer.memory</c> is full, up to 10,000 values are queued and any others fail. For backpressure, send
/// <see cref="ProducerController.Start{T}"/>, as you would to an Akka.Delivery producer controller, and then send one value for each
/// <see cref="ProducerController.RequestNext{T}"/>. The next request arrives once that value has been buffered. Failures are reported as
/// one <see cref="Status.Failure"/> per batch.</para>
/// </remarks>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed class Topic<T> : UntypedActor
{
    private const int MaxWaiting = 10_000;

    private readonly string _topic;
    private readonly Func<T, RecordKey?> _key;
    private readonly Producer<T> _producer;
    private readonly SilentFailures _failures;
    private readonly Dictionary<IActorRef, PacedProducer<T>> _pacedProducers = [];
    private int _waiting;

    /// <param name="topic">The topic in which the values are stored.</param>
    /// <param name="key">Returns the key of a value, or null for no key.</param>
    /// <param name="producer">The producer that sends the values.</param>
    public Topic(string topic, Func<T, RecordKey?> key, Producer<T> producer)
    {
        _topic = topic;
        _key = key;
        _producer = producer;
        var log = Context.GetLogger();
        _failures = new(error => log.Error(error, "Failed to store a value or batch in topic '{0}'", topic));
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Adapted { About: PacedProducer<T> from, Message: var value }:
                ReceiveRequested(from, value);
                break;
            case Buffered(var sent, var delivery, var error):
                _waiting--;
                if (error is null) Accept(sent, delivery);
                else Refuse(sent, error);
                break;
            case ProducerController.Start<T> start:
                Start(start.Producer);
                break;
            case Terminated stopped:
                _pacedProducers.Remove(stopped.ActorRef);
                break;
            case Record<T> or T:
                var received = new Sent(message, Equals(Sender, Context.System.DeadLetters) ? null : Sender, null);
                if (_waiting < MaxWaiting) Buffer(received);
                else Refuse(received, new KafkaException(
                    ErrorCode.RequestTimedOut,
                    $"buffer.memory is exhausted, and {MaxWaiting} values are already queued for topic '{_topic}'"));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Start(IActorRef producer)
    {
        if (!_pacedProducers.TryGetValue(producer, out var paced))
        {
            _pacedProducers[producer] = paced = new(producer, Self);
            Context.Watch(producer);
        }
        paced.Start();
    }

    private void ReceiveRequested(PacedProducer<T> from, object message)
    {
        var asked = message as ProducerController.MessageWithConfirmation<T>;
        var value = asked is null ? message : asked.Message;
        if (value is not (T or Record<T>)) Unhandled(message);
        else if (from.TryReceive()) Buffer(new(value, asked?.ReplyTo, from));
        else Refuse(
            new(value, asked?.ReplyTo ?? Sender, null),
            new InvalidOperationException("A producer can send only one value per RequestNext"));
    }

    private void Buffer(Sent sent)
    {
        try
        {
            var record = sent.Value as Record<T> ?? new Record<T>(_topic, _key((T)sent.Value), (T)sent.Value);
            var buffering = _producer.EnqueueAsync(record);
            if (buffering.IsCompletedSuccessfully)
            {
                Accept(sent, buffering.Result);
                return;
            }
            _waiting++;
            var waiting = buffering.AsTask();
            Explain(waiting, sent.ReplyTo);
            waiting.PipeTo(
                Self, success: delivery => new Buffered(sent, delivery, null), failure: error => new Buffered(sent, default, error));
        }
        catch (Exception e)
        {
            Refuse(sent, e); // The key's function or the serializer failed.
        }
    }

    private void Accept(in Sent sent, Delivery delivery)
    {
        if (sent.From is { } paced) paced.Accept(delivery, sent.ReplyTo);
        else if (sent.ReplyTo is { } sender) delivery.StoredAsync().PipeTo(sender, Self);
        else _ = _failures.WatchAsync(delivery);
        if (sent.ReplyTo is not null) Explain(delivery.StoredAsync(), sent.ReplyTo);
    }

    /// <summary>Sends an Ask the reason for an outage early, because the Ask often times out long before the record does.</summary>
    private void Explain(Task result, IActorRef? asker)
    {
        if (!result.IsCompleted && asker?.Path.Parent.Name == "temp") _ = ExplainAsync(result, asker, Self);
    }

    private async Task ExplainAsync(Task result, IActorRef asker, IActorRef self)
    {
        if (await _producer.ProblemOfAsync(result).ConfigureAwait(false) is { } problem) asker.Tell(new Status.Failure(problem), self);
    }

    private void Refuse(in Sent sent, Exception error)
    {
        if (sent.From is { } paced) paced.Refuse(error, sent.ReplyTo);
        else if (sent.ReplyTo is { } sender) sender.Tell(new Status.Failure(error), Self);
        else _failures.Report(error);
    }

    /// <param name="Value">A value, or a record.</param>
    /// <param name="ReplyTo">The recipient of the answer, or null if the sender wants none.</param>
    /// <param name="From">The producer from which the value was requested, or null if it was not requested.</param>
    private readonly record struct Sent(object Value, IActorRef? ReplyTo, PacedProducer<T>? From);

    /// <summary>The buffer has, or refuses, a record that had to wait for room or for the topic's metadata.</summary>
    private sealed record Buffered(Sent Sent, Delivery Delivery, Exception? Error) : INoSerializationVerificationNeeded;
}
