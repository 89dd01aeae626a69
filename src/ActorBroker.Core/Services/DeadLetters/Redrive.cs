using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.DeadLetters;

/// <summary>Decides whether a dead letter can go back to its origin, and as which record.</summary>
internal static class Redrive
{
    /// <summary>The obstacle of an ordinary message.</summary>
    public const string NotADeadLetter = "is not a dead letter";

    /// <summary>Checks the letter alone. The caller must also check that the origin exists and allows a redrive.</summary>
    /// <param name="info">Null if the record is not a dead letter.</param>
    /// <returns>Why the letter can't be sent, as the predicate of a sentence, or null if it can.</returns>
    public static string? ObstacleOf(DeadLetterInfo? info, byte[]? key, byte[]? value) => info switch
    {
        null => NotADeadLetter,
        { Reason: DeadLetterReason.TimerFailed } => "came from a failed timer rather than an input record",
        { Topic: null } => "does not specify an origin",
        _ when !HasCopy(info, key, value) => "does not include a copy of the record",
        _ when TopicNames.Problem(info.Topic) is not null => "has an origin that is not a valid topic name",
        _ => null,
    };

    /// <summary>Returns the original's key. In a compacted topic, a letter whose original had no key has its origin as the key.</summary>
    public static byte[]? KeyOf(DeadLetterInfo info, byte[]? key) => info.OriginKey().AsSpan().SequenceEqual(key) ? null : key;

    /// <summary>Returns the original's partition, because its producer may have used any partitioner. Null if there is no such
    /// partition.</summary>
    public static int? PartitionOf(DeadLetterInfo info, int partitions) =>
        info.Partition >= 0 && info.Partition < partitions ? info.Partition : null;

    /// <summary>Returns the original's timestamp for the letter of a stream step, because it selects the window. Other records get a new
    /// one, so that their retention and time to live start again. Of the sources that report a failure, only steps count no
    /// deliveries.</summary>
    public static long? TimestampOf(DeadLetterInfo info) =>
        info is { Reason: DeadLetterReason.Failed or DeadLetterReason.Late, DeliveryCount: null, TimestampMs: >= 0 }
            ? info.TimestampMs
            : null;

    /// <summary>With <c>errors.deadletterqueue.copy.record.enable=false</c> a letter has only headers, and in a compacted topic its origin
    /// as key and value.</summary>
    private static bool HasCopy(DeadLetterInfo info, byte[]? key, byte[]? value) =>
        KeyOf(info, key) is not null || (value is not null && (key is null || !value.SequenceEqual(key)));
}
