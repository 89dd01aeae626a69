using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Replication;

/// <summary>A log in memory: records and their leader epochs.</summary>
internal sealed class SimulatedLog
{
    private int _flushed;

    public List<(Epoch Epoch, int Record)> Records { get; private set; } = [];

    public Offset End => new(Records.Count);

    public Epoch LastEpoch => Records.Count == 0 ? Epoch.None : Records[^1].Epoch;

    public void Flush() => _flushed = Records.Count;

    public void Truncate(Offset end)
    {
        Records = Records[..(int)end.Value];
        _flushed = Math.Min(_flushed, Records.Count);
    }

    /// <summary>Loses records that are not flushed.</summary>
    /// <param name="kept">The number of unflushed records that survive.</param>
    public void LosePower(int kept) => Truncate(new Offset(Math.Min(Records.Count, _flushed + kept)));

    /// <summary>Returns the largest epoch that is not above <paramref name="epoch"/>, and where its records end. Before the first
    /// epoch it returns the log start, as the real log does.</summary>
    /// <param name="latest">The leader epoch of the log's owner, which may have no records yet; none for a follower.</param>
    public (Epoch Epoch, Offset End) EndOf(Epoch epoch, Epoch latest)
    {
        if (epoch >= latest && !latest.IsNone) return (latest, End);
        if (Records.Count == 0 && latest.IsNone) return (Epoch.None, Offset.None);
        var end = Records.FindLastIndex(r => r.Epoch <= epoch) + 1;
        return (end == 0 ? epoch : Records[end - 1].Epoch, new Offset(end));
    }
}
