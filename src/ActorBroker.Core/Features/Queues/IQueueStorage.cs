using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

internal enum AddResult
{
    Added,

    /// <summary>The publisher must wait until consumers have freed some memory.</summary>
    NoMemory,

    /// <summary>The message would not fit even if all queues were empty.</summary>
    TooLarge,
}

/// <summary>Fills the <see cref="Backlog"/> of a queue, from a log or from memory. Its work is asynchronous, and the queue's actor calls
/// <see cref="QueueState.Continue"/> after each step.</summary>
internal interface IQueueStorage : IDisposable
{
    /// <summary>False until the storage knows which messages are finished.</summary>
    bool IsOpen { get; }

    /// <summary>True if an earlier leader has served the queue, so its consumers may be about to return.</summary>
    bool IsRestored { get; }

    /// <summary>True if the backlog has counted the messages that were stored before the last <see cref="BeginCount"/>.</summary>
    bool IsCounted { get; }

    /// <summary>An estimate of the messages that the last count has not reached, because the backlog is very long.</summary>
    long Uncounted { get; }

    /// <summary>The offsets from the first open transaction on, at the last count. No consumer gets these messages yet.</summary>
    long Undecided { get; }

    /// <summary>True if the storage is about to add the backlog's first message.</summary>
    bool HasMore { get; }

    void BeginCount();

    /// <summary>Adds a message to a temporary queue.</summary>
    /// <param name="isDeadLetter">True if accepting the message frees its memory in another queue. An empty queue accepts it beyond its
    /// share, because queues that dead-letter to each other would otherwise block each other.</param>
    AddResult Add(RecordCopy record, bool isDeadLetter);

    /// <summary>Finishes the messages up to the end of the last count that the backlog does not have yet.</summary>
    void Purge();

    /// <summary>Calls the action when the next leader would know all messages that are finished now.</summary>
    void WhenStored(Action stored);

    /// <summary>Takes the finished messages from the backlog, and starts the next read or write.</summary>
    void Continue(bool hasConsumers);
}
