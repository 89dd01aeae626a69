namespace ActorBroker.Journal.Segments;

/// <summary>Bytes of a segment that this process has written or verified at a certain time. The default value has none.</summary>
internal readonly record struct VerifiedBytes(LogSegment? Segment, long From, long To, long AtMs)
{
    /// <summary>For this long, the page cache has the bytes that this process has seen. Later they may have been evicted, and loaded again
    /// from a faulty disk by anyone.</summary>
    public const long FreshMs = 1000;

    public bool Covers(LogSegment segment, long from, long to, long nowMs) =>
        segment == Segment && from >= From && to <= To && Math.Abs(nowMs - AtMs) <= FreshMs;
}
