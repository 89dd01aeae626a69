using ActorBroker.Core.Configs;
using ActorBroker.Journal.Files;
using ActorBroker.Modules;
using ActorBroker.ObjectStorage;
using ActorBroker.Threads;
using Akka.Dispatch;

namespace ActorBroker.Backups;

/// <summary>Opens the targets that the operator has allowed on this broker. Thread-safe.</summary>
/// <param name="files">The disk for directories.</param>
/// <param name="createBuckets">Null unless the application has the object storage package. No bucket is allowed then.</param>
internal sealed class BackupStores(BrokerParts parts, ILogFileSystem files, CreateBuckets? createBuckets) : IDisposable
{
    /// <summary>The threads for directories, which may hang.</summary>
    public const string Dispatcher = "backup-dispatcher";

    private readonly Lock _gate = new();
    private IBuckets? _buckets;
    private bool _isDisposed;

    /// <exception cref="UnauthorizedAccessException">The URL is invalid, or the operator hasn't allowed it.</exception>
    /// <exception cref="IOException">The credentials for the bucket are missing or malformed.</exception>
    public async Task<BackupStore> OpenAsync(string text)
    {
        var setting = BrokerConfigs.BackupAllowedUrls;
        // The text is not repeated, because a user may have put a password into it.
        var url = BackupUrl.Parse(text) ?? throw new UnauthorizedAccessException($"Invalid backup URL. Expected {BackupUrl.Syntax}.");
        var allowed = setting.Of(parts.Options.Settings).Select(each => BackupUrl.Parse(each)!);
        var root = allowed.FirstOrDefault(each => each.PrefixOf(url) is not null)
            ?? throw new UnauthorizedAccessException($"'{url}' is not allowed. Add it or a parent folder to {setting} on every broker.");
        var threads = parts.System.ActorSystem.Dispatchers.Lookup(Dispatcher);
        // The first bucket loads its SDK, which must not block an actor.
        if (url.Bucket is { } bucket) return new(url, await threads.RunAsync(() => Open(bucket)).ConfigureAwait(false), prefix: "");
        return new(url, Open(root, threads), root.PrefixOf(url)!);
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _buckets?.Dispose();
        }
    }

    private DirectoryStore Open(BackupUrl root, MessageDispatcher threads) =>
        new(new(files, root.LocalPath, BrokerConfigs.BackupAllowedUrls.Name), (uint)parts.Environment.NewId(), threads);

    private IObjectStore Open(BucketUrl url)
    {
        lock (_gate)
        {
            if (_isDisposed) throw new IOException("The broker is stopping.");
            _buckets ??= createBuckets!(parts.Options.Settings, parts.Environment.ClientTime);
            return _buckets.Open(url);
        }
    }
}
