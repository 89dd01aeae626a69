using ActorBroker.Core.Metadata;
using ActorBroker.Kafka;
using ActorBroker.Metadata;

namespace ActorBroker.InProcess;

/// <summary>Announces changes of leaders, topics and brokers to clients in this process, so that they request metadata at once. Kafka's
/// protocol has no such message: its clients detect a new leader only by an error of the old leader.</summary>
internal sealed class MetadataAnnouncer : IDisposable
{
    /// <summary>Changes within this time are announced together.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(10);

    private readonly MetadataCache _metadata;
    private readonly ClientConnections _clients;
    private readonly ITimer _timer;
    private MetadataImage _announced;
    private int _isPlanned;

    public MetadataAnnouncer(MetadataCache metadata, ClientConnections clients, TimeProvider time)
    {
        _metadata = metadata;
        _clients = clients;
        _announced = metadata.Shown;
        _timer = time.CreateTimer(_ => Announce(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        metadata.ShownChanged += Plan;
    }

    public void Dispose()
    {
        _metadata.ShownChanged -= Plan;
        _timer.Dispose();
    }

    private void Plan()
    {
        if (Interlocked.Exchange(ref _isPlanned, 1) == 0) _timer.Change(Delay, Timeout.InfiniteTimeSpan);
    }

    private void Announce()
    {
        Interlocked.Exchange(ref _isPlanned, 0);
        var shown = _metadata.Shown;
        if (Interlocked.Exchange(ref _announced, shown).LeadsClientsLike(shown)) return;
        _clients.AnnounceMetadata();
    }
}
