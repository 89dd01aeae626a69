using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Protocol;
using Akka.Actor;
using Akka.Configuration;

namespace ActorBroker.Hosting.Options;

/// <summary>The configs of a cluster.</summary>
/// <param name="IsClustered">The actor system is a node of an Akka cluster.</param>
/// <param name="Voters">The first voters; empty without a cluster, and for a broker that has only <see cref="BootstrapServers"/>.</param>
/// <param name="SessionTimeout">For how long a broker or the controller may be silent, and a broker serves without a reply of the
/// controller or of half of the brokers: <c>broker.session.timeout.ms</c>, and at least three heartbeat intervals.</param>
/// <param name="ControllerRetry">The interval after which an unanswered request to the controller is repeated.</param>
/// <param name="ShutdownRetries">Null: a stopping broker does not first move its leaderships.</param>
public sealed record ClusterOptions(
    bool IsClustered, ImmutableArray<VoterAddress> Voters, TimeSpan HeartbeatInterval, TimeSpan SessionTimeout,
    TimeSpan ControllerRetry, TimeSpan QuorumRequestTimeout, TimeSpan QuorumElectionTimeout, QuorumLimits QuorumLimits,
    int? ShutdownRetries, TimeSpan ShutdownBackoff)
{
    /// <summary>Nodes other than the voters that this broker asks for the controller.</summary>
    public ImmutableArray<Address> SeedNodes { get; init; } = [];

    /// <summary>Brokers by which this one finds its cluster, beside the voters. Their ids are not known.</summary>
    public ImmutableArray<VoterAddress> BootstrapServers { get; init; } = [];

    private const string BootstrapKey = "controller.quorum.bootstrap.servers";
    private const string VotersKey = "controller.quorum.voters";
    private const string MinMembersKey = "akka.cluster.min-nr-of-members";
    private const string SeedsKey = "akka.cluster.seed-nodes";
    private const string EntriesKey = "controller.quorum.fetch.max.bytes";
    private const string SnapshotsKey = "controller.quorum.fetch.snapshot.max.bytes";

    /// <summary>The largest size of a message without its entries.</summary>
    private const int FrameOverheadBytes = 64 << 10;

    internal static ClusterOptions From(BrokerSettings settings, Config config, Action<string, string> problem)
    {
        var isClustered = HasClusterProvider(config);
        var voters = isClustered ? VotersOf(settings[VotersKey] ?? "", problem) : [];
        var bootstrap = isClustered ? BootstrapOf(settings[BootstrapKey] ?? "", problem) : [];
        if (isClustered && ConfigRule.Elements(settings[VotersKey] ?? "").Length
            + ConfigRule.Elements(settings[BootstrapKey] ?? "").Length == 0)
            problem(VotersKey, $"a cluster (akka.actor.provider = cluster) needs at least one voter, or {BootstrapKey} to find it.");
        if (isClustered && config.GetInt(MinMembersKey, 1) > 1)
            problem(MinMembersKey, "must be 1, because brokers join one after the other. The voters decide when a cluster can start.");
        var limits = new QuorumLimits(settings.Int(EntriesKey), settings.Int(SnapshotsKey));
        if (isClustered && config.GetByteSize("akka.remote.dot-netty.tcp.maximum-frame-size") is { } frame)
        {
            limits = limits with { LargestEntryBytes = (int)Math.Clamp(frame - FrameOverheadBytes, 0, int.MaxValue) };
            foreach (var (key, bytes) in new[] { (EntriesKey, limits.EntryBytes), (SnapshotsKey, limits.SnapshotBytes) })
                if (bytes > limits.LargestEntryBytes)
                    problem(key, $"does not fit into akka.remote.dot-netty.tcp.maximum-frame-size, {frame} bytes.");
        }
        return new ClusterOptions(
            isClustered,
            voters,
            HeartbeatInterval: settings.Time("broker.heartbeat.interval.ms"),
            SessionTimeout: new[] { settings.Time("broker.session.timeout.ms"), 3 * settings.Time("broker.heartbeat.interval.ms") }.Max(),
            ControllerRetry: settings.Time("controller.retry.ms"),
            QuorumRequestTimeout: settings.Time("controller.quorum.request.timeout.ms"),
            QuorumElectionTimeout: settings.Time("controller.quorum.election.timeout.ms"),
            QuorumLimits: limits,
            ShutdownRetries: settings.Bool("controlled.shutdown.enable") ? settings.Int("controlled.shutdown.max.retries") : null,
            ShutdownBackoff: settings.Time("controlled.shutdown.retry.backoff.ms"))
        {
            BootstrapServers = bootstrap,
            SeedNodes = isClustered ? SeedsOf(config, problem) : [],
        };
    }

    private static ImmutableArray<Address> SeedsOf(Config config, Action<string, string> problem)
    {
        var seeds = ImmutableArray.CreateBuilder<Address>();
        foreach (var text in config.GetStringList(SeedsKey, []))
        {
            if (ActorPath.TryParseAddress(text, out var seed) && seed.HasGlobalScope) seeds.Add(seed);
            else problem(SeedsKey, $"'{text}' is not akka.tcp://actorbroker@HOST:PORT.");
        }
        return seeds.DrainToImmutable();
    }

    internal static bool HasClusterProvider(Config config) => config.GetString("akka.actor.provider", "local") is var provider
        && (provider == "cluster" || provider.Contains("ClusterActorRefProvider", StringComparison.Ordinal));

    private static ImmutableArray<VoterAddress> BootstrapOf(string text, Action<string, string> problem)
    {
        var servers = ImmutableArray.CreateBuilder<VoterAddress>();
        foreach (var element in ConfigRule.Elements(text))
        {
            if (!element.Contains('@', StringComparison.Ordinal) && VoterAddress.TryParse(BrokerId.None, element, out var server))
                servers.Add(server);
            else problem(BootstrapKey, $"'{element}' is not HOST:PORT.");
        }
        return servers.DrainToImmutable();
    }

    private static ImmutableArray<VoterAddress> VotersOf(string text, Action<string, string> problem)
    {
        var voters = ImmutableArray.CreateBuilder<VoterAddress>();
        foreach (var element in ConfigRule.Elements(text))
        {
            if (VoterAddress.TryParse(element, out var voter)) voters.Add(voter);
            else problem(VotersKey, $"'{element}' is not ID@HOST:PORT.");
        }
        if (voters.Select(v => v.Id).Distinct().Count() < voters.Count) problem(VotersKey, "names a broker twice.");
        return voters.DrainToImmutable();
    }
}
