using System.Text.Json;

namespace ActorBroker.Protocol;

/// <summary>
/// What a topic is used for. A topic of any kind but <see cref="Plain"/> has an owner, and the broker rejects the operations that would
/// corrupt the owner's state.
/// </summary>
public enum TopicKind : sbyte
{
    /// <summary>An ordinary Kafka topic.</summary>
    Plain = 0,

    /// <summary>The messages of a durable queue.</summary>
    Queue = 1,

    /// <summary>The topic through which Kafka producers publish to an exchange.</summary>
    ExchangeInbox = 2,

    /// <summary>The delayed records of a topic or an exchange that are not due yet.</summary>
    DelayLog = 3,

    /// <summary>An event journal. <c>compaction.strategy=sequence</c> implies this kind.</summary>
    Journal = 4,

    /// <summary>The snapshots of persistent actors.</summary>
    Snapshots = 5,

    /// <summary>The state of a step of a stream topology.</summary>
    Changelog = 6,

    /// <summary>The re-keyed records between two steps of a stream topology.</summary>
    Repartition = 7,

    /// <summary>The state of the broker's coordinators, such as <c>__consumer_offsets</c>.</summary>
    Internal = 8,

    /// <summary>The schemas and settings of the schema registry.</summary>
    Schemas = 9,
}

/// <summary>The names of topic kinds in commands and messages, such as <c>exchange-inbox</c>.</summary>
internal static class TopicKindNames
{
    public static string Name(this TopicKind kind) => JsonNamingPolicy.KebabCaseLower.ConvertName(kind.ToString());
}
