namespace ActorBroker.Protocol.Kafka;

/// <summary>Takes ready messages from the head of a queue, to show, remove or move them. The broker may take fewer than requested, to
/// limit the time and the size of the response. Only ActorBroker has this API.</summary>
/// <param name="Target">For <see cref="TakeMode.Move"/>, a queue in the same virtual host.</param>
/// <param name="MaxBodyBytes">Longer bodies are truncated in the response.</param>
[KafkaRequest<TakeMessagesResponse>(1054, "0", Flexible = "0+")]
internal sealed partial record TakeMessagesRequest(
    string VirtualHost, string Queue, TakeMode Mode, long MaxMessages, string Target = "", int MaxBodyBytes = int.MaxValue);

/// <param name="Ready">The ready messages when the request began.</param>
/// <param name="Moved">The messages that the target has stored. It is also valid with an error.</param>
/// <param name="Messages">The messages that were taken. It is empty for a move.</param>
internal sealed partial record TakeMessagesResponse(
    ErrorCode ErrorCode, string? ErrorMessage, long Ready, long Moved, TakeMessagesResponse.Message[] Messages,
    [First] int ThrottleTimeMs = 0)
{
    public static TakeMessagesResponse Failed(ErrorCode error, string? message) => new(error, message, 0, 0, []);

    /// <param name="Properties">A JSON object in UTF-8, as in <see cref="PublishMessageRequest"/>.</param>
    /// <param name="BodyBytes">The size of the body before it was truncated.</param>
    public sealed record Message(
        string Exchange, string RoutingKey, bool IsRedelivered, long TimestampMs, byte[] Properties, int BodyBytes, byte[] Body);
}

/// <summary>What happens to the messages that were taken.</summary>
internal enum TakeMode : sbyte
{
    /// <summary>They return to their places, and the delivery does not count.</summary>
    Peek = 0,
    Acknowledge = 1,

    /// <summary>They are dead-lettered, or discarded if the queue has no dead-letter exchange.</summary>
    Reject = 2,

    /// <summary>Each is acknowledged when the target has stored its copy.</summary>
    Move = 3,
}
