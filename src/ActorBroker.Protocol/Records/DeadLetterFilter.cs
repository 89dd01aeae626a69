using System.Text;

namespace ActorBroker.Protocol.Records;

/// <summary>Selects dead letters. A letter must meet all conditions, and a null condition is always met.</summary>
/// <param name="Origin">The topic or queue that held the original.</param>
/// <param name="Reason">The name of a <see cref="DeadLetterReason"/>, or any other text that the letter's message or exception type
/// contains.</param>
/// <param name="Key">The record's key as text.</param>
/// <param name="SinceMs">The earliest time of the failure, inclusive.</param>
/// <param name="UntilMs">The latest time of the failure, exclusive.</param>
internal sealed record DeadLetterFilter(
    string? Origin = null, string? Group = null, string? Reason = null, string? Key = null, long SinceMs = long.MinValue,
    long UntilMs = long.MaxValue)
{
    /// <param name="info">Null if the record is not a dead letter.</param>
    public bool Matches(DeadLetterInfo? info, byte[]? key, long timestampMs) =>
        (Origin is null || Origin == info?.Topic) && (Group is null || Group == info?.Group) && HasReason(info)
        && (Key is null || (key is not null && Encoding.UTF8.GetBytes(Key).AsSpan().SequenceEqual(key)))
        && timestampMs >= SinceMs && (timestampMs < UntilMs || UntilMs == long.MaxValue);

    private bool HasReason(DeadLetterInfo? info)
    {
        if (Reason is null) return true;
        if (info is null) return false;
        return DeadLetterInfo.ReasonOf(Reason) is { } wanted
            ? wanted == info.Reason
            : $"{info.ExceptionType} {info.Message}".Contains(Reason, StringComparison.OrdinalIgnoreCase);
    }
}
