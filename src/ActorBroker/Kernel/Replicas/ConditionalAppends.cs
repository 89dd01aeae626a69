using System.Runtime.InteropServices;
using ActorBroker.Core.Replicas;
using ActorBroker.Journal;
using ActorBroker.Journal.Keys;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Akka.Actor;

namespace ActorBroker.Replicas;

/// <summary>Runs <see cref="KeySequences"/> for a leader in one leader epoch. If an append names a key that is not known, the key index is
/// searched in the background. That append and all later appends wait meanwhile, so they keep their order, and one search serves many of
/// them.</summary>
internal sealed class ConditionalAppends(LocalReplica replica, ReplicaDisk disk, KeyLookup lookup)
{
    /// <summary>Above this number, the known keys are forgotten. They need about 50 bytes each.</summary>
    private const int MaxKeys = 100_000;

    private readonly KeySequences _sequences = new();
    private readonly Queue<AppendRequest> _waiting = new();

    /// <summary>The version of the log to which the known keys belong. Retention and compaction may remove a key's last number.</summary>
    private (Offset, object) _version;

    /// <summary>The version of the log when the running search began, or null if no search runs.</summary>
    private (Offset, object)? _searched;

    /// <summary>True if the keys were forgotten while the first append waited. Forgetting them again could leave that append waiting
    /// forever.</summary>
    private bool _hasForgottenForFirst;

    /// <summary>Reports to the replica's actor that a search has ended.</summary>
    /// <param name="Sequences">The last sequence numbers of the keys. Null means that the search has failed with <paramref name="Error"/>,
    /// or must be repeated if there is no error.</param>
    public sealed record Found(ConditionalAppends Owner, UInt128[] Keys, long[]? Sequences, BatchError Error);

    /// <summary>Keeps the append if it must wait for a search.</summary>
    public bool Delays(AppendRequest request)
    {
        if (_waiting.Count == 0)
        {
            if (request.Conditions is not { Count: > 0 }) return false;
            ForgetIfOutdated();
            if (!HasUnknownKey(request)) return false;
        }
        _waiting.Enqueue(request);
        Search();
        return true;
    }

    /// <summary>Checks the conditions of an append. If they hold, the caller must stage the append next.</summary>
    public BatchError Accept(AppendRequest request) =>
        _sequences.Accept(CollectionsMarshal.AsSpan(request.Conditions), disk.PartitionLog!.NextOffset);

    /// <summary>Returns the appends that need no longer wait, each with the error of a failed search that it needed. The caller stages or
    /// refuses each before it takes the next.</summary>
    public IEnumerable<(AppendRequest Request, BatchError Error)> Take(Found found)
    {
        if (found.Owner != this) yield break;
        var isCurrent = _searched == disk.PartitionLog!.KeysVersion();
        _searched = null;
        ForgetIfOutdated();
        for (var i = 0; isCurrent && i < found.Sequences?.Length; i++) _sequences.Add(found.Keys[i], found.Sequences[i]);
        while (_waiting.TryPeek(out var request))
        {
            var isUnknown = HasUnknownKey(request);
            if (isUnknown && found.Error.IsNone) break;
            _hasForgottenForFirst = false;
            yield return (_waiting.Dequeue(), isUnknown ? found.Error : default);
        }
        Search();
    }

    /// <summary>Removes all waiting appends, when the leader epoch ends or the log has failed.</summary>
    public AppendRequest[] TakeAll()
    {
        var all = _waiting.ToArray();
        _waiting.Clear();
        return all;
    }

    /// <summary>Forgets the known keys. No batch may be staged.</summary>
    public void Forget() => _sequences.Clear();

    private void ForgetIfOutdated()
    {
        var log = disk.PartitionLog!;
        var fits = _sequences.Count <= Math.Min(MaxKeys, lookup.MaxEntries);
        if (log.StagedCount > 0 || ((fits || _hasForgottenForFirst) && log.KeysVersion() == _version)) return;
        _version = log.KeysVersion();
        _hasForgottenForFirst = _waiting.Count > 0;
        Forget();
    }

    private bool HasUnknownKey(AppendRequest request)
    {
        foreach (var condition in CollectionsMarshal.AsSpan(request.Conditions))
            if (_sequences.IsUnknown(condition)) return true;
        return false;
    }

    /// <remarks>No batch of these keys is staged until the search has ended, so its result is still true then.</remarks>
    private void Search()
    {
        if (_searched is not null || _waiting.Count == 0) return;
        var unknown = new HashSet<UInt128>();
        foreach (var request in _waiting)
        {
            foreach (var condition in CollectionsMarshal.AsSpan(request.Conditions))
                if (_sequences.IsUnknown(condition)) unknown.Add(condition.Key);
            if (unknown.Count >= MaxKeys) break;
        }
        var keys = unknown.ToArray();
        _searched = disk.PartitionLog!.KeysVersion();
        lookup.Run(
            log => log.LastSequences(keys),
            (sequences, error) => replica.Actor.Tell(new Found(this, keys, sequences, error), ActorRefs.NoSender));
    }
}
