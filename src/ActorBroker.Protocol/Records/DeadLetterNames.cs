namespace ActorBroker.Protocol.Records;

/// <summary>The headers by which a record in a dead-letter topic says where it comes from and why it is there, with Kafka's names
/// (KIP-1191). Their values are text.</summary>
internal static class DeadLetterNames
{
    public const string Prefix = "__dlq.errors.";

    public const string Topic = Prefix + "topic";
    public const string Partition = Prefix + "partition";
    public const string Offset = Prefix + "offset";
    public const string Group = Prefix + "group";

    /// <summary>This header says how often the record was delivered.</summary>
    public const string DeliveryCount = Prefix + "delivery.count";

    /// <summary>This header says why the record is a dead letter.</summary>
    public const string Message = Prefix + "message";
}
