using ActorBroker.Protocol;

namespace ActorBroker.Core.Mirroring;

/// <summary>Decides when draining topics have been copied completely. A mirror can't stop the source's producers, so zero lag alone proves
/// little: the source's logs must also have stayed unchanged for a while.</summary>
/// <param name="quietTime">How long no source log may have grown.</param>
internal sealed class PromotionGate(TimeSpan quietTime)
{
    private IReadOnlyDictionary<TopicPartition, Offset>? _ends;
    private TimeSpan _unchangedSince;

    /// <summary>The partition that was last seen to grow.</summary>
    private TopicPartition? _written;

    /// <param name="source">The source's high watermarks of all draining partitions, read after this round's group offsets.</param>
    /// <param name="copied">The high watermarks of the copies, at which this round's group offsets were capped.</param>
    /// <param name="askedAt">When <paramref name="source"/> was requested. It says nothing about later writes, because this process may
    /// have been paused since.</param>
    /// <returns>What the promotion must still wait for, or null if the topics can be sealed.</returns>
    public string? Observe(
        IReadOnlyDictionary<TopicPartition, Offset> source, IReadOnlyDictionary<TopicPartition, Offset> copied, TimeSpan askedAt,
        TimeSpan now)
    {
        var before = _ends;
        _ends = source;
        if (before is null) _unchangedSince = now;
        foreach (var (partition, end) in source)
        {
            if (before is null || before.GetValueOrDefault(partition, Offset.None) == end) continue;
            _unchangedSince = now;
            _written = partition;
        }
        foreach (var (partition, end) in source)
        {
            if (!copied.TryGetValue(partition, out var own)) return $"The leader of partition '{partition}' is not responding.";
            if (own < end) return $"Partition '{partition}' is {end - own} offset(s) behind the source.";
            if (own > end) return $"Partition '{partition}' ends at offset {own} here, but at {end} on the source.";
        }
        if (source.Count == 0 || askedAt - _unchangedSince >= quietTime) return null;
        return _written is { } written
            ? $"Partition '{written}' was recently written on the source. Stop the producers there."
            : "Checking that the source is idle.";
    }
}
