using System.Globalization;
using System.Text;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Shares;

/// <summary>Makes the records for the dead-letter topic of a share group (KIP-1191) or a sink.</summary>
/// <param name="source">The partition from which the group reads.</param>
/// <param name="topic">The dead-letter topic.</param>
/// <param name="copies">True if the letter has the key, value and headers of the record, not only the reason.</param>
/// <param name="needsKey">True if the dead-letter topic is compacted. A letter without a key then gets its origin as the key. A letter
/// without a copy also gets its origin as the value, because compaction would remove a letter without a value.</param>
internal sealed class DeadLetter(string group, TopicPartition source, string topic, bool copies, bool needsKey)
{
    /// <summary>The header with the dead-letter topics through which the record has passed, separated by commas.</summary>
    public const string PathHeader = DeadLetterNames.Prefix + "path";

    /// <summary>The key of a letter in a compacted topic whose record had none, from the headers with its origin.</summary>
    public static byte[] KeyOf(string? topic, string? partition, string? offset) => Encoding.UTF8.GetBytes($"{topic}-{partition}@{offset}");

    /// <param name="nowMs">The letter's timestamp, so that the topic's retention starts now.</param>
    /// <returns>Null if the record has been in the dead-letter topic before, because it would otherwise circulate forever.</returns>
    public RecordCopy? Of(in RecordView record, DeadLetters letters, long nowMs) => Of(record, letters.Deliveries, letters.Cause switch
    {
        DeadLetterCause.Rejected => "A consumer rejected the record.",
        DeadLetterCause.Expired => "The record has expired.",
        _ => "The record was delivered too often.",
    }, nowMs);

    /// <inheritdoc cref="Of(in RecordView, DeadLetters, long)"/>
    public RecordCopy? Of(in RecordView record, int deliveries, string message, long nowMs)
    {
        List<RecordHeader> headers = [];
        string[] path = [];
        foreach (var header in record.Headers)
        {
            var name = Encoding.UTF8.GetString(header.Key);
            if (name == PathHeader) path = Encoding.UTF8.GetString(header.Value).Split(',');
            else if (copies && IsKept(name)) headers.Add(new(name, header.HasValue ? header.Value.ToArray() : null));
        }
        if (path.Contains(topic)) return null;
        Add(DeadLetterNames.Topic, source.Topic);
        Add(DeadLetterNames.Partition, source.Partition);
        Add(DeadLetterNames.Offset, record.Offset.Value);
        Add(DeadLetterNames.Group, group);
        Add(DeadLetterNames.DeliveryCount, deliveries);
        Add(DeadLetterNames.Message, message);
        Add(PathHeader, string.Join(',', path.Append(topic)));
        var key = copies && record.HasKey ? OptionalBytes.FromSpan(record.Key)
            : needsKey ? OptionalBytes.FromSpan(KeyOf(source.Topic, $"{source.Partition}", $"{record.Offset}"))
            : OptionalBytes.Null;
        var value = !copies ? key : record.HasValue ? OptionalBytes.FromSpan(record.Value) : OptionalBytes.Null;
        return RecordCopy.Of(record.Offset, nowMs, key, value, headers.ToArray());

        void Add(string name, IConvertible text) =>
            headers.Add(new(name, Encoding.UTF8.GetBytes(text.ToString(CultureInfo.InvariantCulture))));
    }

    /// <summary>A letter has no headers of an earlier failure. It does not expire, and only its topic's own delay applies to it.</summary>
    private static bool IsKept(string header) =>
        !header.StartsWith(DeadLetterNames.Prefix, StringComparison.Ordinal) && header != DeliveryHeaders.ExpiresAfter
        && !DeliveryHeaders.IsDelay(header);
}
