using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Amqp.Messages;

/// <summary>The headers by which RabbitMQ's clients know that a message was dead-lettered or has returned to its queue.</summary>
internal static class HistoryHeaders
{
    /// <param name="deaths">The history, with the newest entry first.</param>
    public static FieldTable Of(List<Death> deaths, int returns)
    {
        (string, object?) count = ("x-delivery-count", returns > 0 ? (long)returns : null);
        if (deaths.Count == 0) return FieldTable.Of(count);
        var (first, last) = (deaths.Find(death => death.IsFirst) ?? deaths[^1], deaths[0]);
        return FieldTable.Of(
            ("x-death", deaths.ConvertAll(death => (object)TableOf(death)).ToArray()), count,
            ("x-first-death-exchange", first.Exchange), ("x-first-death-queue", first.Queue), ("x-first-death-reason", ReasonOf(first)),
            ("x-last-death-exchange", last.LastExchange ?? last.Exchange),
            ("x-last-death-queue", last.Queue), ("x-last-death-reason", ReasonOf(last)));
    }

    private static FieldTable TableOf(Death death) => FieldTable.Of(
        ("count", death.Count), ("reason", ReasonOf(death)), ("queue", death.Queue), ("time", RecordView.TimeOf(Math.Max(0, death.TimeMs))),
        ("exchange", death.Exchange), ("routing-keys", new object[] { death.RoutingKey }), ("original-expiration", death.Expiration));

    private static string ReasonOf(Death death) => death.Reason switch
    {
        DeathReason.Expired => "expired",
        DeathReason.MaxLength => "maxlen",
        DeathReason.DeliveryLimit => "delivery_limit",
        _ => "rejected",
    };
}
