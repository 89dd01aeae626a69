namespace ActorBroker.Client;

/// <summary>
/// The ids of records that a program has processed, so that it skips those that arrive again after a crash or a rebalance. The program
/// keeps them where all its instances find them, for example in Redis.
/// </summary>
/// <remarks>A crash between the work and <see cref="AddAsync"/> still repeats the work. Only a database that stores the effect and the id
/// in one transaction prevents that.</remarks>
public interface IProcessedRecords
{
    /// <summary>Returns whether <see cref="AddAsync"/> has stored this id.</summary>
    ValueTask<bool> ContainsAsync(string id, CancellationToken cancellation);

    /// <summary>Stores an id. It may expire when the record can no longer arrive again.</summary>
    ValueTask AddAsync(string id, CancellationToken cancellation);
}

/// <summary>Processes records once.</summary>
public static class ProcessedRecordsExtensions
{
    /// <summary>Processes a record, unless it was processed before.</summary>
    /// <param name="records">The ids of the records that were processed before.</param>
    /// <param name="id">The unique id of the record. Prefer an id from its producer, such as an order number, because topic, partition and
    /// offset do not show that a producer has sent the same order twice.</param>
    /// <param name="process">Processes the record. If it fails, the id is not stored.</param>
    /// <returns>False if the record was processed before.</returns>
    public static async Task<bool> ProcessOnceAsync(
        this IProcessedRecords records, string id, Func<Task> process, CancellationToken cancellation = default)
    {
        if (await records.ContainsAsync(id, cancellation).ConfigureAwait(false)) return false;
        await process().ConfigureAwait(false);
        await records.AddAsync(id, cancellation).ConfigureAwait(false);
        return true;
    }
}
