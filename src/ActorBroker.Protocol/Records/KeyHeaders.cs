using System.Buffers.Text;

namespace ActorBroker.Protocol.Records;

/// <summary>The headers that a topic with <c>key.index.enable</c> understands. Their values are decimal numbers as text.</summary>
/// <param name="Sequence">The value of <see cref="SequenceName"/>, or 0 if the record lacks that header.</param>
/// <param name="DeleteTo">The value of <see cref="DeleteToName"/>, or 0 if the record lacks that header.</param>
/// <param name="ExpectedSequence">The value of <see cref="ExpectedSequenceName"/>, or -1 if the record lacks that header.</param>
/// <param name="ExpectedOffset">The value of <see cref="ExpectedOffsetName"/>, or -1 if the record lacks that header.</param>
internal readonly record struct KeyHeaders(long Sequence, long DeleteTo, long ExpectedSequence, long ExpectedOffset)
{
    /// <summary>The record's number among those of its key. It must be above the key's last one, and may leave a gap.</summary>
    public const string SequenceName = "ab-sequence";

    /// <summary>The record is a marker that deletes the records of its key up to this sequence number. The number stays in use.</summary>
    public const string DeleteToName = "ab-delete-to";

    /// <summary>The leader appends the batch only if this is the key's last sequence number. With 0 the key must have no sequence
    /// number.</summary>
    public const string ExpectedSequenceName = "ab-expected-sequence";

    /// <summary>The batch is appended only if the record gets this offset.</summary>
    public const string ExpectedOffsetName = "ab-expected-offset";

    public static readonly KeyHeaders None = new(0, 0, -1, -1);

    /// <summary>The headers concern the record's key, so the record must have one.</summary>
    public bool NeedKey => Sequence > 0 || DeleteTo > 0 || ExpectedSequence >= 0;

    /// <summary>The headers of a stored record. Malformed ones are older than the topic's key index, and count as none.</summary>
    /// <param name="batch">The header of the record's batch. A transaction may be aborted, so its records have no sequence numbers.</param>
    public static KeyHeaders OfStored(in RecordView record, in RecordBatchHeader batch) =>
        !batch.Attributes.IsTransactional && record.HasKey && TryRead(record, out var headers) ? headers : None;

    /// <returns>False if a value is no number or out of range, or if the record is both numbered and a marker.</returns>
    public static bool TryRead(in RecordView record, out KeyHeaders headers)
    {
        headers = None;
        foreach (var header in record.Headers)
        {
            if (!header.Key.StartsWith("ab-"u8)) continue;
            var number = Utf8Parser.TryParse(header.Value, out long parsed, out var length) && length == header.Value.Length ? parsed : -1;
            var lowest = 0;
            if (header.Key.SequenceEqual("ab-sequence"u8))
            {
                headers = headers with { Sequence = number };
                lowest = 1;
            }
            else if (header.Key.SequenceEqual("ab-delete-to"u8))
            {
                headers = headers with { DeleteTo = number };
                lowest = 1;
            }
            else if (header.Key.SequenceEqual("ab-expected-sequence"u8)) headers = headers with { ExpectedSequence = number };
            else if (header.Key.SequenceEqual("ab-expected-offset"u8)) headers = headers with { ExpectedOffset = number };
            else continue;
            if (number < lowest || number == long.MaxValue) return false;
        }
        return headers.Sequence == 0 || headers.DeleteTo == 0;
    }
}
