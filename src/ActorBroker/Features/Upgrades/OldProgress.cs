using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Core.Positions;
using ActorBroker.Protocol;

namespace ActorBroker.Upgrades;

/// <summary>Converts the content of an <see cref="OldPosition"/> for one partition.</summary>
internal static class OldProgress
{
    /// <summary>Keeps only which messages are finished. The share group's delivery counts counted reads from the log, not
    /// deliveries.</summary>
    public static PositionState OfQueue(Offset start, IEnumerable<StoredRange> ranges)
    {
        var converted = ImmutableArray.CreateBuilder<StoredRange>();
        foreach (var old in ranges)
        {
            var isFinished = old.State is DeliveryState.Acknowledged or DeliveryState.Archived;
            var range = StoredRange.Of(old.First, old.Last + 1, isFinished ? DeliveryState.Acknowledged : DeliveryState.Available);
            if (converted.Count > 0 && range.Continues(converted[^1])) converted[^1] = converted[^1] with { Last = range.Last };
            else converted.Add(range);
        }
        return new(start, converted.DrainToImmutable());
    }

    /// <summary>Converts the committed offset of an exchange or a sink.</summary>
    /// <param name="metadata">For a sink, a note such as <c>sink topic=ID end=120: the server returns 503</c>. The end is that of the batch
    /// that it had begun, which must keep its bounds so that its files are replaced.</param>
    /// <returns>Null if the offset belongs to a deleted topic with the same name.</returns>
    public static PositionState? OfOffset(TopicId topic, Offset offset, string metadata)
    {
        var fields = metadata.Split(": ", 2)[0].Split(' ') is ["sink", .. var note] ? note : [];
        if (ValueOf("topic=") is { } id && id != topic.ToString()) return null;
        return long.TryParse(ValueOf("end="), CultureInfo.InvariantCulture, out var end) && end > offset.Value
            ? new(offset, [StoredRange.Of(offset, new(end), DeliveryState.Acquired)])
            : new(offset, []);

        string? ValueOf(string name) => Array.Find(fields, field => field.StartsWith(name, StringComparison.Ordinal))?[name.Length..];
    }
}
