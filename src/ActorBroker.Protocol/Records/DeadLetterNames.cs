namespace ActorBroker.Protocol.Records;

/// <summary>The headers of a dead letter. The first six are Kafka's (KIP-1191). All values are text, and only
/// <see cref="DeadLetterInfo"/> writes them.</summary>
internal static class DeadLetterNames
{
    public const string Prefix = "__dlq.errors.";

    public const string Topic = Prefix + "topic";
    public const string Partition = Prefix + "partition";
    public const string Offset = Prefix + "offset";
    public const string Group = Prefix + "group";
    public const string DeliveryCount = Prefix + "delivery.count";
    public const string Message = Prefix + "message";

    public const string Reason = Prefix + "reason";
    public const string ExceptionType = Prefix + "exception.type";
    public const string Timestamp = Prefix + "timestamp";
    public const string Path = Prefix + "path";
    public const string History = Prefix + "history";

    /// <summary>The only header of the dead letters that queues stored at metadata.version 4. It has the format of
    /// <see cref="History"/>.</summary>
    public const string Deaths = "ab-deaths";
}
