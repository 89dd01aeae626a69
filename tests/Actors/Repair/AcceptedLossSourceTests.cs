using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Repair;

namespace ActorBroker.Tests.Actors.Repair;

public sealed class AcceptedLossSourceTests
{
    private static readonly BrokerId Leader = new(1), Follower = new(2);

    /// <summary>The replicas may know different outcomes of a transaction whose marker is lost, and would then write different
    /// batches.</summary>
    [Theory]
    [InlineData(8, true, false)]
    [InlineData(9, true, true)]
    [InlineData(8, false, true)]
    public void A_follower_waits_for_a_leader_that_gives_up_the_same_offsets(long leaderFrom, bool isAccepted, bool givesUp)
    {
        var ofLeader = new ReplicaFault(Leader, ReplicaFaultKind.Unrepairable, new(leaderFrom), new(12), isAccepted);
        var ofFollower = new ReplicaFault(Follower, ReplicaFaultKind.Unrepairable, new(7), new(9), IsAccepted: true);
        var partition = PartitionImage.New(0, [Leader, Follower]) with
        {
            Leader = Leader,
            Health = PartitionHealth.Healthy with { Faults = [ofLeader, ofFollower] },
        };

        Assert.Equal(givesUp ? [ofFollower] : [], AcceptedLossSource.DueAt(Follower, partition));
        Assert.Equal(isAccepted ? [ofLeader] : [], AcceptedLossSource.DueAt(Leader, partition));
    }
}
