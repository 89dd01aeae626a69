using ActorBroker.Protocol.Records;

namespace ActorBroker.Protocol.Kafka;

/// <summary>Examines the ready messages of a queue from its head, and moves the selected dead letters back to their origins. All other
/// messages return to their places. Only ActorBroker has this API.</summary>
/// <param name="Targets">The origins that may get messages. If the list is empty, the request changes nothing.</param>
/// <param name="MaxExamined">The most messages to examine. With 0 the broker takes no message, and reports the queue's length only if its
/// first message is a dead letter.</param>
/// <param name="MaxReturned">If positive, the response describes the selected messages, and the scan ends when it has this many.</param>
/// <param name="TimeoutMs">The broker takes no further message after this time, and waits as long again for the origins.</param>
[KafkaRequest<RedriveQueueResponse>(1050, "0", Flexible = "0+")]
internal sealed partial record RedriveQueueRequest(
    string Queue, DeadLetterFilter Filter, string[] Targets, long MaxExamined, int MaxReturned, int TimeoutMs);

/// <param name="Messages">The ready messages at the start of the scan.</param>
/// <param name="Examined">The messages that the scan has reached.</param>
internal sealed partial record RedriveQueueResponse(
    ErrorCode ErrorCode, string? ErrorMessage, long Messages, long Examined, RedriveQueueResponse.Outcome[] Outcomes,
    RedriveQueueResponse.Letter[] Letters, [First] int ThrottleTimeMs = 0)
{
    public static RedriveQueueResponse Failed(ErrorCode error, string? message) => new(error, message, 0, 0, [], []);

    /// <summary>The selected messages with the same origin and the same result.</summary>
    /// <param name="Origin">Null if the messages name no valid origin.</param>
    /// <param name="Obstacle">Why the messages can't be moved, or null.</param>
    public sealed record Outcome(string? Origin, string? Obstacle, bool IsMoved, long Count);

    /// <param name="Headers">The headers that describe the failure.</param>
    public sealed record Letter(Offset Offset, long TimestampMs, byte[]? Key, Header[] Headers);

    public sealed record Header(string Name, byte[]? Value);
}
