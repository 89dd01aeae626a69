using System.Collections.Immutable;
using ActorBroker.Controller;
using ActorBroker.Controller.Quorum;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Quorum;
using ActorBroker.Hosting.Options;
using ActorBroker.Protocol;
using Akka.Actor;
using Akka.Cluster;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Hosting;

/// <summary>Starts the broker's voter and its <see cref="ControllerNode"/>. A broker that is alone is the only voter.</summary>
internal static class ControllerStart
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    /// <summary>The delay depends on the broker, so that two controllers that compete for the journal do not restart at the same
    /// time.</summary>
    private static readonly TimeSpan RestartStep = TimeSpan.FromMilliseconds(100);

    private const int RestartSteps = 10;

    /// <param name="metadataFolder">The folder of the controller's journal.</param>
    /// <returns>The actor that forwards messages to the controller.</returns>
    public static IActorRef Start(BrokerParts parts, string metadataFolder)
    {
        var (options, environment, system) = (parts.Options, parts.Environment, parts.System.ActorSystem);
        var cluster = options.Cluster;
        var ownVoter = StartVoter(parts, metadataFolder);
        var controller = ControllerActor.Props(new ControllerParts(
            options.Id, ControllerPolicy.From(options.Settings) with { Voters = [.. cluster.Voters.Select(v => v.Id)] },
            () => (long)(ulong)environment.NewId(), () => parts.Voters.Current,
            voter => voter.Id == options.Id ? ownVoter ?? ActorRefs.Nobody
                : voter.IsKnown ? system.ActorSelection(PathOf(system, voter, QuorumVoterActor.Name)) : (ICanTell)ActorRefs.Nobody,
            cluster.ControllerRetry, cluster.QuorumRequestTimeout, cluster.QuorumElectionTimeout,
            cluster.QuorumLimits, environment.Time, cause => StartFailed(parts, cause), environment.Logging.CreateLogger<ControllerActor>()));
        return parts.System.Start(
            ControllerNode.Props(new ControllerNodeParts(
                controller, RestartDelay + (options.Id.Value % RestartSteps * RestartStep),
                cluster.IsClustered
                    ? new ControllerCluster(
                        BrokerWatch.Props(environment.IsRefused, cluster.LeaseTimeout), [.. cluster.Voters.Select(v => v.Id)],
                        cluster.HeartbeatInterval,
                        cluster.Voters.ToImmutableDictionary(v => v.Id, v => PathOf(system, v, ControllerNode.Name)),
                        other => StopForOtherCluster(parts, other), cluster.SessionTimeout, node => Remove(parts, node))
                    : null,
                cluster.ControllerRetry, environment.Time, environment.Logging.CreateLogger<ControllerNode>())),
            ControllerNode.Name);
    }

    /// <summary>Lets this broker's node join its cluster, or start it.</summary>
    public static void StartFormation(BrokerParts parts)
    {
        var (options, system) = (parts.Options.Cluster, parts.System.ActorSystem);
        if (!options.IsClustered || !options.UsesClusterFormation) return;
        var cluster = Cluster.Get(system);
        // By the address, because another process may have a voter's id.
        var self = options.Voters.FirstOrDefault(v => AddressOf(system, v) == cluster.SelfAddress)?.Id ?? BrokerId.None;
        var nodes = options.Voters.Concat(options.BootstrapServers).Select(v => AddressOf(system, v)).Union(options.SeedNodes)
            .Where(node => node != cluster.SelfAddress);
        system.ActorOf(
            ClusterFormationActor.Props(new ClusterFormationParts(
                self, options.Voters, [.. nodes], cluster.Settings.SeedNodeTimeout, parts.Environment.Time,
                parts.Environment.Logging.CreateLogger<ClusterFormationActor>())),
            ClusterFormationActor.Name);
    }

    /// <returns>Null: the disk with this broker's journal may have failed.</returns>
    private static IActorRef? StartVoter(BrokerParts parts, string metadataFolder)
    {
        var (id, cluster, environment) = (parts.Options.Id, parts.Options.Cluster, parts.Environment);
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
                OpenFailed = cluster.IsClustered ? null : cause => StartFailed(parts, cause),
            }),
            QuorumVoterActor.Name);
    }

    /// <summary>In a cluster, another broker may be able to read the journal, or this one later.</summary>
    private static void StartFailed(BrokerParts parts, Exception cause)
    {
        if (!parts.Options.Cluster.IsClustered) parts.StartFailed.Set(cause);
    }

    private static string PathOf(ActorSystem system, VoterAddress voter, string actor) => $"{AddressOf(system, voter)}/user/{actor}";

    private static Address AddressOf(ActorSystem system, VoterAddress voter)
    {
        var self = Cluster.Get(system).SelfAddress;
        return new Address(self.Protocol, self.System, voter.Host, voter.Port);
    }

    /// <summary>Stops this broker. After a restart it joins the other cluster.</summary>
    private static void StopForOtherCluster(BrokerParts parts, string other)
    {
        Log.OtherClusterFound(parts.Environment.Logging.CreateLogger<BrokerHost>(), parts.Options.Id, other);
        // Otherwise the node would wait until the others confirm that it leaves, but they drop its messages.
        var cluster = Cluster.Get(parts.System.ActorSystem);
        cluster.Down(cluster.SelfAddress);
        parts.System.StopAsync(BrokerFailedReason.Instance);
    }

    /// <summary>If the program has configured another akka.cluster.downing-provider-class, that one removes nodes.</summary>
    private static void Remove(BrokerParts parts, Address node)
    {
        var cluster = Cluster.Get(parts.System.ActorSystem);
        if (cluster.DowningProvider is NoDowning) cluster.Down(node);
    }
}
