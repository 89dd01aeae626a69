using System.Collections.Immutable;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Groups;

/// <summary>One rebalance of a group.</summary>
/// <param name="Generation">The generation or epoch that it started.</param>
/// <param name="Members">How many members the group had then.</param>
/// <param name="Reasons">Why the group rebalanced, oldest first, for example "consumer-1 left: the consumer is being closed". Only the
/// first ones are kept.</param>
[KafkaStructure]
internal sealed partial record Rebalance(
    [Codec(typeof(KafkaTimes))] DateTimeOffset At, int Generation, int Members, ImmutableArray<string> Reasons);

/// <summary>Remembers why a group rebalanced.</summary>
internal sealed class GroupHistory
{
    /// <summary>Rebalances that are kept.</summary>
    public const int Length = 50;

    /// <summary>A reason of a rebalance, after <c>the assignment</c>.</summary>
    public const string OldAssignment = "was outdated when the coordinator changed";

    public const string OtherRights = "no longer matched the members' rights";

    private const int MaxReasons = 5;
    private const int MaxNameLength = 100;

    private readonly List<string> _reasons = [];
    private int _left;

    /// <summary>The last rebalances, oldest first.</summary>
    public ImmutableArray<Rebalance> Rebalances { get; private set; } = [];

    /// <summary>The log does not have the last rebalance yet.</summary>
    public bool HasChanged { get; set; }

    public void Restore(ImmutableArray<Rebalance> rebalances) => Rebalances = rebalances;

    /// <summary>A reason for the next rebalance.</summary>
    /// <param name="name">The member or topic that has changed.</param>
    /// <param name="change">What it did.</param>
    /// <param name="reason">Why, as the client says (KIP-800); null or empty if it does not.</param>
    public void Because(string name, string change, string? reason = null)
    {
        if (_reasons.Count < MaxReasons)
            _reasons.Add($"{Shorten(name)} {change}{(string.IsNullOrEmpty(reason) ? "" : $": {Shorten(reason)}")}");
        else _left++;
    }

    public void Add(DateTimeOffset now, int generation, int members)
    {
        if (_left > 0) _reasons.Add($"and {_left} more");
        if (Rebalances.Length == Length) Rebalances = Rebalances.RemoveAt(0);
        Rebalances = Rebalances.Add(new(now, generation, members, [.. _reasons]));
        HasChanged = true;
        _reasons.Clear();
        _left = 0;
    }

    /// <summary>Clients choose these texts, and may send long ones.</summary>
    private static string Shorten(string text) =>
        (text.Length <= MaxNameLength ? text : text[..MaxNameLength] + "…").ReplaceLineEndings(" ");
}
