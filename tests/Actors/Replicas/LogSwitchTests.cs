using ActorBroker.Journal;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;

namespace ActorBroker.Tests.Actors.Replicas;

/// <summary>A replica switches to the copy of its log in another data directory.</summary>
public sealed class LogSwitchTests : ReplicaTest
{
    [Fact]
    public async Task A_replica_whose_copy_has_lost_its_end_does_not_go_on_with_its_former_offsets()
    {
        var replica = await AssignAsync(Assignment(Kept with { FlushMessages = 1 }));
        await Append(replica, TestAppend.Of(3));
        var log = Logs.Opened.Single();
        var stopped = replica.WatchAsync();

        replica.Tell(new Replica.SwitchLog(new LossyMove(log, Logs.Disk)), ActorRefs.Nobody);

        await stopped.WaitAsync(MaxWait);
        Assert.Equal(new Offset(3), Logs.Opened.ElementAt(1).Damage.LostTail?.Flushed);
    }

    private sealed class LossyMove(PartitionLog log, FaultyFileSystem disk) : ILogMove
    {
        public PartitionLog Log => log;

        public bool Switch()
        {
            log.Close(clean: true);
            disk.WriteAll(Path.Combine(log.Directory, SegmentName.Of(Offset.Zero, SegmentName.Log)), []);
            return true;
        }
    }
}
