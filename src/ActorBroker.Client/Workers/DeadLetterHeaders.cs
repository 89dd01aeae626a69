using System.Globalization;
using System.Text;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client;

/// <summary>The headers that state where a record in a dead-letter topic comes from and why it failed. Their values are text. Share groups
/// use the same names.</summary>
public static class DeadLetterHeaders
{
    public const string Topic = DeadLetterNames.Topic;
    public const string Partition = DeadLetterNames.Partition;
    public const string Offset = DeadLetterNames.Offset;
    public const string Group = DeadLetterNames.Group;

    /// <summary>The header with the number of attempts to process the record.</summary>
    public const string Attempts = DeadLetterNames.DeliveryCount;

    /// <summary>The header with the full name of the last exception's type.</summary>
    public const string ExceptionType = DeadLetterNames.Prefix + "exception.type";
    public const string ExceptionMessage = DeadLetterNames.Message;

    /// <summary>The record for the dead-letter topic: the same key, value and headers, and the reason.</summary>
    internal static Record<byte[]> Add(Record<byte[]> record, string topic, int attempts, Exception error) => new(topic,
        record.Key, record.Value)
    {
        Headers =
        [
            // The headers of an earlier failure are dropped.
            .. record.Headers.Where(h => !h.Key.StartsWith(DeadLetterNames.Prefix, StringComparison.Ordinal)),
            Header(Topic, record.Topic),
            Header(Partition, record.Partition!.Value),
            Header(Offset, record.Offset),
            Header(Attempts, attempts),
            .. Reason(error),
        ],
    };

    internal static Record<byte[]> OfGroup(Record<byte[]> letter, string group) =>
        letter with { Headers = [.. letter.Headers, Header(Group, group)] };

    internal static RecordHeader[] Reason(Exception error) =>
        [Header(ExceptionType, error.GetType().FullName!), Header(ExceptionMessage, error.Message)];

    internal static RecordHeader Header(string name, IConvertible value) =>
        new(name, Encoding.UTF8.GetBytes(value.ToString(CultureInfo.InvariantCulture)));
}
