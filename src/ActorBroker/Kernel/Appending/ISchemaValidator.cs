using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Appending;

/// <summary>Checks the records of topics that have <see cref="TopicRecordRules.Schemas"/>. <see cref="LogAppender"/> calls it on the
/// writer's thread, so it must not block.</summary>
internal interface ISchemaValidator
{
    /// <param name="records">The records of a well-formed batch.</param>
    /// <param name="costBytes">The time that the check took, as the number of bytes that could have been decompressed instead.</param>
    /// <returns><see cref="ErrorCode.InvalidRecord"/> with the reason, or a retriable error if this broker can't decide yet.</returns>
    BatchError Check(RecordBatchReader records, string topic, SchemaRules rules, out int costBytes);
}
