using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Mirroring;

/// <summary>Replays a backed-up partition of <c>__consumer_offsets</c> or <c>__share_group_state</c>, as its coordinator would. What open
/// transactions have written doesn't count.</summary>
internal sealed class StoredProgress(string topic)
{
    public StoredGroups Groups { get; } = new();

    public PositionTable Positions { get; } = new();

    /// <exception cref="InvalidDataException">A record is malformed.</exception>
    public void Add(ReadOnlySpan<byte> batches)
    {
        foreach (var batch in new RecordBatches(batches))
        {
            try
            {
                if (batch.Header.Attributes.IsControl) AddMarker(batch);
                else AddRecords(batch);
            }
            catch (Exception e) when (e is WireException or RecordFormatException)
            {
                throw new InvalidDataException(
                    $"The backup of '{topic}' is unreadable at offset {batch.Header.BaseOffset}: {e.Message}", e);
            }
        }
    }

    private void AddMarker(RecordBatchSlice batch)
    {
        if (ControlRecord.Of(batch.Bytes) is not { } marker) return;
        var commits = marker.Type is ControlRecordType.Commit;
        Groups.EndTransaction(batch.Header.ProducerId, commits, isCommitted: true);
        Positions.EndTransaction(batch.Header.ProducerId, commits);
    }

    private void AddRecords(RecordBatchSlice batch)
    {
        long? producer = batch.Header.Attributes.IsTransactional ? batch.Header.ProducerId : null;
        using var records = RecordBatchReader.Open(batch.Bytes, TopicRecordRules.Default.MaxDecompressedBytes);
        foreach (var record in records)
        {
            if (topic is TopicImage.ConsumerOffsets) Add(OffsetsRecordCodec.Read(record.Key, record.Value, record.HasValue), producer);
            else if (PositionRecordCodec.Read(record.Key, record.Value, record.HasValue) is { } position)
                Positions.Apply(position, record.TimestampMs, producer);
        }
    }

    private void Add(OffsetsRecord? record, long? producer)
    {
        if (record is OffsetsRecord.OffsetCommitted pending && producer is { } id) Groups.ApplyPending(pending, id);
        else if (record is OffsetsRecord.OffsetCommitted or OffsetsRecord.OffsetDeleted) Groups.Apply(record);
    }
}
