using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Appending;

/// <summary>Checks the records of topics that have <see cref="TopicRecordRules.Schemas"/>. <see cref="LogAppender"/> calls it on the
/// writer's thread, so it must not block.</summary>
internal interface ISchemaValidator
{
    /// <param name="batch">A well-formed batch.</param>
    /// <param name="scannedBytes">The cost of the check, in uncompressed bytes.</param>
    /// <returns><see cref="ErrorCode.InvalidRecord"/> with the reason, or a retriable error if this broker can't decide yet.</returns>
    /// <exception cref="RecordFormatException">The decompressed records exceed the topic's limit.</exception>
    BatchError Check(ReadOnlySpan<byte> batch, string topic, TopicRecordRules rules, out int scannedBytes);
}
