using ActorBroker.Core.Configs;

namespace ActorBroker.ObjectStorage;

/// <summary>Stores whole objects by key, in a directory or a bucket. Keys follow <see cref="ObjectKeys"/>.</summary>
/// <remarks>
/// <para>Stores are thread-safe, never block the caller, and don't retry. A failure is an <see cref="IOException"/> or an
/// <see cref="UnauthorizedAccessException"/> that contains no credentials. A change that fails or is cancelled may still take effect, even
/// after its task has completed.</para>
/// <para>A bucket fails each call after <c>object.storage.timeout.ms</c>. Disk I/O can't be interrupted, so a directory's call lasts as
/// long as the disk hangs; abandoning it would only let a retry block another thread.</para>
/// </remarks>
internal interface IObjectStore
{
    /// <summary>Creates or overwrites an object atomically. It is durable when the task completes.</summary>
    Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation);

    /// <returns>Null if the object does not exist.</returns>
    Task<byte[]?> GetAsync(string key, CancellationToken cancellation);

    /// <summary>Returns the keys that start with the prefix and have no slash after it, in no particular order.</summary>
    Task<List<string>> ListAsync(string prefix, CancellationToken cancellation);

    /// <summary>Deletes an object durably, if it exists.</summary>
    Task DeleteAsync(string key, CancellationToken cancellation);

    /// <summary>Puts an object that supersedes others, which never exist together with it.</summary>
    /// <remarks>The deletions come first. Otherwise two writers could each delete the object that the other has just put.</remarks>
    async Task ReplaceAsync(IReadOnlyList<string> superseded, string key, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        foreach (var other in superseded) await DeleteAsync(other, cancellation).ConfigureAwait(false);
        await PutAsync(key, content, cancellation).ConfigureAwait(false);
    }

    /// <summary>Frees the space of unfinished puts whose keys <see cref="ListAsync"/> would return. A put that is still running may fail as
    /// a result. Buckets keep nothing of an unfinished put.</summary>
    Task DiscardUnfinishedAsync(string prefix, CancellationToken cancellation) => Task.CompletedTask;
}
