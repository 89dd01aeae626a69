using ActorBroker.Core.Metadata;
using ActorBroker.Core.Replicas;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;

namespace ActorBroker.Replicas.Fetching;

/// <summary><c>/user/broker/leader-probes</c>: sends empty fetches to brokers that get no real ones from this broker, so that they can tell
/// whether they are reachable. These are leaders whose fetchers are waiting for a disk, and former leaders that reported themselves
/// unreachable. While replication works, it sends nothing.</summary>
internal sealed class LeaderProbes : ReceiveActor, IWithTimers
{
    private readonly FetcherEnvironment _environment;
    private readonly MetadataCache _metadata;
    private readonly ReplicationPeers _peers;
    private readonly Dictionary<BrokerEndpoint, Link> _links = [];
    private HashSet<BrokerId> _leaders = [];
    private HashSet<BrokerId> _unreachable = [];

    private sealed class Link(IFetchSource source)
    {
        public IFetchSource Source { get; } = source;

        public bool IsInFlight { get; set; }
    }

    private sealed record Check;

    private sealed record Done(Link Link);

    public static Props Props(FetcherEnvironment environment, MetadataCache metadata) =>
        Akka.Actor.Props.Create(() => new LeaderProbes(environment, metadata));

    public LeaderProbes(FetcherEnvironment environment, MetadataCache metadata)
    {
        _environment = environment;
        _metadata = metadata;
        _peers = new ReplicationPeers(environment.Broker);
        Receive<Check>(_ => Probe(Targets()));
        Receive<Done>(done => done.Link.IsInFlight = false);
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    /// <summary>A real fetch names partitions or belongs to a session.</summary>
    public static bool IsProbe(FetchRequest request) => request is { SessionId: 0, SessionEpoch: -1, Topics.Length: 0 };

    protected override void PreStart() => Timers.StartPeriodicTimer(new Check(), new Check(), ReachabilityRules.CheckInterval);

    protected override void PostStop()
    {
        foreach (var link in _links.Values) link.Source.Dispose();
    }

    private List<BrokerEndpoint> Targets()
    {
        var image = _metadata.Newest;
        if (_peers.Update(image))
        {
            _leaders = [.. _peers.Leaders];
            _unreachable =
            [
                .. _peers.Faulty.SelectMany(each => each.Partition.Health.Faults)
                    .Where(fault => fault.Kind == ReplicaFaultKind.Unreachable && fault.Replica != _environment.Broker)
                    .Select(fault => fault.Replica),
            ];
        }
        var isAnySilent = _environment.Leaders.Check(_leaders, ReachabilityRules.ChecksBeforeProbe);
        if (!isAnySilent && _unreachable.Count == 0) return [];
        return
        [
            .. _leaders.Where(_environment.Leaders.IsSilent).Union(_unreachable).Where(image.IsServing)
                .Select(broker => image.Brokers[broker].EndpointFor(_environment.Options.Others.Listener)).OfType<BrokerEndpoint>(),
        ];
    }

    private void Probe(List<BrokerEndpoint> targets)
    {
        foreach (var unused in _links.Keys.Except(targets).ToList())
            if (_links.Remove(unused, out var link)) link.Source.Dispose();
        foreach (var target in targets)
        {
            if (!_links.TryGetValue(target, out var link)) _links[target] = link = new Link(_environment.Sources.Open(target));
            if (link.IsInFlight) continue;
            link.IsInFlight = true;
            // Only the receiver draws conclusions from a probe, so a failure needs no handling.
            SendAsync(link.Source).PipeTo(Self, success: () => new Done(link), failure: _ => new Done(link));
        }
    }

    private async Task SendAsync(IFetchSource source)
    {
        var request = new FetchRequest { ReplicaId = _environment.Broker, MaxWaitMs = 0, SessionId = 0, SessionEpoch = -1, Topics = [] };
        var fetched = await source.FetchAsync(request).ConfigureAwait(false);
        fetched.Frame.ReturnIfUnused();
    }
}
