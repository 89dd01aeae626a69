using System.Threading.Channels;
using ActorBroker.Core.Controller;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;

namespace ActorBroker.Tests.Actors.Replicas;

/// <summary>A leader whose actor fails and is replaced. The test acts as the <see cref="AlterPartitionManager"/>.</summary>
public sealed class ReplicaRestartTests : ReplicaTest
{
    private readonly Channel<object> _proposals = Channel.CreateUnbounded<object>();

    private protected override IActorRef AlterPartition => System.ActorOf(Props.Create(() => new Recorder(_proposals.Writer)));

    [Fact]
    public async Task A_restarted_leader_commits_nothing_without_the_proposed_follower_until_the_controller_decides()
    {
        var assign = Assignment(replicas: [One, Two]);
        assign = assign with { Image = assign.Image with { Isr = [One] } };
        var failed = await AssignAsync(assign);
        var fetch = TestRead.At(0);
        fetch.Follower = Two;
        await Read(failed, fetch);
        var first = await NextProposal();

        failed.Tell(Kill.Instance);

        var resent = await NextProposal();
        Assert.Same(first.Proposal, resent.Proposal);
        await Append(resent.Leader, TestAppend.Of(3, acks: 1));
        Assert.Equal(Offset.Zero, (await Read(resent.Leader, TestRead.At(0))).HighWatermark);

        var fenced = assign.Image with { PartitionEpoch = assign.Image.PartitionEpoch + 1 };
        var rejected = new IsrResult(Orders, 0, ErrorCode.IneligibleReplica, fenced);
        resent.Leader.Tell(new AlterPartitionManager.Decided(resent.Proposal, rejected));
        Assert.Equal(ErrorCode.None, (await Append(resent.Leader, TestAppend.Of(1, acks: -1))).Error);
    }

    private async Task<AlterPartitionManager.Propose> NextProposal() =>
        Assert.IsType<AlterPartitionManager.Propose>(await _proposals.Reader.ReadAsync().AsTask().WaitAsync(MaxWait));
}
