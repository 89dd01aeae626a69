using System.Globalization;
using System.Text;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Exchanges;

/// <summary>Marks the copy of a due message that an exchange delays again, because one of its queues can't store it. The copy waits on disk
/// like any delayed message, so it costs no memory of the forwarder and does not block the other queues.</summary>
/// <remarks>The mark only narrows the targets that the bindings yield. So a client that forges it can't reach any other queue.</remarks>
/// <param name="Queue">The name of the only queue that may receive the copy.</param>
/// <param name="Attempts">How often the queue was unavailable for this message, from 1 to <see cref="MaxAttempts"/>.</param>
internal sealed record Deferral(string Queue, int Attempts)
{
    /// <summary>The header's value is the number of attempts as one digit, a space, and the queue.</summary>
    public const string Header = "ab-deferred";

    /// <summary>The delay doubles up to this attempt, so that a long outage does not rewrite its messages every second.</summary>
    private const int MaxAttempts = 6;

    private const int FirstDelayMs = 1000;

    /// <summary>A delayed batch has at most 1 MiB and 12 bytes, including its header.</summary>
    private const int MaxBatchBytes = 1_048_588;

    public int DelayMs => FirstDelayMs << (Attempts - 1);

    /// <returns>Null if the record has no valid mark.</returns>
    public static Deferral? Of(in RecordView record)
    {
        foreach (var header in record.Headers)
            if (header.Key.SequenceEqual("ab-deferred"u8) && header.Value is [var digit, (byte)' ', .. var queue]
                && digit - '0' is >= 1 and <= MaxAttempts and var attempts)
                return new(Encoding.UTF8.GetString(queue), attempts);
        return null;
    }

    /// <summary>True if the target is a durable queue that has no leader, or too few in-sync replicas.</summary>
    public static bool IsUnavailable(MetadataImage image, Target target) =>
        target.Kind is TargetKind.Queue && image.Queue(target.Name) is { IsDurable: true }
        && image.Partition(new(target.Name, 0)) is { IsUnwritable: true };

    /// <summary>Makes the copy that waits for an unavailable queue.</summary>
    /// <param name="record">The message as the queue should receive it, without a delay or a mark.</param>
    /// <param name="earlier">The mark with which the message became due, or null.</param>
    /// <param name="rules">The rules of the exchange's delay topic.</param>
    /// <returns>Null if the copy would be too large to be delayed.</returns>
    public static RecordCopy? Defer(RecordCopy record, string queue, Deferral? earlier, TopicRecordRules rules)
    {
        var mark = new Deferral(queue, Math.Min((earlier?.Attempts ?? 0) + 1, MaxAttempts));
        var view = record.View;
        List<RecordHeader> headers = [];
        foreach (var header in view.Headers)
            headers.Add(new(Encoding.UTF8.GetString(header.Key), header.HasValue ? header.Value.ToArray() : null));
        headers.Add(new(DeliveryHeaders.After, Encoding.UTF8.GetBytes(mark.DelayMs.ToString(CultureInfo.InvariantCulture))));
        headers.Add(new(Header, Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{mark.Attempts} {queue}"))));
        var copy = RecordCopy.Of(
            view.Offset, view.TimestampMs, view.HasKey ? view.Key : default(OptionalBytes),
            view.HasValue ? view.Value : default(OptionalBytes), [.. headers]);
        return copy.MaxBytes + RecordBatchHeader.SizeBytes <= Math.Min(rules.MaxBatchBytes, MaxBatchBytes) ? copy : null;
    }
}
