using System.Diagnostics;

namespace ActorBroker.Client.Workers;

/// <summary>The records for the workers of a topic. Their consumer commits the offset of the first record that is not finished.</summary>
internal interface IWorkSource : IAsyncDisposable
{
    string Topic { get; }

    /// <summary>The consumer group.</summary>
    string Group { get; }

    /// <summary>Returns the records. After an exception, a new call continues.</summary>
    IAsyncEnumerable<Record<byte[]>> ReadAsync(CancellationToken cancellation);

    /// <summary>Marks a record as begun. A revocation that is not reported yet waits for this record, because other workers may have
    /// finished later records.</summary>
    /// <returns>False if the partition is lost, so that no worker may get the record.</returns>
    bool Begin(Record<byte[]> record);

    /// <summary>Starts the trace of an attempt to process a record.</summary>
    /// <returns>The activity, or null if there is no listener.</returns>
    Activity? Trace(Record<byte[]> record);

    /// <summary>Drops a record of a partition that is being revoked.</summary>
    void Drop(Record<byte[]> record);

    /// <param name="record">A record that a worker has processed, or that the failure policy has dead-lettered or skipped.</param>
    /// <param name="startedAt">The stopwatch timestamp at which the processing began.</param>
    /// <param name="hasFailed">True if no worker could process the record.</param>
    void Finish(Record<byte[]> record, long startedAt, bool hasFailed);

    void Pause(int partition);

    void Resume(int partition);

    /// <summary>Sets the metric that shows whether a partition is paused behind a failing key.</summary>
    void SetBlocked(int partition, bool isBlocked);
}
