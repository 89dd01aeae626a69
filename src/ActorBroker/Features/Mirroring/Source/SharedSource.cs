using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Repair;

namespace ActorBroker.Mirroring.Source;

/// <summary>Creates a <see cref="SourceCluster"/> on first use. Its settings may be invalid on this broker alone, and that must show as a
/// problem of the mirror instead of failing an actor. Thread-safe.</summary>
internal sealed class SharedSource(MirrorImage mirror, MirrorEnvironment environment) : IPartitionSources
{
    private readonly Lock _gate = new();
    private SourceCluster? _cluster;
    private bool _isDisposed;

    /// <exception cref="Client.ClientConfigException">This broker can't use the mirror's settings.</exception>
    /// <exception cref="IOException">The mirror has been changed or deleted.</exception>
    public SourceCluster Cluster
    {
        get
        {
            lock (_gate)
                return _isDisposed ? throw new IOException($"Mirror '{mirror.Name}' has changed.") : _cluster ??= new(mirror, environment);
        }
    }

    public ILogSource Open(TopicPartition partition, TopicId topic, CancellationToken cancellation) =>
        new SourcePartition(Cluster, partition, topic, environment.Pool, cancellation);

    /// <summary>Starts closing the connections, which can't fail.</summary>
    public void Dispose()
    {
        lock (_gate) _isDisposed = true;
        _ = _cluster?.DisposeAsync().AsTask();
    }
}
