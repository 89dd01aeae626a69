using System.Runtime.InteropServices;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Replicas;

/// <summary>Decides a leader's conditional appends by the last sequence numbers of recently used keys. This class does no I/O.</summary>
/// <remarks>A known key has its number at the end of the log, staged batches included. The shell finds the other keys in the key index. The
/// index has only written batches, so the shell calls <see cref="Clear"/> only while no batch is staged.</remarks>
internal sealed class KeySequences
{
    private readonly Dictionary<UInt128, long> _last = [];

    /// <summary>The numbers before the batch that is being checked, in the order in which it has changed them.</summary>
    private readonly Stack<(UInt128 Key, long Last)> _undo = new();

    public int Count => _last.Count;

    public bool IsUnknown(in KeyCondition condition) => condition.Headers.NeedKey && !_last.ContainsKey(condition.Key);

    /// <summary>Adds what the key index has found.</summary>
    public void Add(UInt128 key, long last) => _last.TryAdd(key, last);

    public void Clear()
    {
        _last.Clear();
        _last.TrimExcess();
    }

    /// <summary>Checks the records of a batch in order, and counts their numbers if all conditions hold.</summary>
    /// <param name="conditions">The conditions of the batch. All their keys must be known.</param>
    /// <param name="baseOffset">The offset that the batch's first record would get.</param>
    /// <returns>The error for the first record whose condition does not hold. After an error, nothing has changed.</returns>
    public BatchError Accept(ReadOnlySpan<KeyCondition> conditions, Offset baseOffset)
    {
        _undo.Clear();
        foreach (var condition in conditions)
        {
            if (Accept(condition, baseOffset + condition.Index) is not { } conflict) continue;
            while (_undo.TryPop(out var before)) _last[before.Key] = before.Last;
            return new(ErrorCode.InvalidRecord, conflict, [new(condition.Index, conflict)]);
        }
        return default;
    }

    private string? Accept(in KeyCondition condition, Offset offset)
    {
        var headers = condition.Headers;
        if (headers.ExpectedOffset >= 0 && headers.ExpectedOffset != offset.Value)
            return $"The record would be written at offset {offset}, not the expected {headers.ExpectedOffset}.";
        if (!headers.NeedKey) return null;
        Invariant.Holds(!IsUnknown(condition));
        ref var last = ref CollectionsMarshal.GetValueRefOrNullRef(_last, condition.Key);
        if (headers.ExpectedSequence >= 0 && headers.ExpectedSequence != last)
            return $"The key's last sequence number is {last}, not the expected {headers.ExpectedSequence}.";
        if (headers.Sequence > 0 && headers.Sequence <= last)
            return $"The key's last sequence number is {last}, so the next one can't be {headers.Sequence}.";
        _undo.Push((condition.Key, last));
        last = Math.Max(last, Math.Max(headers.Sequence, headers.DeleteTo));
        return null;
    }
}
