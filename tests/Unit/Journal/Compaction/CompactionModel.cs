using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Journal.Compaction;

/// <summary>What compaction keeps, computed from lists of records.</summary>
internal sealed class CompactionModel(long deleteRetentionMs)
{
    private sealed class Batch(IEnumerable<KeyedRecord> records)
    {
        public List<KeyedRecord> Records { get; } = [.. records];

        /// <summary>The time at which the tombstones may go.</summary>
        public long? HorizonMs { get; set; }

        public Offset LastOffset { get; init; }
    }

    private readonly List<Batch> _batches = [];
    private Offset _cleanedUpTo;

    public IEnumerable<KeyedRecord> Records => _batches.SelectMany(batch => batch.Records);

    public void Append(Offset first, IEnumerable<(string Key, string? Value)> records) =>
        _batches.Add(new(records.Select((record, i) => new KeyedRecord(first + i, record.Key, record.Value)))
        {
            LastOffset = first + (records.Count() - 1),
        });

    public void Compact(Offset upTo, long nowMs)
    {
        var latest = Records.Where(record => record.Offset < upTo).GroupBy(record => record.Key).Select(group => group.Last()).ToHashSet();
        foreach (var batch in _batches)
        {
            if (batch.Records.Count == 0 || batch.Records[0].Offset >= upTo) continue;
            var isRemovable = nowMs >= batch.HorizonMs && batch.LastOffset < _cleanedUpTo;
            batch.Records.RemoveAll(record => record.Offset < upTo && (!latest.Contains(record) || (record.Value is null && isRemovable)));
            if (batch.Records.Any(record => record.Value is null)) batch.HorizonMs ??= nowMs + deleteRetentionMs;
        }
        _cleanedUpTo = upTo;
    }
}
