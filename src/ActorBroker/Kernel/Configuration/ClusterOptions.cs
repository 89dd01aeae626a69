using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using Akka.Actor;
using Akka.Configuration;
using static ActorBroker.Core.Configs.BrokerConfigs;

namespace ActorBroker.Configuration;

/// <summary>The configs of a cluster.</summary>
/// <param name="IsClustered">True if the actor system is a node of an Akka cluster.</param>
/// <param name="Voters">The first voters. The list is empty without a cluster, and for a broker that has only
/// <see cref="BootstrapServers"/>.</param>
/// <param name="SessionTimeout">How long a broker or the controller may be silent, and how long a broker serves without a reply from the
/// controller or from half of the brokers. It is <c>broker.session.timeout.ms</c>, and at least three heartbeat intervals.</param>
/// <param name="ControllerRetry">The interval after which an unanswered request to the controller is retried.</param>
/// <param name="ShutdownRetries">The retries of a controlled shutdown, or null if a stopping broker does not move its leaders.</param>
internal sealed record ClusterOptions(
    bool IsClustered, ImmutableArray<VoterAddress> Voters, TimeSpan HeartbeatInterval, TimeSpan SessionTimeout,
    TimeSpan ControllerRetry, TimeSpan QuorumRequestTimeout, TimeSpan QuorumElectionTimeout, QuorumLimits QuorumLimits,
    int? ShutdownRetries, TimeSpan ShutdownBackoff)
{
    /// <summary>The listener name under which the connections between the brokers' actor systems have their own <c>ssl.</c> keys, with the
    /// prefix <c>listener.name.cluster.</c></summary>
    public const string ListenerName = "CLUSTER";

    /// <summary>Nodes other than the voters that this broker asks for the controller.</summary>
    public ImmutableArray<Address> SeedNodes { get; init; } = [];

    /// <summary>Brokers through which this broker finds its cluster, besides the voters. Their ids are not known.</summary>
    public ImmutableArray<VoterAddress> BootstrapServers { get; init; } = [];

    private const string MinMembersKey = "akka.cluster.min-nr-of-members";
    private const string SeedsKey = "akka.cluster.seed-nodes";

    /// <summary>The largest size of a message without its entries.</summary>
    private const int FrameOverheadBytes = 64 << 10;

    internal static ClusterOptions From(BrokerSettings settings, Config config, Action<string, string> problem)
    {
        var isClustered = HasClusterProvider(config);
        var voters = isClustered ? VotersOf(ControllerQuorumVoters.Of(settings), problem) : [];
        var bootstrap = isClustered ? BootstrapOf(ControllerQuorumBootstrapServers.Of(settings), problem) : [];
        if (isClustered && ControllerQuorumVoters.Of(settings).Length + ControllerQuorumBootstrapServers.Of(settings).Length == 0)
            problem(ControllerQuorumVoters,
                $"a cluster (akka.actor.provider = cluster) requires at least one voter, or {ControllerQuorumBootstrapServers} to discover "
                + "the voters.");
        if (isClustered && config.GetInt(MinMembersKey, 1) > 1)
            problem(MinMembersKey, "must be 1, because brokers join one at a time. The voters decide when a cluster can start.");
        var limits = new QuorumLimits(ControllerQuorumFetchMaxBytes.Of(settings), ControllerQuorumFetchSnapshotMaxBytes.Of(settings));
        if (isClustered && config.GetByteSize("akka.remote.dot-netty.tcp.maximum-frame-size") is { } frame)
        {
            limits = limits with { LargestEntryBytes = (int)Math.Clamp(frame - FrameOverheadBytes, 0, int.MaxValue) };
            foreach (var key in new[] { ControllerQuorumFetchMaxBytes, ControllerQuorumFetchSnapshotMaxBytes })
                if (key.Of(settings) > limits.LargestEntryBytes)
                    problem(key, $"does not fit in akka.remote.dot-netty.tcp.maximum-frame-size ({frame} bytes).");
        }
        return new ClusterOptions(
            isClustered,
            voters,
            HeartbeatInterval: BrokerHeartbeatInterval.Of(settings),
            SessionTimeout: new[] { BrokerSessionTimeout.Of(settings), 3 * BrokerHeartbeatInterval.Of(settings) }.Max(),
            ControllerRetry: BrokerConfigs.ControllerRetry.Of(settings),
            QuorumRequestTimeout: ControllerQuorumRequestTimeout.Of(settings),
            QuorumElectionTimeout: ControllerQuorumElectionTimeout.Of(settings),
            QuorumLimits: limits,
            ShutdownRetries: ControlledShutdownEnable.Of(settings) ? ControlledShutdownMaxRetries.Of(settings) : null,
            ShutdownBackoff: ControlledShutdownRetryBackoff.Of(settings))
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
            else problem(SeedsKey, $"'{text}' is not in the form akka.tcp://actorbroker@HOST:PORT.");
        }
        return seeds.DrainToImmutable();
    }

    internal static bool HasClusterProvider(Config config) => config.GetString("akka.actor.provider", "local") is var provider
        && (provider == "cluster" || provider.Contains("ClusterActorRefProvider", StringComparison.Ordinal));

    private static ImmutableArray<VoterAddress> BootstrapOf(string[] text, Action<string, string> problem)
    {
        var servers = ImmutableArray.CreateBuilder<VoterAddress>();
        foreach (var element in text)
        {
            if (!element.Contains('@', StringComparison.Ordinal) && VoterAddress.TryParse(BrokerId.None, element, out var server))
                servers.Add(server);
            else problem(ControllerQuorumBootstrapServers, $"'{element}' is not in the form HOST:PORT.");
        }
        return servers.DrainToImmutable();
    }

    private static ImmutableArray<VoterAddress> VotersOf(string[] text, Action<string, string> problem)
    {
        var voters = ImmutableArray.CreateBuilder<VoterAddress>();
        foreach (var element in text)
        {
            if (VoterAddress.TryParse(element, out var voter)) voters.Add(voter);
            else problem(ControllerQuorumVoters, $"'{element}' is not in the form ID@HOST:PORT.");
        }
        if (voters.Select(v => v.Id).Distinct().Count() < voters.Count) problem(ControllerQuorumVoters,
            "lists the same broker more than once.");
        return voters.DrainToImmutable();
    }
}
