using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>Joins two streams. Each record waits in a slot of its key until no partner can arrive, and its timer then removes it.</summary>
/// <remarks>A slot is the record's event time, a number among the records of that millisecond, and a last bit for the side. The number
/// in its value is 1 if a left record has found a partner.</remarks>
/// <param name="alone">Returns the result of a left value without a partner. It is null for an inner join.</param>
internal sealed class StreamJoin<TLeft, TRight, TOut>(
    TopicStream<TLeft> left, TopicStream<TRight> right, TimeSpan within, TimeSpan grace, Func<TLeft, TRight, TOut> join,
    Func<TLeft, TOut>? alone)
{
    private const int TimeShift = 20, Left = 0, Right = 1;
    private const long MaxTimeMs = long.MaxValue >> TimeShift, LowBits = (1 << TimeShift) - 1;

    private static readonly NumberedSerializer<byte[]> States = new(Serializers.Default<byte[]>());

    private readonly long _withinMs = Spans.Checked(within, minMs: 0).Ms();
    private readonly long _graceMs = Spans.Checked(grace, minMs: 0).Ms();

    public TopicStream<TOut> AddTo(string output, IAsyncSerializer<TOut>? serializer)
    {
        var operation = $"{(alone is null ? "join" : "left join")} within {Spans.Text(_withinMs)}, grace {Spans.Text(_graceMs)}"
            + (left.Serializer.UsesHeaders ? ", storing left headers" : "")
            + (right.Serializer.UsesHeaders ? ", storing right headers" : "");
        return left.Add<(long, byte[]), TOut, bool>(
            output, operation, (key, _) => OnRecord(key, Left), OnTimer, serializer, States, _ => false,
            results => right.ToInput((key, _) => OnRecord(key, Right), States, results), holdBackMs: alone is null ? 0 : ExpiryOf(0));
    }

    private void OnRecord(KeyState<(long IsMatched, byte[] Value), TOut> key, int side)
    {
        var at = key.Changes.TimestampMs;
        var record = key.Changes.Record!; // Only a timer has no record.
        var value = (side == Left ? left.Serializer.ToState(record) : right.Serializer.ToState(record))
            ?? throw new InvalidDataException("The record has no value.");
        if (at + _withinMs + _graceMs < key.Changes.TimeMs)
        {
            key.MarkLate();
            return;
        }
        var isMatched = 0;
        var own = checked(at * (1 << TimeShift));
        var fromMs = Math.Max(0, at - _withinMs);
        var toMs = Math.Min(at + _withinMs, MaxTimeMs);
        foreach (var slot in key.Slots(fromMs << TimeShift, (toMs << TimeShift) | LowBits))
        {
            var otherAt = slot >> TimeShift;
            if (otherAt == at) own = (slot | 1) + 1;
            if ((slot & 1) == side) continue;
            var other = key.Get(slot);
            var (leftBytes, rightBytes) = side == Left ? (value, other.Value) : (other.Value, value);
            key.EmitAt(join(left.Serializer.Deserialize(leftBytes), right.Serializer.Deserialize(rightBytes)), Math.Max(at, otherAt));
            if (alone is not null && side == Right && other.IsMatched == 0) key.SetUntil((1, other.Value), ExpiryOf(otherAt), slot);
            isMatched = 1;
        }
        if (own >> TimeShift != at) throw new InvalidDataException("Too many records have the same key and millisecond timestamp.");
        key.SetUntil((isMatched, value), ExpiryOf(at), own | (long)side);
    }

    private void OnTimer(KeyState<(long IsMatched, byte[] Value), TOut> key, long slot)
    {
        if (alone is not null && (slot & 1) == Left && key.Get(slot) is (0, var value))
            key.EmitAt(alone(left.Serializer.Deserialize(value)), slot >> TimeShift);
        key.Remove(slot);
    }

    /// <summary>From this time on, each possible partner of a record is late.</summary>
    private long ExpiryOf(long atMs) => atMs + (2 * _withinMs) + _graceMs + 1;
}
