using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Positions;

/// <summary>The result of one read by the pull loop. It has no aborted transactions, if the owner reads only committed records. It can be
/// visited once.</summary>
internal interface IPulledRecords
{
    /// <summary>The offset at which the read began.</summary>
    Offset From { get; }

    Offset HighWatermark { get; }

    Offset LastStable { get; }

    /// <summary>True if the log has nothing after the batches that were visited.</summary>
    bool IsAtEnd { get; }

    /// <summary>Passes the records from <see cref="From"/> on to the visitor, until it declines one. The pull loop reports and skips the
    /// batches that can't be read.</summary>
    /// <returns>The offset of the declined record, or else the offset after the read. The offsets before it that were not visited have
    /// no record to deliver.</returns>
    Offset VisitRecords(IRecordVisitor visitor);

    /// <summary>Passes the header of each batch with records to the visitor, without decompressing the batch.</summary>
    /// <returns>The offset after the read.</returns>
    Offset VisitBatches(Action<RecordBatchHeader> visitor);
}

/// <summary>Receives the records of an <see cref="IPulledRecords"/>.</summary>
internal interface IRecordVisitor
{
    /// <param name="record">A view that is valid only during the call.</param>
    /// <param name="codec">The compression of the record's batch.</param>
    /// <returns>False to end the visit before this record.</returns>
    bool TryTake(in RecordView record, CompressionCodec codec);
}
