using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

/// <summary>Decides what a request does with the ready messages of a queue. The caller takes them one by one from the head, and holds them.
/// It acknowledges a message when the target has its copy, and settles all others at the end.</summary>
internal interface IQueueScan
{
    bool WantsMore { get; }

    /// <summary>How the last examined message is settled, if <see cref="Examine"/> returned no copy of it.</summary>
    Settlement Settlement => Settlement.Unsent;

    /// <summary>False if the caller consumes the messages, so that an interrupted scan counts as a delivery.</summary>
    bool SkipsDeliveryCount => true;

    /// <summary>Notes the number of ready messages. Only the first call counts.</summary>
    void Counted(long messages);

    /// <returns>The record that the caller must publish to a queue or topic before it calls <see cref="Published"/>, or null.</returns>
    (string Target, RecordCopy Record)? Examine(Delivered message, RecordCopy record, long nowMs);

    /// <param name="failure">Why the target does not have the message, or null if it has.</param>
    void Published(string target, string? failure);
}
