using System.Collections.Immutable;
using ActorBroker.Controller;
using ActorBroker.Controller.Quorum;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Membership;
using ActorBroker.Modules;
using ActorBroker.Protocol;
using ActorBroker.Upgrades;
using Akka;
using Akka.Actor;
using Akka.Cluster;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Hosting;

/// <summary>Starts the broker's voter and its <see cref="ControllerNode"/>. A broker that is alone is the only voter.</summary>
internal static class ControllerStart
{
    /// <summary>The voter answers no request while it scrubs its journal, so it must not do that all the time.</summary>
    private const long MinJournalScrubMs = 5000;

    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    /// <summary>The delay depends on the broker, so that two controllers that compete for the journal do not restart at the same
    /// time.</summary>
    private static readonly TimeSpan RestartStep = TimeSpan.FromMilliseconds(100);

    private const int RestartSteps = 10;

    /// <summary>How long a broker that has just started waits for the remaining voters, although a majority has voted. A broker that has
    /// already had a controller does not wait, so failover is not delayed.</summary>
    private static readonly TimeSpan ColdStartTimeout = TimeSpan.FromSeconds(5);

    /// <param name="metadataFolder">The folder of the controller's journal.</param>
    /// <returns>The actor that forwards messages to the controller.</returns>
    public static IActorRef Start(BrokerParts parts, string metadataFolder)
    {
        var options = parts.Options;
        var environment = parts.Environment;
        var system = parts.System.ActorSystem;
        var cluster = options.Cluster;
        var ownVoter = StartVoter(parts, metadataFolder);
        var controller = ControllerActor.Props(new ControllerParts(
            options.Id, ControllerPolicy.From(options.Settings) with
            {
                Features = BrokerModules.ControllerRules,
                Voters = [.. cluster.Voters.Select(v => v.Id)],
                BrokerSessionTimeout = cluster.SessionTimeout,
            },
            () => (long)(ulong)environment.NewId(), () => parts.Voters.Current,
            voter => voter.Id == options.Id ? ownVoter ?? ActorRefs.Nobody
                : parts.Voters.Locate(voter) is { IsKnown: true } at ? system.ActorSelection(PathOf(system, at, QuorumVoterActor.Name))
                : (ICanTell)ActorRefs.Nobody,
            cluster.ControllerRetry, cluster.QuorumRequestTimeout, cluster.QuorumElectionTimeout,
            cluster.QuorumLimits, environment.Time, cause => StartFailed(parts, cause), environment.Logging.CreateLogger<ControllerActor>())
        {
            Node = cluster.IsClustered ? Cluster.Get(system).SelfAddress : null,
            AllVotesTimeout = () => parts.FirstImage.Task.IsCompleted ? TimeSpan.Zero : ColdStartTimeout,
            Upgrade = JournalUpgrade.Apply,
        });
        return parts.System.Start(
            ControllerNode.Props(new ControllerNodeParts(
                options.Id, controller, RestartDelay + (options.Id.Value % RestartSteps * RestartStep),
                cluster.IsClustered ? ClusterOf(parts) : null, cluster.ControllerRetry, broker => parts.Metadata.Controller = broker,
                environment.Time, environment.Logging.CreateLogger<ControllerNode>())),
            ControllerNode.Name);
    }

    private static ControllerCluster ClusterOf(BrokerParts parts)
    {
        var options = parts.Options.Cluster;
        var environment = parts.Environment;
        var system = parts.System.ActorSystem;
        var self = Cluster.Get(system).SelfAddress;
        var member = ClusterMember.Props(new ClusterMemberParts(
            parts.Options.Id, parts.Nodes, Seeds, why => Rejoin(parts, why), environment.Logging.CreateLogger<ClusterMember>()));
        return new ControllerCluster(
            self, Voters, Seeds, parts.Nodes, options.SessionTimeout, options.QuorumElectionTimeout, member,
            PortWatch.Props(environment.IsRefused), node => system.ActorSelection(new RootActorPath(node) / "user" / ControllerNode.Name),
            () => parts.Metadata.Current.ClusterId)
        {
            HasFixedPort = system.Settings.Config.GetInt("akka.remote.dot-netty.tcp.port") != 0,
        };

        // A broker that was alone is a voter without an address.
        ImmutableSortedDictionary<BrokerId, Address> Voters() =>
            parts.Voters.Current.ToImmutableSortedDictionary(v => v.Id, v => v.IsKnown ? AddressOf(system, v) : self);

        ImmutableArray<Address> Seeds() =>
        [
            .. Voters().Values.Union(options.Voters.Concat(options.BootstrapServers).Select(v => AddressOf(system, v)))
                .Union(options.SeedNodes)
                .Where(node => node != self),
        ];
    }

    /// <returns>Null if the disk with this broker's journal may have failed.</returns>
    private static IActorRef? StartVoter(BrokerParts parts, string metadataFolder)
    {
        var id = parts.Options.Id;
        var cluster = parts.Options.Cluster;
        var environment = parts.Environment;
        var log = environment.Logging.CreateLogger<QuorumVoterActor>();
        if (cluster.IsClustered) parts.Voters.Recorded = VotersFile.Read(environment.Files, metadataFolder, log);
        if (cluster.IsClustered && ControllerStorage.MayBeLost(environment.Files, metadataFolder, parts.Directories))
        {
            // An empty journal in another directory could outvote the others without the entries that this voter acknowledged.
            if (cluster.Voters.Any(v => v.Id == id)) Log.VoterNotStarted(log, id);
            return null;
        }
        return parts.System.Start(
            QuorumVoterActor.Props(new VoterParts(
                id, environment.Files.MakePrivate(metadataFolder), // The journal has the SCRAM keys of all users.
                ControllerStorage.JournalIn(metadataFolder, cluster.IsClustered), environment.NewId,
                cluster.QuorumLimits, environment.Time, log)
            {
                Known = cluster.IsClustered ? parts.Voters : null,
                OpenFailed = IsOnlyVoter(parts) ? parts.StartFailed.Set : null,
                HasOtherNodes = cluster.Voters.Any(voter => voter.Id != id) || cluster.BootstrapServers.Length > 0,
                ScrubInterval = TimeSpan.FromMilliseconds(
                    Math.Clamp(BrokerConfigs.LogScrubIntervalMs.Of(parts.Options.Settings), MinJournalScrubMs, int.MaxValue)),
            }),
            QuorumVoterActor.Name);
    }

    private static bool IsOnlyVoter(BrokerParts parts) => parts.Voters.Current is [var only] && only.Id == parts.Options.Id;

    /// <summary>Only the single voter fails its start. With other voters, another broker may be able to read the journal, or this broker
    /// later.</summary>
    private static void StartFailed(BrokerParts parts, Exception cause)
    {
        if (IsOnlyVoter(parts)) parts.StartFailed.Set(cause);
    }

    private static string PathOf(ActorSystem system, VoterAddress voter, string actor) => $"{AddressOf(system, voter)}/user/{actor}";

    private static Address AddressOf(ActorSystem system, VoterAddress voter)
    {
        var self = Cluster.Get(system).SelfAddress;
        return new Address(self.Protocol, self.System, voter.Host, voter.Port);
    }

    /// <summary>Akka admits an actor system to a cluster only once. So the broker stops, and <see cref="EmbeddedBroker"/> starts it
    /// again.</summary>
    public static void Rejoin(BrokerParts parts, string why)
    {
        var system = parts.System.ActorSystem;
        // Akka itself begins to stop the system of a downed node. A stop for any other reason is final.
        if (parts.Rejoins.Task.IsCompleted
            || CoordinatedShutdown.Get(system).ShutdownReason is not (null or CoordinatedShutdown.ClusterDowningReason)) return;
        Log.Rejoins(parts.LogOf<BrokerHost>(), parts.Options.Id, why);
        parts.Rejoins.Set(Done.Instance);
        // Otherwise the node would wait until the others confirm that it leaves, but they may drop its messages.
        var cluster = Cluster.Get(system);
        cluster.Down(cluster.SelfAddress);
        parts.System.StopAsync(CoordinatedShutdown.ClusterDowningReason.Instance);
    }
}
