using ActorBroker.Client;
using ActorBroker.Streams.Stores;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams;

/// <summary>Keeps the latest row of each key of a table, for a join with a stream.</summary>
/// <remarks>Slot 0 has the row. If the table is repartitioned, slot 1 has the row's event time and source partition.</remarks>
internal sealed class TableJoin<TRow>(TopicStream<TRow> table, string operation, bool waitsForTable)
{
    private const long RowSlot = 0;
    private const long VersionSlot = 1;

    private static readonly NumberedSerializer<long> Versions = new(Serializers.BigEndianInt64);

    private readonly bool _isRepartitioned = table.Topology.Steps.Any(step => step.Repartitions && step.Output == table.Topic);

    public StatefulStream<TOut, TRow?> AddTo<T, TOut>(
        TopicStream<T> stream, string output, IAsyncSerializer<TOut>? serializer, RecordHandler<T, TRow, TOut> onRecord)
    {
        var rows = table.Serializer;
        var settings = (waitsForTable ? ", waiting for the table" : "") + (rows.UsesHeaders ? ", storing headers" : "");
        var results = stream.Add(
            output, operation + settings, onRecord, onTimer: null, serializer, rows, slots => TopicStream<T>.FirstSlot(slots, rows),
            values => table.ToInput((key, _) => OnRow(key.Changes), rows, values, isTable: true));
        results.Step.WaitsForTable = waitsForTable;
        return results;
    }

    private void OnRow(KeyChanges key)
    {
        var record = key.Record!; // Only a timer has no record.
        if (_isRepartitioned)
        {
            // The rows of one key may come from several source partitions, and then arrive in any order.
            long origin = TaskResults.OriginOf(record);
            if (key.Get(VersionSlot) is { } bytes && Versions.Deserialize(bytes) is var (atMs, lastOrigin)
                && lastOrigin != origin && atMs > key.TimestampMs)
                return;
            key.Set(VersionSlot, (key.TimestampMs, origin), Versions, Cell.NoTimer);
        }
        if (table.Serializer.ToState(record) is { } row) key.Set(RowSlot, row, Cell.NoTimer);
        else key.Remove(RowSlot);
    }
}
