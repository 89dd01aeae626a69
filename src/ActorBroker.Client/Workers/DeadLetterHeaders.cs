using ActorBroker.Client.Consuming;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client;

/// <summary>
/// The headers that record where a dead letter came from and why it failed. Their values are text. Workers, streams, share groups, sinks
/// and queues all use these names.
/// </summary>
public static class DeadLetterHeaders
{
    public const string Topic = DeadLetterNames.Topic;
    public const string Partition = DeadLetterNames.Partition;
    public const string Offset = DeadLetterNames.Offset;
    public const string Group = DeadLetterNames.Group;

    /// <summary>The header that contains the number of attempts to process the record.</summary>
    public const string Attempts = DeadLetterNames.DeliveryCount;

    /// <summary>The header that contains the kind of failure, such as <c>failed</c>, <c>rejected</c> or <c>expired</c>.</summary>
    public const string Reason = DeadLetterNames.Reason;

    /// <summary>The header that contains the full type name of the last exception. It is not set on rejected records.</summary>
    public const string ExceptionType = DeadLetterNames.ExceptionType;
    public const string ExceptionMessage = DeadLetterNames.Message;

    /// <summary>The header that contains the timestamp of the original record, in Unix milliseconds.</summary>
    public const string Timestamp = DeadLetterNames.Timestamp;

    /// <summary>Makes a consumer's dead letter: the same key, value and headers, and the reason.</summary>
    internal static Record<byte[]> DeadLetterOf(Record<byte[]> record, string topic, string? group, int attempts, Exception error)
    {
        var cause = error is RecordRejectedException ? new(DeadLetterReason.Rejected, error.Message) : DeadLetterInfo.Of(error);
        var info = cause with
        {
            Topic = record.Topic,
            Partition = record.Partition,
            Offset = record.Offset,
            Group = group,
            DeliveryCount = attempts,
            TimestampMs = record.Timestamp?.ToUnixTimeMilliseconds(),
        };
        return new(topic, record.Key, record.Value) { Headers = info.ToHeaders([.. record.Headers], topic) };
    }
}
