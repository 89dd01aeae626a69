using System.IO.Hashing;

namespace ActorBroker.Protocol.Records;

/// <summary>A record of a producer's batch that has <see cref="KeyHeaders"/>, which the partition's leader must check.</summary>
/// <param name="Index">The record's index in its batch.</param>
/// <param name="Key">The <see cref="HashOf"/> the record's key.</param>
internal readonly record struct KeyCondition(int Index, UInt128 Key, KeyHeaders Headers)
{
    /// <summary>Stands for a key in the key index. Two keys do not get the same 128 bits by chance. A client that constructs such a key
    /// gains nothing, because it may write to the other key anyway.</summary>
    public static UInt128 HashOf(ReadOnlySpan<byte> key) => XxHash128.HashToUInt128(key);

    /// <summary>Adds the conditions of a valid batch to a list.</summary>
    /// <exception cref="RecordFormatException">The records exceed the topic's limit.</exception>
    public static BatchError ReadAll(ReadOnlySpan<byte> batch, TopicRecordRules rules, List<KeyCondition> conditions)
    {
        using var records = RecordBatchReader.Open(batch, rules.MaxDecompressedBytes);
        foreach (var record in records)
        {
            var isValid = KeyHeaders.TryRead(record, out var headers);
            if (isValid && headers == KeyHeaders.None) continue;
            var problem =
                !isValid ? $"{KeyHeaders.SequenceName} or {KeyHeaders.DeleteToName} (but not both) must be a positive decimal integer, and "
                    + $"{KeyHeaders.ExpectedSequenceName} and {KeyHeaders.ExpectedOffsetName} must be non-negative decimal integers."
                : headers.NeedKey && !record.HasKey ? "A record with a sequence number or an expected sequence number must have a key."
                : records.Header.Attributes.IsTransactional ? "Transactional records can't have a sequence number or a condition."
                : rules.DeliveryDelayMs >= 0 ? "Records in a topic with delivery.delay.ms can't have a sequence number or a condition."
                : null;
            if (problem is not null) return new(ErrorCode.InvalidRecord, problem, [new(record.OffsetDelta, problem)]);
            conditions.Add(new(record.OffsetDelta, HashOf(record.Key), headers));
        }
        return default;
    }

    /// <summary>Adds the sequence numbers of records that the broker has copied from another topic. Their conditions concerned that topic,
    /// so each only raises its key's last number, as a marker does.</summary>
    /// <inheritdoc cref="ReadAll" path="/exception"/>
    public static void ReadCopies(ReadOnlySpan<byte> batch, TopicRecordRules rules, List<KeyCondition> conditions)
    {
        using var records = RecordBatchReader.Open(batch, rules.MaxDecompressedBytes);
        foreach (var record in records)
            if (KeyHeaders.OfStored(record, records.Header) is var headers
                && Math.Max(headers.Sequence, headers.DeleteTo) is > 0 and var number)
                conditions.Add(new(record.OffsetDelta, HashOf(record.Key), KeyHeaders.None with { DeleteTo = number }));
    }
}
