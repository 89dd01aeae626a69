using ActorBroker.Backups;
using ActorBroker.Core.Mirroring;
using ActorBroker.Mirroring.Source;
using ActorBroker.Protocol;
using ActorBroker.Repair;
using ActorBroker.Threads;

namespace ActorBroker.Mirroring.Restoring;

/// <summary>The recovery point of one restore, which a broker loads once for all its partitions. Thread-safe.</summary>
internal sealed class RestoreSource(RestoreSettings settings, MirrorEnvironment environment) : IPartitionSources
{
    /// <summary>Each reader holds two segments in memory.</summary>
    private const int ConcurrentReaders = 8;

    private readonly Lock _gate = new();
    private Task<(BackupStore, RestorePlan)>? _loading;

    public Turns Readers { get; } = new(ConcurrentReaders, environment.Pool);

    /// <summary>After a failure, the next call tries again. <see cref="BackupStore.IsFailure"/> recognizes the exceptions.</summary>
    public Task<(BackupStore Store, RestorePlan Plan)> LoadAsync(CancellationToken cancellation)
    {
        lock (_gate)
        {
            if (_loading is null or { IsFaulted: true }) _loading = LoadOnceAsync();
            return _loading.WaitAsync(cancellation);
        }
    }

    public ILogSource Open(TopicPartition partition, TopicId topic, CancellationToken cancellation) =>
        new StoredPartition(this, new(topic, partition.Partition), environment.Time, cancellation);

    /// <summary>The connections to the target belong to the broker.</summary>
    public void Dispose()
    {
    }

    private async Task<(BackupStore, RestorePlan)> LoadOnceAsync()
    {
        var store = await environment.Backups.Stores.OpenAsync(settings.Url).ConfigureAwait(false);
        return (store, new(await store.GetPointAsync(settings.Point, CancellationToken.None).ConfigureAwait(false), settings));
    }
}
