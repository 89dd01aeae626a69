namespace ActorBroker.Journal.Files;

/// <summary>Estimates which bytes of an open file are in the page cache, on systems that can't be asked: the bytes most recently written,
/// and those most recently read from disk. Idle files are closed, which discards their estimate.</summary>
/// <remarks>Threads update it without synchronization. A wrong estimate costs either a needless thread switch or one blocking
/// read.</remarks>
internal sealed class PageCacheEstimate
{
    internal const long WindowBytes = 16 << 20;

    private Window _written;
    private Window _read;

    public void Written(long position, long count) => _written = _written.With(position, position + count);

    public void Read(long position, long count) => _read = _read.With(position, position + count);

    public bool Contains(long position, long count) =>
        _written.Contains(position, position + count) || _read.Contains(position, position + count);

    private readonly record struct Window(long From, long To)
    {
        public bool Contains(long from, long to) => From <= from && to <= To;

        /// <summary>Extends the window by an adjacent range, or moves it to a distant one.</summary>
        public Window With(long from, long to)
        {
            if (to < From || from > To) return new(from, to);
            var end = Math.Max(To, to);
            return new(Math.Max(Math.Min(From, from), end - WindowBytes), end);
        }
    }
}
