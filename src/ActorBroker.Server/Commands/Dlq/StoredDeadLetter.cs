using System.Globalization;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Server.Records;

namespace ActorBroker.Server.Commands;

/// <summary>A record of a dead-letter topic or a message of a dead-letter queue, as <c>dlq show</c> and <c>summary</c> see it.</summary>
/// <param name="Info">Null if the record is not a dead letter.</param>
/// <param name="Value">The start of the value, or null if it has none or none was requested.</param>
/// <param name="ValueBytes">The size of the whole value.</param>
internal sealed record StoredDeadLetter(
    DeadLetterFilter.Position Position, long TimestampMs, byte[]? Key, DeadLetterInfo? Info, byte[]? Value, int ValueBytes)
{
    /// <summary>The start of the value as JSON, or null if it was not decoded with a schema.</summary>
    public DecodedField? Decoded { get; init; }

    /// <param name="maxValueBytes">The size of the value's start to keep; 0 keeps no value.</param>
    public static StoredDeadLetter Of(ConsumedRecord record, int maxValueBytes) => new(
        TopicDeadLetters.PositionOf(record), record.TimestampMs, record.Key, DeadLetterInfo.Read(record.Headers),
        maxValueBytes > 0 ? record.Value?[..Math.Min(record.Value.Length, maxValueBytes)] : null, record.Value?.Length ?? 0);

    public static StoredDeadLetter Of(RedriveQueueResponse.DeadLetterEntry deadLetter) => new(
        new(0, deadLetter.Offset), deadLetter.TimestampMs, deadLetter.Key,
        DeadLetterInfo.Read(Array.ConvertAll(deadLetter.Headers, header => new RecordHeader(header.Name, header.Value))),
        deadLetter.Value, deadLetter.ValueBytes);

    /// <returns>The time in ISO 8601, or null if the record has no timestamp.</returns>
    public static string? TimeOf(long timestampMs) =>
        timestampMs < 0 ? null : RecordView.TimeOf(timestampMs).ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);
}
