using System.Text;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Protocol.Records;

/// <summary>Selects dead letters. A letter must meet all conditions, and a null condition is always met.</summary>
/// <param name="Origin">The topic or queue that held the original.</param>
/// <param name="Reason">The name of a <see cref="DeadLetterReason"/>, or any other text that the letter's message or exception type
/// contains.</param>
/// <param name="Key">The record's key as text.</param>
/// <param name="SinceMs">The earliest time of the failure, inclusive.</param>
/// <param name="UntilMs">The latest time of the failure, exclusive.</param>
/// <param name="Cause">The id of a <see cref="FailureCause"/>.</param>
/// <param name="Offsets">The positions of the letters in their dead-letter topic or queue, without duplicates.</param>
internal sealed record DeadLetterFilter(
    string? Origin = null, string? Group = null, string? Reason = null, string? Key = null, long SinceMs = long.MinValue,
    long UntilMs = long.MaxValue, [Versions("1+")] string? Cause = null, [Versions("1+")] DeadLetterFilter.Position[]? Offsets = null)
{
    /// <summary>The limit for <see cref="Offsets"/>, which is searched for each letter.</summary>
    public const int MaxOffsets = 1000;

    /// <param name="Partition">The partition, which is 0 in a queue.</param>
    public readonly record struct Position(int Partition, Offset Offset);

    /// <param name="info">Null if the record is not a dead letter.</param>
    public bool Matches(Position position, DeadLetterInfo? info, byte[]? key, long timestampMs) =>
        (Offsets is null || Array.IndexOf(Offsets, position) >= 0)
        && (Origin is null || Origin == info?.Topic) && (Group is null || Group == info?.Group) && HasReason(info)
        && (Key is null || (key is not null && Encoding.UTF8.GetBytes(Key).AsSpan().SequenceEqual(key)))
        && timestampMs >= SinceMs && (timestampMs < UntilMs || UntilMs == long.MaxValue)
        && (Cause is null || Cause == FailureCause.IdOf(info));

    private bool HasReason(DeadLetterInfo? info)
    {
        if (Reason is null) return true;
        if (info is null) return false;
        return DeadLetterInfo.ReasonOf(Reason) is { } wanted
            ? wanted == info.Reason
            : $"{info.ExceptionType} {info.Message}".Contains(Reason, StringComparison.OrdinalIgnoreCase);
    }
}
