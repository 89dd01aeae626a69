using System.Runtime.CompilerServices;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Producers;

/// <summary>One appended batch of an idempotent producer.</summary>
/// <param name="OffsetDelta">The difference between the last offset and the base offset.</param>
internal readonly record struct BatchMetadata(int LastSequence, Offset LastOffset, int OffsetDelta, long TimestampMs)
{
    public Offset BaseOffset => new(LastOffset.Value - OffsetDelta);

    /// <summary>The sequence after 2147483647 is 0.</summary>
    public int FirstSequence => (int)(((long)LastSequence - OffsetDelta) & int.MaxValue);
}

/// <summary>The last batches of a producer: as many as a client may have in flight.</summary>
internal struct RecentBatches
{
    public const int Capacity = 5;

    private Slots _slots;
    private byte _newest;

    public byte Count { get; private set; }

    public readonly BatchMetadata Newest => _slots[_newest];

    /// <param name="age">The newest batch has the age 0.</param>
    public readonly BatchMetadata this[int age] => _slots[(_newest + Capacity - age) % Capacity];

    public void Add(in BatchMetadata batch)
    {
        _newest = (byte)((_newest + 1) % Capacity);
        _slots[_newest] = batch;
        if (Count < Capacity) Count++;
    }

    public void Clear() => Count = 0;

    public readonly bool TryFind(int firstSequence, int lastSequence, out BatchMetadata found)
    {
        for (var age = 0; age < Count; age++)
        {
            found = this[age];
            if (found.LastSequence == lastSequence && found.FirstSequence == firstSequence) return true;
        }
        found = default;
        return false;
    }

    [InlineArray(Capacity)]
    private struct Slots
    {
        private BatchMetadata _first;
    }
}
