namespace ActorBroker.Replicas;

/// <summary>The kind of writer of a batch. It decides which rules <see cref="Appending.LogAppender"/> applies. Brokers send these numbers
/// to each other.</summary>
internal enum AppendOrigin : sbyte
{
    /// <summary>A producer of any protocol, or the broker in its place (dead letters, exchanges). All rules of the topic apply.</summary>
    Producer = 0,

    /// <summary>Delayed records, on the way to the log where they wait or from there to their topic. They passed the topic's rules when
    /// they were acknowledged, so no rule refuses them any more. They get the topic's codec.</summary>
    Delayed = 1,

    /// <summary>The state of a coordinator. It must name its leader epoch, and the topic's size limit and codec apply.</summary>
    Coordinator = 2,

    /// <summary>A transaction's marker or a scheduler's attempt. No config of a topic may refuse it, or the partition would
    /// stall.</summary>
    Control = 3,

    /// <summary>A batch of another log, which keeps its offsets, timestamps and codec, and gets only this log's leader epoch. It must begin
    /// at the log's end. A mirrored topic accepts nothing else, and no other topic accepts it.</summary>
    Mirror = 4,
}
