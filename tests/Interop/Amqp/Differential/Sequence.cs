namespace ActorBroker.Tests.Interop.Amqp.Differential;

/// <summary>The steps of a seed. Each step is chosen after RabbitMQ has answered the previous step, so that most steps succeed.</summary>
internal interface ISequence
{
    IEnumerable<Step> All();

    IEnumerable<Step> Cleanup();
}

/// <summary>All methods, on several classic queues and exchanges.</summary>
/// <remarks>Three rules leave a broker only one right answer. A channel has one consumer, or two queues would race for its tags. A
/// connection reads a queue through one channel, or its channels would race to requeue when it closes. The consumers of a queue have
/// different priorities, because the protocol does not say whose turn it is.</remarks>
internal sealed class Sequence(Choices choose, Session known) : ISequence
{
    private const int Length = 120;
    private static readonly Place[] _places = [new(0, 1), new(0, 2), new(0, 3), new(1, 1), new(1, 2), new(1, 3)];

    private readonly Dictionary<string, QueueShape> _queues =
        choose.Queues.Concat(choose.Queues.Select(Choices.DeadOf)).ToDictionary(name => name, choose.QueueShape);

    private readonly Dictionary<string, ExchangeShape> _exchanges =
        choose.Exchanges.ToDictionary(name => name, _ => choose.ExchangeShape());

    private readonly List<Binding> _bindings = [];

    public IEnumerable<Step> All()
    {
        var at = _places[0];
        foreach (var (name, shape) in _exchanges) yield return Steps.DeclareExchange(at, name, shape);
        foreach (var (name, shape) in _queues) yield return Steps.DeclareQueue(at, name, shape);
        foreach (var dead in choose.Queues.Select(Choices.DeadOf))
        {
            yield return Steps.DeclareExchange(at, dead, new("fanout"));
            yield return Steps.Bind(at, new(ToQueue: true, dead, dead, "", []));
        }
        for (var count = 0; count < 10; count++) yield return Bind(at);
        for (var count = 0; count < Length; count++)
        {
            var step = Next();
            // If one queue rejects a committed message and another delivers it, the delivery races with the end of the channel.
            var mayFailInPart = choose.HasRejectingQueue && step is { Method: Method.BasicPublish } && step["exchange"] is not "";
            if (mayFailInPart && known[step.Place] is { IsTransactional: true, HasConsumer: true }) yield return Cancel(step.Place);
            yield return step;
            // A longer transaction would race with the consumers.
            if (step.HasReply || !known[step.Place].IsTransactional) continue;
            yield return choose.Percent(75) ? Steps.Commit(step.Place) : Steps.Rollback(step.Place);
        }
    }

    /// <summary>Removes what could receive the messages of a later sequence through the predeclared exchanges.</summary>
    public IEnumerable<Step> Cleanup() =>
    [
        Steps.Close(new(1, 0)),
        .. _queues.Keys.Select(name => Steps.DeleteQueue(_places[0], name, ifUnused: false, ifEmpty: false)),
        .. _exchanges.Keys.Union(_queues.Keys).Select(name => Steps.DeleteExchange(_places[0], name, ifUnused: false)),
    ];

    private Step Next()
    {
        var holders = _places.Where(place => known[place].Unsettled.Count > 0).ToList();
        if (holders.Count > 0 && choose.Percent(25)) return Settle(choose.OneOf(holders));

        var at = choose.OneOf(_places);
        var mandatory = choose.Percent(50);
        var queue = choose.Percent(70) ? choose.Queues[at.Channel - 1] : Choices.DeadOf(choose.Queues[at.Channel - 1]);
        if (!known.HasQueue(queue) && choose.Percent(50)) return DeclareQueue(at, queue);
        return choose.Below(100) switch
        {
            < 2 => Steps.Select(at),
            < 6 when !known[at].Confirms => Steps.Confirm(at),
            < 18 => Steps.Publish(at, "", choose.OneOf(choose.Queues), mandatory, choose.Content(mandatory)),
            < 42 => Steps.Publish(at, choose.Exchange(), choose.Key(), mandatory, choose.Content(mandatory)),
            < 56 => Steps.Get(at, queue, noAck: choose.Percent(20)),
            < 65 => known[at].HasConsumer == choose.Percent(95) ? Cancel(at) : Consume(at, queue),
            < 71 => Steps.Qos(at, (short)choose.Below(4), global: choose.Percent(25) && !known[at].HoldsGotten),
            < 77 => Bind(at),
            < 81 => Steps.Unbind(at, choose.OneOf(_bindings)),
            < 85 => DeclareQueue(at, queue),
            < 90 => DeclareExchange(at, choose.Exchange()),
            < 92 => Steps.DeleteQueue(at, queue, ifUnused: choose.Percent(50), ifEmpty: choose.Percent(50)),
            < 93 => Steps.DeleteExchange(at, choose.Exchange(), ifUnused: choose.Percent(60)),
            < 95 => Steps.Purge(at, queue),
            < 96 => Settle(at),
            < 98 => Steps.Close(choose.Percent(70) ? at : at with { Channel = 0 }),
            _ => choose.OneOf(Mistakes.All(at)),
        };
    }

    private Step DeclareQueue(Place at, string name)
    {
        // A classic queue of RabbitMQ 4.2 crashes if a channel rejects a delivery of a deleted queue that had the same name.
        var holders = _places.Where(place => place.Channel == at.Channel && known[place].Unsettled.Count > 0).ToList();
        if (!known.HasQueue(name) && holders.Count > 0) return Settle(holders[0]);
        var shape = choose.Percent(55) ? _queues[name] : choose.Vary(_queues[name], name);
        return Steps.DeclareQueue(at, name, shape, passive: choose.Percent(10));
    }

    private Step DeclareExchange(Place at, string name)
    {
        var shape = _exchanges.GetValueOrDefault(name) ?? new("topic", Durable: true);
        return Steps.DeclareExchange(at, name, choose.Percent(60) ? shape : choose.Vary(shape), passive: choose.Percent(15));
    }

    /// <summary>Only RabbitMQ distinguishes two bindings by the types of their arguments, so such a binding repeats the earlier one.
    /// </summary>
    private Step Bind(Place at)
    {
        var binding = choose.Binding();
        _bindings.Add(_bindings.Find(earlier => AsText(earlier) == AsText(binding)) ?? binding);
        return Steps.Bind(at, _bindings[^1]);

        static string AsText(Binding b) => $"{b.ToQueue}|{b.Target}|{b.Source}|{b.Key}|{string.Join(',', b.Arguments)}";
    }

    /// <summary>In RabbitMQ, a global limit that has stopped a queue also stops its later consumers without acknowledgements.</summary>
    private Step Consume(Place at, string queue) => Steps.Consume(
        at, queue, noAck: choose.Percent(15) && !known[at].HasGlobalLimit, exclusive: choose.Percent(10),
        new() { ["x-priority"] = at.Connection }, known[at].NextConsumerTag);

    private Step Cancel(Place at) => Steps.Cancel(at, known[at].ConsumerTag);

    private Step Settle(Place at)
    {
        var tag = known[at].Unsettled.Count > 0 && choose.Percent(93) ? choose.OneOf(known[at].Unsettled) : choose.OneOf(0, 1, 1000);
        // In RabbitMQ, a requeued message races with the credit that it frees in a global limit, so either consumer may get it.
        var rival = at with { Connection = 1 - at.Connection };
        if (known[at] is { HasGlobalLimit: true, HasConsumer: true } && known[rival].HasConsumer)
            return Steps.Ack(at, tag, multiple: false);
        // In the same race, a waiting message may overtake the requeued one.
        var queue = choose.Queues[at.Channel - 1];
        var hasBacklog = known.HasReadyMessages(queue) || known.HasReadyMessages(Choices.DeadOf(queue));
        var mayRequeue = !hasBacklog || known[at] is not { IsAtGlobalLimit: true, HasConsumer: true };
        return choose.Below(10) switch
        {
            < 3 => Steps.Ack(at, tag, multiple: choose.Percent(30)),
            < 6 => Nack(at, tag, mayRequeue),
            < 9 => Steps.Reject(at, tag, requeue: choose.Percent(30) && mayRequeue),
            _ when known[at].HoldsMixedDeliveries || !mayRequeue => Steps.Reject(at, tag, requeue: mayRequeue),
            _ => Steps.Recover(at, requeue: true),
        };
    }

    /// <summary>If several dead letters overflow a priority queue together, the brokers drop them in different orders. RabbitMQ also
    /// dead-letters the messages of a single nack by priority instead of in delivery order.</summary>
    private Step Nack(Place at, long tag, bool mayRequeue)
    {
        var multiple = choose.Percent(30) && !known[at].HoldsMixedDeliveries;
        var requeue = choose.Percent(50) && mayRequeue;
        var mayDiffer = choose.HasLimitedPriorities || (choose.HasPriorities && known[at].HoldsMixedPriorities);
        return Steps.Nack(at, tag, multiple && (requeue || !mayDiffer), requeue);
    }
}
