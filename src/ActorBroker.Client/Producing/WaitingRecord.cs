namespace ActorBroker.Client.Producing;

/// <summary>A record that waits for its topic's metadata, or for room in the buffer. The producer's lock guards it.</summary>
internal sealed class WaitingRecord(ProducerRecord record)
    : TaskCompletionSource<Delivery>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public ProducerRecord Record { get; } = record;

    /// <summary>The caller no longer waits, so the record must not be sent.</summary>
    public bool IsAbandoned => Task.IsCanceled;
}
