using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Simulation.Simulator.Faults;
using ActorBroker.Tests.Simulation.Simulator.Mirrors;
using ActorBroker.Tests.Simulation.Simulator.Storage;
using Xunit;
using static ActorBroker.Tests.Simulation.Simulator.Storage.ScriptedPartition;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>The replicas agree on the log start, and keep no corrupt bytes before it.</summary>
internal static partial class Regressions
{
    public static void Corruption_before_the_log_start_is_removed()
    {
        foreach (var start in (int[])[10, 11, End])
        {
            using var partition = new ScriptedPartition(segmentBytes: 1 << 20);
            Assert.Equal(ErrorCode.None, partition.DeleteBefore(start));
            partition.Until(() => partition.Brokers.All(broker => StartOn(broker) == start));
            foreach (var broker in partition.Brokers) broker.Disk.FlipBit(SegmentsOn(broker)[0].Path, 8 * RecordBatchHeader.SizeBytes);

            partition.Until(() => partition.Brokers.All(broker => OffsetsOn(broker)?.SequenceEqual(BatchesFrom(start)) == true));

            Assert.All(partition.Brokers, broker => Assert.Equal(start, StartOn(broker)));
            partition.Produce();
        }
    }

    public static void A_deletion_that_only_a_deposed_leader_has_applied_is_undone()
    {
        foreach (var segmentBytes in (int[])[1024, 1 << 20])
            foreach (var (confirmed, unconfirmed) in ((int, int)[])[(0, 20), (3, 21), (10, 11), (3, End), (End - 1, End)])
            {
                using var partition = new ScriptedPartition(segmentBytes);
                Assert.Equal(ErrorCode.None, partition.DeleteBefore(confirmed));
                partition.Until(() => partition.Brokers.All(broker => StartOn(broker) == confirmed));
                var deposed = partition.Leader;
                partition.World.Network.Split([deposed.Host], ClusterRun.Hosts.Remove(deposed.Host));
                partition.DeleteBefore(unconfirmed);
                Assert.Equal(unconfirmed, StartOn(deposed));
                partition.Until(() => partition.Leader != deposed);

                partition.World.Network.HealAll();

                partition.Until(() => partition.IsHealthy && partition.Brokers.All(broker => StartOn(broker) == confirmed)
                    && OffsetsOn(deposed)?.SequenceEqual(BatchesFrom(confirmed)) == true);
                partition.Produce();
            }
    }

    public static void A_deletion_is_confirmed_only_when_all_replicas_in_sync_have_stored_the_log_start()
    {
        using var partition = new ScriptedPartition(segmentBytes: 1024);
        var leader = partition.Leader;
        var follower = partition.Brokers.First(broker => broker != leader && !broker.RunsController);
        partition.World.Network.BlockPort(follower.Host, leader.Host, 9092);
        Assert.Equal(ErrorCode.RequestTimedOut, partition.DeleteBefore(10));
        partition.World.Network.UnblockPort(follower.Host, leader.Host, 9092);
        partition.World.RunFor(FailoverLimit);

        Assert.Equal(ErrorCode.None, partition.DeleteBefore(20));

        foreach (var broker in partition.Brokers) broker.LosePower(partition.World.Random);
        foreach (var broker in partition.Brokers) broker.Start();
        foreach (var broker in partition.Brokers) partition.World.Network.BlockPort(broker.Host, leader.Host, 9092);
        partition.Until(() => partition.Brokers.All(broker => StartOn(broker) is not null));
        Assert.All(partition.Brokers, broker => Assert.Equal(20, StartOn(broker)));
    }

    /// <summary>The mirror counted as started while only its leader had skipped to the source's log start. The next leader then reported
    /// the offsets before that start as lost.</summary>
    public static void A_mirror_has_not_started_until_its_first_write_is_committed()
    {
        var blocked =
            from host in ClusterRun.Hosts
            from other in ClusterRun.Hosts.Remove(host)
            select new Fault(0, FaultKind.BlockedFetches, [host], [other], Seconds: 20);
        using var run = new ClusterRun(1, Trace, [.. blocked], Features.None with { Mirror = true });
        MetadataImage? whileBlocked = null;
        run.World.Schedule(TimeSpan.FromSeconds(20), () => whileBlocked = run.Brokers[0].Metadata);

        Assert.Null(run.TryExecute());

        Assert.False(whileBlocked!.Mirrors.Partition(whileBlocked.Topic(MirroredTopics.Events)!.Id, 0).IsStarted);
    }

    /// <summary>The offsets of a <see cref="ScriptedPartition"/>, from the batch with this offset on.</summary>
    private static IEnumerable<long> BatchesFrom(int offset) =>
        Enumerable.Range(0, End).Where(each => each >= offset - offset % 2).Select(each => (long)each);
}
