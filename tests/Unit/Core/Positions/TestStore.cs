using ActorBroker.Core.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Core.Positions;

/// <summary>A position table with its compacted log, without actors.</summary>
internal sealed class TestStore
{
    public static readonly PositionKey Key = new(OwnerKind.Queue, "", new(7), 0);

    private readonly List<(byte[] Key, byte[]? Value, long StoredMs)> _log = [];

    public PositionTable Table { get; private set; } = new();

    public long NowMs { get; set; }

    public long WrittenBytes { get; private set; }

    /// <summary>The number of keys whose last record is not a tombstone.</summary>
    public int LiveRecords => _log.GroupBy(record => Convert.ToHexString(record.Key)).Count(same => same.Last().Value is not null);

    public ErrorCode Commit(PositionDecision decision)
    {
        if (decision.Record is { } record) Commit(record);
        return decision.Error;
    }

    public void Commit(PositionRecord record)
    {
        var (key, value) = PositionRecordCodec.Write(record);
        _log.Add((key, value, NowMs));
        WrittenBytes += key.Length + (value?.Length ?? 0);
        Table.Apply(record, NowMs);
    }

    public PositionRecord.Snapshot Read(int leaderEpoch = 0, PositionKey? key = null)
    {
        Assert.Equal(ErrorCode.None, Commit(Table.Read(key ?? Key, new(leaderEpoch), Offset.Zero, NowMs, out var found)));
        return found!;
    }

    public ErrorCode Update(PositionUpdate update) => Commit(Table.Update(Key, update, isTransactional: false, NowMs));

    /// <summary>Removes some of the records that a later record with the same key replaces, as an interrupted compaction does.</summary>
    public void Compact(Random random)
    {
        var seen = new HashSet<string>();
        var removesAll = random.Next(2) == 0;
        for (var i = _log.Count - 1; i >= 0; i--)
            if (!seen.Add(Convert.ToHexString(_log[i].Key)) && (removesAll || random.Next(2) == 0)) _log.RemoveAt(i);
    }

    /// <summary>Replaces the table with that of a new coordinator.</summary>
    public void Recover()
    {
        Table = new();
        foreach (var (key, value, storedMs) in _log) Table.Apply(PositionRecordCodec.Read(key, value, value is not null)!, storedMs);
    }
}
