using System.Diagnostics;

namespace ActorBroker.Client.Workers;

/// <summary>The records for the workers of a topic. Their consumer commits the offset of the first record that is not finished.</summary>
internal interface IWorkSource : IAsyncDisposable
{
    /// <summary>Another call continues after an exception.</summary>
    IAsyncEnumerable<Record<byte[]>> ReadAsync(CancellationToken cancellation);

    /// <summary>A worker is about to process a record. A revocation whose report is still on its way waits for this record, because
    /// other workers may have finished later ones.</summary>
    /// <returns><c>false</c>: the partition is lost, so no worker may get the record.</returns>
    bool Begin(Record<byte[]> record);

    /// <summary>Starts the trace of an attempt to process a record.</summary>
    /// <returns>Null: there is no listener.</returns>
    Activity? Trace(Record<byte[]> record);

    /// <summary>No worker will process the record of a partition that is being revoked.</summary>
    void Drop(Record<byte[]> record);

    /// <param name="record">A worker has processed it, or it is in the dead-letter topic.</param>
    /// <param name="startedAt">A timestamp of the stopwatch, from which the processing took until now.</param>
    /// <param name="isDeadLetter">No worker could process it.</param>
    void Finish(Record<byte[]> record, long startedAt, bool isDeadLetter);

    void Pause(int partition);

    void Resume(int partition);
}
