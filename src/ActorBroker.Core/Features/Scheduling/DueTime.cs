using System.Globalization;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Scheduling;

/// <summary>What a record's headers say about its delivery.</summary>
/// <param name="DueMs">The due time in milliseconds since 1970, or 0 if the record is due at once.</param>
/// <param name="Cancels">True if the record is not delivered, but removes the earlier records with its key that still wait in its
/// partition.</param>
/// <param name="Problem">A sentence for the client, or null if the headers are valid.</param>
internal readonly record struct DueTime(long DueMs, bool Cancels = false, ErrorCode Error = ErrorCode.None, string? Problem = null)
{
    /// <param name="nowMs">When the broker received the record.</param>
    /// <param name="defaultMs">When a record without these headers is due.</param>
    public static DueTime Of(in RecordView record, long nowMs, long defaultMs)
    {
        long? given = null;
        var cancels = false;
        foreach (var header in record.Headers)
        {
            if (!header.Key.StartsWith("ab-deliver-"u8)) continue;
            if (header.Key.SequenceEqual("ab-deliver-cancel"u8))
            {
                cancels = true;
                continue;
            }
            var isAfter = header.Key.SequenceEqual("ab-deliver-after"u8);
            if (!isAfter && !header.Key.SequenceEqual("ab-deliver-at"u8)) continue;
            if (given is not null)
                return Invalid($"A record can have only one {DeliveryHeaders.At} or {DeliveryHeaders.After} header.");
            if (!long.TryParse(header.Value, NumberStyles.None, CultureInfo.InvariantCulture, out var ms))
                return Invalid(
                    $"Header '{(isAfter ? DeliveryHeaders.After : DeliveryHeaders.At)}' must contain a number of milliseconds, encoded as "
                    + "text.");
            given = isAfter ? Math.Min(ms, long.MaxValue - nowMs) + nowMs : ms;
        }
        if (cancels)
            return given is not null ? Invalid($"{DeliveryHeaders.Cancel} can't be combined with a delivery time.")
                : record.HasKey ? new(0, Cancels: true)
                : Invalid($"A record with {DeliveryHeaders.Cancel} must have the key of the records to cancel.");
        var due = given ?? defaultMs;
        return due - nowMs > ScheduledTopic.LongestDelayMs
            ? new(0, Error: ErrorCode.InvalidTimestamp, Problem: "A record can't be delayed by more than 366 days.")
            : new(due > nowMs ? due : 0);
    }

    private static DueTime Invalid(string problem) => new(0, Error: ErrorCode.InvalidRecord, Problem: problem);
}
