namespace ActorBroker.Tests.Interop.Amqp.Differential;

/// <summary>Longer transactions, priorities and length limits on one classic or quorum queue and its dead-letter queue.</summary>
/// <remarks>The queue has no consumer, because the deliveries during a commit could have any order. Channel 1 is transactional, and
/// channel 2 has confirms.</remarks>
internal sealed class SingleQueueSequence(Choices choose, Session known, bool isQuorum) : ISequence
{
    private static readonly Place _transactional = new(0, 1), _plain = new(0, 2), _other = new(0, 3);

    private readonly Table _arguments = [];

    /// <summary>The number of deliveries after which no message with a high priority is left in a quorum queue.</summary>
    private int _highUntil;
    private int _messages;

    /// <summary>A quorum queue of RabbitMQ serves requeued messages first and in the order of their return, while this broker keeps their
    /// priority and position. So a sequence for a quorum queue has either high priorities, or one requeued message at a time.</summary>
    private bool _requeues = true;
    private bool _hasRequeued;

    private string Queue => choose.Queues[0];

    private string Dead => Choices.DeadOf(Queue);

    private bool HasLimit => _arguments.ContainsKey("x-max-length") || _arguments.ContainsKey("x-max-length-bytes");

    public IEnumerable<Step> All()
    {
        ChooseArguments();
        yield return Steps.DeclareQueue(_other, Dead, new(Durable: true));
        yield return Steps.DeclareQueue(_other, Queue, new(Durable: isQuorum || choose.Percent(70)) { Arguments = _arguments });
        yield return Steps.Confirm(_plain);
        for (var count = 0; count < 30; count++)
        {
            _hasRequeued = false;
            foreach (var step in Next()) yield return step;
            if (isQuorum && _hasRequeued) yield return Steps.Get(_plain, Queue, noAck: false);
        }

        if (isQuorum)
        {
            yield return Steps.Select(_transactional);
            foreach (var tag in known[_transactional].Unsettled.Skip(_requeues ? 1 : 0).ToList())
                yield return Steps.Ack(_transactional, tag, multiple: false);
            yield return Steps.Commit(_transactional);
        }

        yield return Steps.Close(_transactional);
        for (var count = 0; count < 12; count++) yield return Steps.Get(_other, count % 2 == 0 ? Queue : Dead, noAck: true);
    }

    public IEnumerable<Step> Cleanup() => [.. new[] { Queue, Dead }.Select(name => Steps.DeleteQueue(_other, name, false, false))];

    private void ChooseArguments()
    {
        _arguments["x-queue-type"] = isQuorum ? "quorum" : "classic";
        _arguments["x-dead-letter-exchange"] = "";
        _arguments["x-dead-letter-routing-key"] = Dead;
        if (!isQuorum && choose.Percent(70)) _arguments["x-max-priority"] = choose.OneOf(1, 3, 10);
        if (isQuorum) _arguments["x-delivery-limit"] = choose.Below(3);
        if (choose.Percent(40)) _arguments["x-max-length"] = choose.OneOf(2, 5);
        if (choose.Percent(40)) _arguments["x-max-length-bytes"] = choose.OneOf(12, 30);
        // A quorum queue of RabbitMQ rejects publishes only some time after it has exceeded its limit.
        if (!isQuorum) _arguments["x-overflow"] = choose.OneOf("drop-head", "reject-publish", "reject-publish-dlx");
        // It also drops its oldest message, whatever the priority.
        _requeues = !isQuorum || HasLimit || choose.Percent(40);
    }

    private IEnumerable<Step> Next()
    {
        switch (choose.Below(10))
        {
            case < 3: return [Publish(_plain)];
            case < 6: return [Steps.Get(choose.OneOf(_transactional, _plain), Queue, noAck: choose.Percent(20))];
            case 6 when known[_plain].Unsettled.Count > 0: return [Settle(_plain)];
            default: return Transaction();
        }
    }

    /// <summary>With a limit, a transaction either publishes or settles: after a rejected publish only RabbitMQ applies the
    /// acknowledgements. It also does one thing at a time if the order of its effects decides which message is dropped.</summary>
    private IEnumerable<Step> Transaction()
    {
        yield return Steps.Select(_transactional);
        var settles = choose.Percent(50);
        var dropsHead = HasLimit && _arguments.GetValueOrDefault("x-overflow") is null or "drop-head";
        var hasDeadLetter = false;
        for (var count = dropsHead ? 1 : choose.Below(5); count > 0; count--)
        {
            if (!HasLimit) settles = choose.Percent(50);
            // The dead letters of one commit may arrive in any order.
            var step = settles && known[_transactional].Unsettled.Count > 0 && !hasDeadLetter ? Settle(_transactional)
                : settles ? null
                : Publish(_transactional);
            hasDeadLetter |= step?.Method is Method.BasicReject;
            if (step is not null) yield return step;
        }

        yield return choose.Percent(75) ? Steps.Commit(_transactional) : Steps.Rollback(_transactional);
    }

    private Step Publish(Place at)
    {
        var priority = choose.OneOf<byte?>(null, 0, 1, 2, 4, 5, 200);
        if (isQuorum && priority > 4 && !TryAddHigh()) priority = 4;
        var content = new Content(new(Priority: priority), $"m{++_messages}".PadRight(choose.Below(10), '.'));
        return Steps.Publish(at, "", choose.Percent(90) ? Queue : "nowhere", mandatory: choose.Percent(50), content);
    }

    /// <summary>Every third delivery of RabbitMQ's quorum queue is its oldest message, whatever the priority. So a message gets a high
    /// priority only if it will be delivered before that turn.</summary>
    private bool TryAddHigh()
    {
        const int Turns = 3;
        var delivery = Math.Max(_highUntil, known.Gotten) + 1;
        if (_requeues || delivery % Turns == 0) return false;
        _highUntil = delivery;
        return true;
    }

    private Step Settle(Place at)
    {
        var tag = choose.OneOf(known[at].Unsettled);
        if (choose.Percent(40)) return Steps.Ack(at, tag, multiple: choose.Percent(30));
        var requeue = choose.Percent(50) && _requeues;
        _hasRequeued |= requeue;
        return Steps.Reject(at, tag, requeue);
    }
}
