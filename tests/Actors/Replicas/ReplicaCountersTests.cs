using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;

namespace ActorBroker.Tests.Actors.Replicas;

/// <summary>What a replica counts for metrics.</summary>
public sealed class ReplicaCountersTests : ReplicaTest
{
    [Fact]
    public async Task Waiting_produces_and_fetches_are_counted_until_they_end()
    {
        var actor = await AssignAsync(Assignment(replicas: [One, Two]));
        Assert.True(Replicas.TryFind("orders", 0, out var replica));
        var read = await Read(actor, TestRead.At(0));
        actor.Tell(read.Delay, ActorRefs.NoSender);
        var append = TestAppend.Of(4);
        append.Acks = -1;
        actor.Tell(append, ActorRefs.NoSender);
        await UntilAsync(() => replica.Waiting == (1, 1, 0));

        actor.Tell(read.EndDelay, ActorRefs.NoSender);
        var follower = TestRead.At(4);
        follower.Follower = Two;
        await Read(actor, follower);
        await append.Reply;
        await UntilAsync(() => replica.Waiting == (0, 0, 0));
        Assert.Equal(1, replica.Traffic.Writes);
    }

    [Fact]
    public async Task Changes_of_the_ISR_are_counted_but_not_replicas_that_move_to_other_brokers()
    {
        var three = new BrokerId(3);
        var changes = Replicas.IsrChanges;
        var assign = Assignment(replicas: [One, Two]);
        await AssignAsync(assign);
        await ChangeAsync(image => image with { Isr = [One] });
        Assert.Equal((1, 0), (changes.Shrinks, changes.Expands));
        await ChangeAsync(image => image with { Isr = [One, Two] });
        Assert.Equal((1, 1), (changes.Shrinks, changes.Expands));
        await ChangeAsync(image => image with { Replicas = [One, three], Isr = [One] });
        Assert.Equal((1, 1), (changes.Shrinks, changes.Expands));

        async Task ChangeAsync(Func<PartitionImage, PartitionImage> change)
        {
            assign = assign with { Image = change(assign.Image) with { PartitionEpoch = assign.Image.PartitionEpoch + 1 } };
            await Replica0.Ask<Replica.Assigned>(assign, TimeSpan.FromSeconds(30));
        }
    }
}
