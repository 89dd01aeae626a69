using ActorBroker.Protocol;

namespace ActorBroker.Core.Metadata;

/// <summary>The kind and the owner of a topic.</summary>
/// <param name="Owner">The name of the queue, exchange or application that owns the topic, for messages. It may be empty.</param>
/// <param name="IsAutoCreated">True for a plain topic that a metadata request has created. An owner may adopt such a topic.</param>
internal sealed record TopicRole(TopicKind Kind, string Owner, bool IsAutoCreated = false)
{
    /// <summary>The topic config that implies <see cref="TopicKind.Journal"/>, and its value.</summary>
    public const string JournalKey = "compaction.strategy", JournalValue = "sequence";

    /// <summary>If this role is stored, an operator has removed the topic's kind, and its configs imply no other.</summary>
    public static readonly TopicRole Plain = new(TopicKind.Plain, "");

    public static readonly TopicRole AutoCreated = new(TopicKind.Plain, "", IsAutoCreated: true);

    public static readonly TopicRole ImpliedJournal = new(TopicKind.Journal, "");

    private static readonly TopicRole OfCoordinators = new(TopicKind.Internal, "");
    private static readonly TopicRole OfScheduler = new(TopicKind.DelayLog, "");

    /// <summary>Returns the role that the name of an internal topic implies, or null for any other name.</summary>
    public static TopicRole? OfName(string topic) =>
        topic is TopicImage.ConsumerOffsets or TopicImage.TransactionState or TopicImage.ShareGroupState ? OfCoordinators
        : TopicImage.IsInternalName(topic) ? OfScheduler
        : null;
}
