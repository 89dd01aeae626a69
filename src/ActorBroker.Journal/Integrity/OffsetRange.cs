using ActorBroker.Protocol;

namespace ActorBroker.Journal.Integrity;

/// <summary>The offsets from <paramref name="From"/> up to, but not including, <paramref name="To"/>.</summary>
internal readonly record struct OffsetRange(Offset From, Offset To)
{
    public bool IsEmpty => To <= From;

    public long Count => Math.Max(To - From, 0);

    public bool Contains(Offset offset) => From <= offset && offset < To;

    public bool Overlaps(OffsetRange other) => !Intersect(other).IsEmpty;

    public OffsetRange Intersect(OffsetRange other) => new(Offset.Max(From, other.From), Offset.Min(To, other.To));

    public override string ToString() => $"{From} to {To + -1}";
}
