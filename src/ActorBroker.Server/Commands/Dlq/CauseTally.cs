using ActorBroker.Protocol.Records;

namespace ActorBroker.Server.Commands;

/// <summary>Counts the letters of one topic or queue by their <see cref="FailureCause"/>.</summary>
/// <param name="maxCauses">Dead letters of further causes are not counted, because each letter can have a message of its own.</param>
internal sealed class CauseTally(int maxCauses)
{
    private readonly Dictionary<string, Cause> _causes = new(StringComparer.Ordinal);

    /// <param name="Sample">The headers of the first letter, or null for records that are not dead letters.</param>
    public sealed record Cause(string Id, DeadLetterInfo? Sample, long Count, long FirstMs, long LastMs);

    /// <summary>The letters that were added, including those of omitted causes.</summary>
    public long Examined { get; private set; }

    public bool HasOmittedCauses { get; private set; }

    /// <summary>The causes, the most frequent first.</summary>
    public IEnumerable<Cause> Causes => _causes.Values.OrderByDescending(cause => cause.Count).ThenBy(cause => cause.FirstMs);

    public void Add(StoredDeadLetter deadLetter)
    {
        Examined++;
        var id = FailureCause.IdOf(deadLetter.Info);
        var timeMs = deadLetter.TimestampMs;
        if (_causes.TryGetValue(id, out var known))
            _causes[id] = new(id, known.Sample, known.Count + 1, Math.Min(known.FirstMs, timeMs), Math.Max(known.LastMs, timeMs));
        else if (_causes.Count < maxCauses) _causes[id] = new(id, deadLetter.Info, Count: 1, timeMs, timeMs);
        else HasOmittedCauses = true;
    }
}
