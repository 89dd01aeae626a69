using System.Text;
using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Queues;
using ActorBroker.Core.Routing;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Amqp.Messages;

/// <summary>The headers by which RabbitMQ's clients know that a message was dead-lettered or has returned to its queue. This class maps
/// them to and from the broker's format of dead letters, <see cref="DeadLetterInfo"/>.</summary>
internal static class HistoryHeaders
{
    private const string DeathHeader = "x-death";

    private static readonly (DeadLetterReason Reason, string Name)[] Reasons =
    [
        (DeadLetterReason.Rejected, "rejected"), (DeadLetterReason.Expired, "expired"), (DeadLetterReason.MaxLength, "maxlen"),
        (DeadLetterReason.DeliveryLimit, "delivery_limit"),
    ];

    public static bool IsDeath(ReadOnlySpan<byte> name) => name.SequenceEqual("x-death"u8);

    /// <summary>Returns the headers for a message that is not a dead letter.</summary>
    public static FieldTable Of(int returns) => FieldTable.Of(CountOf(returns));

    /// <summary>Returns the headers for a record that has headers of a dead letter.</summary>
    public static FieldTable Of(in RecordView record, int returns)
    {
        var headers = record.Headers.ToArray();
        if (DeadLetterInfo.Read(headers) is not { } info) return Of(returns);
        if (Death.ReadAll(info.History) is [_, ..] deaths) return Of(deaths, message: null, returns);
        // A published x-death is delivered as it came.
        if (info.Topic is null || Array.Exists(headers, header => header.Key == DeathHeader)) return Of(returns);
        var key = Encoding.UTF8.GetString(ExchangeRouter.KeyOf(record));
        return Of([new(info.Topic, info.Reason, Count: 1, record.TimestampMs, "", key, null, IsFirst: true)], info.Message, returns);
    }

    /// <summary>Reads the newest entry of an <c>x-death</c> that a client has published, such as a shovel. As in RabbitMQ 4, the broker
    /// does not continue that history.</summary>
    /// <param name="field">A valid field.</param>
    /// <returns>Null if the field names no queue.</returns>
    public static DeadLetterInfo? Read(Field field, string virtualHost)
    {
        if (field is not { Type: 'A', Value.IsEmpty: false }) return null;
        var wire = new WireReader(field.Value);
        if (Field.Read(ref wire) is not { Type: 'F' } newest) return null;
        var table = FieldTable.Read(newest.Value);
        if (table["queue"] is not { Value.Length: > 0 and <= byte.MaxValue, Text: { } queue }) return null;
        var reason = table["reason"].Text;
        return new(Array.Find(Reasons, each => each.Name == reason).Reason, Message: null) { Topic = QueueNames.Of(virtualHost, queue) };
    }

    /// <param name="deaths">The history, with the newest entry first.</param>
    /// <param name="message">The description of a failure outside of a queue.</param>
    private static FieldTable Of(List<Death> deaths, string? message, int returns)
    {
        var first = deaths.Find(death => death.IsFirst) ?? deaths[^1];
        var last = deaths[0];
        return FieldTable.Of(
            (DeathHeader, deaths.ConvertAll(death => (object)TableOf(death, message)).ToArray()), CountOf(returns),
            ("x-first-death-exchange", first.Exchange), ("x-first-death-queue", first.Queue), ("x-first-death-reason", ReasonOf(first)),
            ("x-last-death-exchange", last.LastExchange ?? last.Exchange),
            ("x-last-death-queue", last.Queue), ("x-last-death-reason", ReasonOf(last)));
    }

    private static (string, object?) CountOf(int returns) => ("x-delivery-count", returns > 0 ? (long)returns : null);

    private static FieldTable TableOf(Death death, string? message) => FieldTable.Of(
        ("count", death.Count), ("reason", ReasonOf(death)), ("queue", death.Queue), ("time", RecordView.TimeOf(Math.Max(0, death.TimeMs))),
        ("exchange", death.Exchange), ("routing-keys", new object[] { death.RoutingKey }), ("original-expiration", death.Expiration),
        ("message", message));

    /// <summary>RabbitMQ's clients know only four reasons. Any other is a consumer's failure, so it counts as a rejection.</summary>
    private static string ReasonOf(Death death) => Array.Find(Reasons, each => each.Reason == death.Reason).Name ?? "rejected";
}
