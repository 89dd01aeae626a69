using ActorBroker.Protocol.Records;

namespace ActorBroker.Protocol.Kafka;

/// <summary>Examines the ready messages of a queue from its head, and moves the selected dead letters back to their origins or discards
/// them. All other messages return to their places. Only ActorBroker has this API.</summary>
/// <param name="Targets">The origins that may get messages. If the list is empty, the request moves nothing.</param>
/// <param name="MaxExamined">The most messages to examine. With 0 the broker takes no message, and reports the queue's length only if its
/// first message is a dead letter.</param>
/// <param name="MaxReturned">If positive, the response describes the selected messages, and the scan ends when it has this many.</param>
/// <param name="TimeoutMs">The broker takes no further message after this time, and waits as long again for the origins.</param>
/// <param name="MaxValueBytes">If positive, each described message has the start of its value, up to this size.</param>
/// <param name="Discards">True removes the selected messages. The request must have no targets.</param>
/// <param name="Replacement">The value to send instead of the stored one, or null. The filter must have exactly one offset.</param>
[KafkaRequest<RedriveQueueResponse>(1050, "0-1", Flexible = "0+")]
internal sealed partial record RedriveQueueRequest(
    string Queue, DeadLetterFilter Filter, string[] Targets, long MaxExamined, int MaxReturned, int TimeoutMs,
    [Versions("1+")] int MaxValueBytes = 0, [Versions("1+")] bool Discards = false, [Versions("1+")] byte[]? Replacement = null);

/// <param name="Messages">The ready messages at the start of the scan.</param>
/// <param name="Examined">The messages that the scan has reached.</param>
internal sealed partial record RedriveQueueResponse(
    ErrorCode ErrorCode, string? ErrorMessage, long Messages, long Examined, RedriveQueueResponse.Outcome[] Outcomes,
    RedriveQueueResponse.DeadLetterEntry[] DeadLetters, [First] int ThrottleTimeMs = 0)
{
    public static RedriveQueueResponse Failed(ErrorCode error, string? message) => new(error, message, 0, 0, [], []);

    /// <summary>The selected messages with the same origin and the same result.</summary>
    /// <param name="Origin">Null if the messages name no valid origin.</param>
    /// <param name="Obstacle">Why the messages can't be moved, or null.</param>
    /// <param name="IsMoved">True if the messages have left the queue, for their origin or because they were discarded.</param>
    public sealed record Outcome(string? Origin, string? Obstacle, bool IsMoved, long Count);

    /// <param name="Headers">The headers that describe the failure.</param>
    /// <param name="Value">The start of the value. Null if the message has no value, or if the request did not ask for it.</param>
    /// <param name="ValueBytes">The size of the whole value.</param>
    public sealed record DeadLetterEntry(
        Offset Offset, long TimestampMs, byte[]? Key, Header[] Headers, [Versions("1+")] byte[]? Value = null,
        [Versions("1+")] int ValueBytes = 0);

    public sealed record Header(string Name, byte[]? Value);
}
