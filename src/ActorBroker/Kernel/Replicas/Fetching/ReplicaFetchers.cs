using System.Globalization;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Replicas.Fetching;

/// <summary>
/// <c>/user/broker/fetchers</c>: runs a <see cref="ReplicaFetcher"/> for each broker that local replicas follow, and sends it that broker's
/// address. Receives each new <see cref="MetadataImage"/>.
/// </summary>
/// <remarks>Each data directory has its own fetchers. A fetcher waits for its replicas, so if a disk hangs, only replication to that disk
/// stops.</remarks>
internal sealed class ReplicaFetchers : ReceiveActor
{
    private readonly FetcherEnvironment _environment;
    private readonly Dictionary<Route, (IActorRef Fetcher, int Partitions)> _fetchers = [];
    private readonly Dictionary<ReplicaId, Route> _routes = [];
    private MetadataImage _image = MetadataImage.Empty;
    private long _started;

    /// <summary>A route from a leader's broker to a data directory of this broker.</summary>
    private readonly record struct Route(BrokerId Leader, string Directory);

    /// <summary>A replica asks to copy its partition from this leader, instead of an earlier leader.</summary>
    public sealed record Follow(
        ReplicaId Id, TopicPartition Partition, BrokerId Leader, FollowedPartition Position, IActorRef Replica)
    {
        /// <summary>The data directory of the replica.</summary>
        public string Directory { get; init; } = "";
    }

    /// <summary>A replica asks to stop copying its partition. This has no effect if the partition was not being copied.</summary>
    public sealed record Unfollow(ReplicaId Id);

    /// <summary>A replica reports whether the quota applies to it (KIP-73).</summary>
    public sealed record Throttle(ReplicaId Id, bool IsThrottled);

    /// <summary>A replica has stored this log start, and compacted its log up to this offset. The next fetch reports both.</summary>
    public sealed record Cleaned(ReplicaId Id, Offset LogStart, Offset UpTo);

    public static Props Props(FetcherEnvironment environment) => Akka.Actor.Props.Create(() => new ReplicaFetchers(environment));

    public ReplicaFetchers(FetcherEnvironment environment)
    {
        _environment = environment;
        Receive<Follow>(follow =>
        {
            var id = follow.Id;
            var route = new Route(follow.Leader, follow.Directory);
            if (_routes.TryGetValue(id, out var before) && before != route) Stop(id);
            var (fetcher, partitions) = _fetchers.TryGetValue(route, out var known) ? known : Start(follow.Leader);
            if (_routes.TryAdd(id, route)) partitions++;
            _fetchers[route] = (fetcher, partitions);
            fetcher.Tell(follow);
        });
        Receive<Unfollow>(unfollow => Stop(unfollow.Id));
        Receive<Throttle>(throttle => TellFetcher(throttle.Id, throttle));
        Receive<Cleaned>(cleaned => TellFetcher(cleaned.Id, cleaned));
        Receive<MetadataImage>(image =>
        {
            _image = image;
            _environment.Quotas?.Update(image);
            foreach (var (route, (fetcher, _)) in _fetchers) fetcher.Tell(AddressOf(route.Leader));
        });
        Receive<Terminated>(terminated => throw new InvalidOperationException($"{terminated.ActorRef.Path.Name} has failed."));
    }

    /// <summary>A restarted fetcher would not know its partitions, and the replicas would not send them again. The failure stops
    /// the broker instead.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(static _ => Directive.Stop);

    private (IActorRef Fetcher, int Partitions) Start(BrokerId leader)
    {
        // The name has a number, because an earlier fetcher from this broker may not have ended yet.
        var name = string.Create(CultureInfo.InvariantCulture, $"from-{leader}-{++_started}");
        var fetcher = Context.Watch(Context.ActorOf(ReplicaFetcher.Props(_environment, leader), name));
        fetcher.Tell(AddressOf(leader));
        return (fetcher, 0);
    }

    private void TellFetcher(ReplicaId id, object message)
    {
        if (_routes.TryGetValue(id, out var route)) _fetchers[route].Fetcher.Tell(message);
    }

    private void Stop(ReplicaId id)
    {
        if (!_routes.Remove(id, out var route)) return;
        var (fetcher, partitions) = _fetchers[route];
        if (partitions > 1)
        {
            _fetchers[route] = (fetcher, partitions - 1);
            fetcher.Tell(new Unfollow(id));
            return;
        }
        // Stopping the fetcher also ends a request in flight, which a dead broker would leave open for long.
        _fetchers.Remove(route);
        Context.Stop(Context.Unwatch(fetcher));
    }

    private ReplicaFetcher.Address AddressOf(BrokerId leader) => new(
        _image.Brokers.GetValueOrDefault(leader)?.EndpointFor(_environment.Options.Others.Listener),
        _image.Brokers.GetValueOrDefault(_environment.Broker)?.Epoch ?? -1);
}

/// <summary>What all fetchers of a broker use.</summary>
internal sealed record FetcherEnvironment(
    BrokerId Broker, FetchOptions Options, IFetchSources Sources, TimeProvider Time, ILogger Log)
{
    /// <summary>The replication quotas, or null if nothing is throttled.</summary>
    public ReplicationQuotas? Quotas { get; init; }

    /// <summary>The responses that leaders send to this broker's fetches.</summary>
    public BrokerContacts Leaders { get; } = new();
}
