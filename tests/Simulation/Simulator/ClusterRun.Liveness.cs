using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Clients;
using ActorBroker.Tests.Simulation.Simulator.Faults;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>The check of liveness: the faults of a majority end, one broker stays broken, and the others must serve without it.</summary>
/// <remarks>If all faults ended, a cluster that waits for the broken broker would pass.</remarks>
internal sealed partial class ClusterRun
{
    /// <summary>Each of its partitions has another preferred leader, so that writes meet each link.</summary>
    private const string ProbeTopic = "liveness";

    private static readonly TimeSpan LivenessLimit = TimeSpan.FromSeconds(90);

    private enum LastingFault
    {
        Dead,
        Paused,
        Isolated,

        /// <summary>One link to another broker is cut. Either broker may be the one that does not reach the controller.</summary>
        LinkCut,
        LinkCutOneWay,
    }

    /// <summary>Ends the faults of these brokers, and all faults of the network.</summary>
    private void Heal(IEnumerable<SimulatedBroker> brokers)
    {
        _broken = null;
        World.Network.HealAll();
        foreach (var broker in brokers)
        {
            if (broker.Node is { } node) World.Resume(node);
            broker.Disk.PowerFails = null;
            broker.DiskDelay.End();
            broker.SetClockSkew(TimeSpan.Zero);
            Repair(broker);
        }
    }

    /// <returns>The failure; null: none.</returns>
    private string? ServesWithLastingFault(SimulatedBroker broken)
    {
        SimulatedBroker[] majority = [.. Brokers.Where(b => b != broken)];
        World.Random.Shuffle(majority);
        var fault = (LastingFault)World.Random.Next(Enum.GetValues<LastingFault>().Length);
        Heal(majority);
        if (fault is LastingFault.LinkCut or LastingFault.LinkCutOneWay) Heal([broken]);
        World.Trace?.Invoke($"### {broken.Host} stays {fault}, {majority[0].Host} is its other end");
        Inflict(fault, broken, majority);
        if (World.Random.Next(2) == 0) Restart(majority[World.Random.Next(majority.Length)]);

        var isCut = fault is LastingFault.LinkCut or LastingFault.LinkCutOneWay;
        HashSet<int> written = [];
        var probe = World.StartProcess("probe", node =>
        {
            var client = new ClusterClient(node, Hosts);
            for (var index = 0; index < BrokerCount; index++) _ = ProbeAsync(client, new(ProbeTopic, index), written);
        });
        var serves = RunUntil(() => Unserved() is null, LivenessLimit);
        World.Crash(probe);
        return serves ? null : $"no liveness while {broken.Host} stays {fault} ({majority[0].Host}): {Unserved()}";

        string? Unserved()
        {
            var alive = isCut ? [.. Brokers] : majority;
            if (alive.Where(b => b.RunsController).ToArray() is not [var controller]) return "there is not one controller";
            bool Reaches(SimulatedBroker one, SimulatedBroker other) =>
                !(isCut && one != other && new[] { one, other }.All(b => b == broken || b == majority[0]));
            return NotServedBy([.. alive.Where(b => Reaches(b, controller))], controller.Metadata, Reaches)
                ?? controller.Metadata.Topic(ProbeTopic)!.Partitions.Where(p => !p.Leader.IsNone && !written.Contains(p.Index))
                    .Select(p => $"{ProbeTopic}-{p.Index} takes no record").FirstOrDefault();
        }
    }

    private void Inflict(LastingFault fault, SimulatedBroker broken, SimulatedBroker[] majority)
    {
        switch (fault)
        {
            case LastingFault.Dead:
                broken.Crash();
                _broken = broken;
                break;
            case LastingFault.Paused:
                if (broken.Node is { } node) World.Pause(node);
                _broken = broken;
                break;
            case LastingFault.LinkCut: World.Network.Cut(broken.Host, majority[0].Host); break;
            case LastingFault.LinkCutOneWay: World.Network.CutOneWay(broken.Host, majority[0].Host); break;
            default: World.Network.Split([broken.Host], [.. majority.Select(b => b.Host), .. ClientHosts, "probe"]); break;
        }
    }

    private void Restart(SimulatedBroker broker) => Inflict(new Fault(
        FaultPlan.LastFaultSeconds, World.Random.Next(2) == 0
            ? FaultKind.Crash : FaultKind.Stop, [broker.Host], [], World.Random.NextDouble() * 5));

    /// <summary>Why the brokers that reach the controller don't serve all that they can; null: they do.</summary>
    private static string? NotServedBy(SimulatedBroker[] brokers, MetadataImage image, Func<SimulatedBroker, SimulatedBroker, bool> reaches)
    {
        if (brokers.FirstOrDefault(b => !b.IsServing || !image.IsActive(b.Id)) is { } idle) return $"{idle.Host} does not serve";
        foreach (var (topic, p) in image.Topics.Values.SelectMany(topic => topic.Partitions.Select(p => (topic.Name, p))))
        {
            var replicas = brokers.Where(b => p.Replicas.Contains(b.Id)).ToArray();
            // Only the broken one has all.
            if (!replicas.Any(b => p.Isr.Contains(b.Id) || p.Elr.Contains(b.Id)) && p.Leader.IsNone) continue;
            if (replicas.FirstOrDefault(b => b.Id == p.Leader) is not { } leader || !leader.Serves(topic, p.Index))
                return $"{topic}-{p.Index} is led by {p.Leader}";
            if (replicas.FirstOrDefault(b => reaches(b, leader) && !p.Isr.Contains(b.Id)) is { } behind)
                return $"{behind.Host} is not in sync in {topic}-{p.Index}";
        }
        return null;
    }

    /// <summary>Writes one record with acks=all.</summary>
    private static async Task ProbeAsync(ClusterClient client, TopicPartition partition, HashSet<int> written)
    {
        while (!written.Contains(partition.Partition))
        {
            await client.RefreshAsync(ProbeTopic);
            if (!client.TryLeader(partition, out var leader, out _)) continue;
            using var builder = new RecordBatchBuilder(new RecordBatchOptions());
            builder.Append(client.Node.Time.GetUtcNow().ToUnixTimeMilliseconds(), default, "probe"u8.ToArray());
            try
            {
                using var link = await client.ConnectAsync(leader);
                var answer = await Producer.SendAsync(link, partition, builder.Build());
                if (answer.Responses[0].PartitionResponses[0].ErrorCode == ErrorCode.None) written.Add(partition.Partition);
            }
            catch (IOException)
            {
                // The next attempt may go to another broker.
            }
        }
    }
}
