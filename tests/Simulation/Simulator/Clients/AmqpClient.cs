using ActorBroker.Amqp.Wire;
using static ActorBroker.Amqp.Wire.Method;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>The AMQP publisher and consumers of one process.</summary>
/// <remarks>
/// <code>
/// events (delays some) → Work → rejected → Dead
///                      → copies → Copy, and the exclusive queues
///                               → Expiring → expired → Expired
/// </code>
/// </remarks>
internal sealed class AmqpClient(ClusterClient client, Recorder recorder, AmqpHistory history)
{
    public const string Work = "q-work", Dead = "q-dead", Copy = "q-copy", Expiring = "q-expiring", Expired = "q-expired";

    /// <summary>This queue is bound to the exchange of Kafka's producers.</summary>
    public const string Forwarded = "q-forwarded";

    private const string Events = "events", Copies = "copies";

    private int _published;

    private Random Random => client.Node.Random;

    public static bool IsRejected(string body) => body.EndsWith('7');

    public Task DeclareAsync() => AskAsync(
        new ExchangeDeclare(Events, "x-delayed-message", Durable: true, Arguments: FieldTable.Of(("x-delayed-type", "topic"))),
        new ExchangeDeclare(Copies, "fanout", Durable: true), Durable(Copy),
        // This queue is often full, so Work must keep its rejected messages.
        Durable(Dead, ("x-max-length", 1), ("x-overflow", "reject-publish")),
        Durable(Expired, ("x-single-active-consumer", true)),
        Durable(
            Work, ("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", Dead), ("x-dead-letter-strategy", "at-least-once"),
            ("x-max-priority", 3)),
        Durable(Expiring, ("x-message-ttl", 2000), ("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", Expired)),
        new ExchangeBind(Copies, Events, "#"), new QueueBind(Work, Events, "*"), new QueueBind(Copy, Copies, ""),
        new QueueBind(Expiring, Copies, ""));

    public Task BindAsync(string exchange) => AskAsync(Durable(Forwarded), new QueueBind(Forwarded, exchange, ""));

    public Task PublishAsync() => AmqpLink.RetryAsync(client, async link =>
    {
        await link.AskAsync(new ConfirmSelect());
        for (var tag = 0L; !recorder.IsEnding; await client.PauseAsync(0.6))
        {
            var unconfirmed = new SortedDictionary<long, string>();
            for (var count = Random.Next(1, 5); count > 0; count--)
            {
                var isDelayed = Random.Next(6) == 0;
                unconfirmed[++tag] = FormattableString.Invariant($"{client.Node.Name}-{(isDelayed ? "late" : "now")}-{++_published}");
                var headers = FieldTable.Of(("x-delay", isDelayed ? 1500 : null));
                await link.PublishAsync(Events, unconfirmed[tag], headers, priority: (byte)(_published % 5));
            }
            while (unconfirmed.Count > 0) Confirm(await link.ReceiveAsync(), unconfirmed, link.Host);
        }
        history.FinishedPublishers++;
    });

    /// <summary>Consumes without end, and sometimes leaves with unsettled messages.</summary>
    /// <param name="queue">The empty name declares an exclusive queue for each connection.</param>
    public Task ConsumeAsync(string queue) => AmqpLink.RetryAsync(client, async link =>
    {
        if (queue.Length == 0) await link.AskAsync(new QueueDeclare("", Exclusive: true));
        if (queue.Length == 0) await link.AskAsync(new QueueBind("", Copies, ""));
        await link.AskAsync(new BasicQos(0, (ushort)Random.Next(8)));
        var polls = !recorder.IsEnding && queue != Expired && Random.Next(5) == 0;
        if (!polls) await link.AskAsync(new BasicConsume(queue));
        while (recorder.IsEnding ? !polls : Random.Next(100) > 0)
            switch (polls ? await link.AskAsync(new BasicGet(queue)) : await link.ReceiveAsync())
            {
                case BasicDeliver delivery: await SettleAsync(link, queue, delivery.Tag, delivery.Redelivered); break;
                case BasicGetOk got: await SettleAsync(link, queue, got.Tag, got.Redelivered); break;
                case BasicGetEmpty: await client.PauseAsync(1); break;
                case BasicCancel when queue.Length == 0: throw new IOException("The queue's broker was fenced.");
                case var other: throw new InvalidDataException($"{link.Host} sends {other} to a consumer of {queue}");
            }
        if (Random.Next(2) == 0) await link.AskAsync(new ChannelClose());
        throw new IOException("The consumer leaves.");
    });

    private static QueueDeclare Durable(string queue, params (string, object?)[] arguments) =>
        new(queue, Durable: true, Arguments: FieldTable.Of(arguments));

    private Task AskAsync(params Method[] methods) => AmqpLink.RetryAsync(client, async link =>
    {
        foreach (var method in methods) await link.AskAsync(method);
    });

    private void Confirm(Method answer, SortedDictionary<long, string> unconfirmed, string host)
    {
        if (answer is not BasicAck ack || !unconfirmed.ContainsKey(ack.Tag))
            throw new InvalidDataException($"{host} sends {answer} to a publisher");
        foreach (var (tag, body) in unconfirmed.Where(each => ack.Multiple ? each.Key <= ack.Tag : each.Key == ack.Tag).ToList())
        {
            client.Say($"{host} confirms {body}");
            history.Confirmed.Add(body);
            unconfirmed.Remove(tag);
        }
    }

    private async Task SettleAsync(AmqpLink link, string queue, long tag, bool isRedelivered)
    {
        var body = await link.BodyAsync();
        if (!isRedelivered) history.FirstDeliveries.Add((queue, body));
        if (queue == Dead && !IsRejected(body)) recorder.Violations.Add($"{body} is a dead letter, but no consumer has rejected it");
        Method answer = Random.Next(10) == 0 ? new BasicNack(tag, Requeue: true)
            : queue == Work && IsRejected(body) ? new BasicReject(tag, Requeue: false)
            : new BasicAck(tag);
        client.Say($"{link.Host} delivers {body} of {queue}{(isRedelivered ? " again" : "")}: {answer.GetType().Name}");
        if (Random.Next(10) == 0) await client.PauseAsync(0.5);
        if (answer is not BasicNack) history.Settled.Add((queue, body));
        await link.SendAsync(answer);
    }
}
