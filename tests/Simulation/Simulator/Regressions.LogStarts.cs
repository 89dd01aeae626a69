using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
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

    /// <summary>The offsets of a <see cref="ScriptedPartition"/>, from the batch with this offset on.</summary>
    private static IEnumerable<long> BatchesFrom(int offset) =>
        Enumerable.Range(0, End).Where(each => each >= offset - offset % 2).Select(each => (long)each);
}
