using System.Runtime.CompilerServices;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Replicas;

/// <summary>Notices a reader that keeps asking for the same records. The broker does not see the bytes that it sends, but a reader that
/// finds a wrong checksum, or whose response fails with a read error, comes back for the same offset.</summary>
/// <remarks>Readers are told apart by their positions, because they may reconnect. With more positions than it has room for, the class
/// may miss a repetition.</remarks>
internal sealed class RepeatedReads
{
    private const int MaxPositions = 8;

    /// <summary>Consumers at the log's end ask for the same offset within a moment. A later request for it is a retry.</summary>
    private static readonly TimeSpan RepetitionDelay = TimeSpan.FromMilliseconds(200);

    private Positions _positions;
    private int _nextReplaced;

    /// <summary>Returns whether records from this offset were sent a while ago, and that reader has not moved on.</summary>
    public bool IsRepeated(Offset from, TimeSpan now)
    {
        foreach (ref var known in _positions)
        {
            if (known.From != from || known.End <= from) continue;
            known.RepeatedSince ??= now;
            if (now - known.RepeatedSince < RepetitionDelay) return false;
            known.RepeatedSince = null;
            return true;
        }
        return false;
    }

    /// <summary>Notes that the records from one offset up to another are being sent.</summary>
    public void Sent(Offset from, Offset end)
    {
        var continued = -1;
        for (var i = 0; i < MaxPositions; i++)
        {
            if (_positions[i].From == from)
            {
                _positions[i].End = end;
                return;
            }
            if (_positions[i].End == from) continued = i;
        }
        if (continued < 0) continued = _nextReplaced = (_nextReplaced + 1) % MaxPositions;
        _positions[continued] = new() { From = from, End = end };
    }

    private struct Position
    {
        public Offset From;
        public Offset End;
        public TimeSpan? RepeatedSince;
    }

    [InlineArray(MaxPositions)]
    private struct Positions
    {
        private Position _first;
    }
}
