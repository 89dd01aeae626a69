using ActorBroker.Core.Configs;
using ActorBroker.Journal.Files;
using ActorBroker.Threads;
using Akka.Dispatch;

namespace ActorBroker.ObjectStorage;

/// <summary>Stores each object as a file, which gets its name only when it is complete and flushed.</summary>
/// <param name="writerId">Makes temporary names unique, because another process may be writing the same object.</param>
/// <param name="threads">The directory may be on a network, and must not take the threads of the logs when it hangs.</param>
internal sealed class DirectoryStore(StoreDirectory directory, uint writerId, MessageDispatcher threads) : IObjectStore
{
    private const string TemporarySuffix = ".tmp";

    private readonly ILogFileSystem _files = directory.Files;

    /// <summary>Keeps concurrent puts of one key from sharing a temporary file.</summary>
    private uint _lastTemporaryId = writerId;

    public Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        ReplaceAsync([], key, content, cancellation);

    /// <summary>Deletes the superseded files only once the content is flushed, so they survive a full disk.</summary>
    public Task ReplaceAsync(IReadOnlyList<string> superseded, string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        threads.RunAsync(() =>
        {
            cancellation.ThrowIfCancellationRequested();
            ObjectKeys.CheckKey(key);
            var folder = directory.CreateFolderOf(key);
            // Hadoop ignores a name that begins with a dot, and a pattern such as *.parquet does not match its end.
            var temporary = Path.Combine(folder, $".{NameOf(key)}.{Interlocked.Increment(ref _lastTemporaryId):x8}{TemporarySuffix}");
            try
            {
                Write(temporary, content.Span);
                cancellation.ThrowIfCancellationRequested();
                foreach (var other in superseded) Delete(other);
                _files.Rename(temporary, Path.Combine(folder, NameOf(key)));
                _files.FlushDirectory(folder);
            }
            finally
            {
                _files.DeleteFile(temporary);
            }
        });

    public Task<byte[]?> GetAsync(string key, CancellationToken cancellation) => threads.RunAsync(() =>
    {
        cancellation.ThrowIfCancellationRequested();
        ObjectKeys.CheckKey(key);
        if (directory.FindFolderOf(key) is not { } folder) return null;
        var path = Path.Combine(folder, NameOf(key));
        StoreDirectory.RejectLink(path);
        try
        {
            return WholeFile.Read(_files, path);
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    });

    public Task<List<string>> ListAsync(string prefix, CancellationToken cancellation) => threads.RunAsync<List<string>>(() =>
    {
        cancellation.ThrowIfCancellationRequested();
        ObjectKeys.CheckPrefix(prefix);
        if (directory.FindFolderOf(prefix) is not { } folder) return [];
        var start = NameOf(prefix);
        return [.. NamesIn(folder, start).Where(ObjectKeys.IsKey).Select(name => prefix + name[start.Length..])];
    });

    public Task DeleteAsync(string key, CancellationToken cancellation) => threads.RunAsync(() =>
    {
        cancellation.ThrowIfCancellationRequested();
        Delete(key);
    });

    public Task DiscardUnfinishedAsync(string prefix, CancellationToken cancellation) => threads.RunAsync(() =>
    {
        cancellation.ThrowIfCancellationRequested();
        ObjectKeys.CheckPrefix(prefix);
        if (directory.FindFolderOf(prefix) is not { } folder) return;
        foreach (var name in NamesIn(folder, $".{NameOf(prefix)}"))
            if (name.EndsWith(TemporarySuffix, StringComparison.Ordinal)) _files.DeleteFile(Path.Combine(folder, name));
    });

    private static string NameOf(string key) => key[(key.LastIndexOf('/') + 1)..];

    private void Write(string path, ReadOnlySpan<byte> content)
    {
        _files.DeleteFile(path); // Opening the file would follow a link of this name.
        using var file = _files.Open(path, LogFileMode.CreateEmpty);
        file.Write(content, 0);
        file.Flush();
    }

    private void Delete(string key)
    {
        ObjectKeys.CheckKey(key);
        if (directory.FindFolderOf(key) is not { } folder) return;
        try
        {
            _files.DeleteFile(Path.Combine(folder, NameOf(key)));
            _files.FlushDirectory(folder);
        }
        catch (IOException)
        {
            // A missing folder is not an error. DirectoryExists is also false on a failing disk, but there the listing throws.
            if (_files.DirectoryExists(folder) || NamesIn(folder, "").Count > 0) throw;
        }
    }

    private List<string> NamesIn(string folder, string start)
    {
        try
        {
            return [.. _files.FileNames(folder).Where(name => name.StartsWith(start, StringComparison.Ordinal))];
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
    }
}
