using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;

namespace ActorBroker.Tests.Actors.Replicas;

/// <summary>A fetch does not ask a replica again until that replica marks it, so no change may go unmarked.</summary>
public sealed class RestingReadTests : ReplicaTest
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_read_that_rests_without_a_mark_has_the_answer_of_a_new_read(int seed)
    {
        var random = new Random(seed);
        var assign = Assignment(replicas: [One, Two, Three]);
        var replica = await AssignAsync(assign);
        var end = 0L;
        var unmarked = 0;
        var resting = new Dictionary<BrokerId, TestRead>();
        for (var step = 0; step < 400; step++)
        {
            var reader = random.GetItems([Two, Three, BrokerId.None], 1)[0];
            switch (random.Next(10))
            {
                case 0:
                    await Append(replica, TestAppend.Of(1, acks: 1));
                    end++;
                    break;
                case 1:
                    await ChangeAsync(assign.Image with { Isr = [One, .. new[] { Two, Three }.Where(_ => random.Next(4) > 0)] });
                    break;
                case 2: await ChangeAsync(assign.Image with { LeaderEpoch = new(assign.Image.LeaderEpoch.Value + 1) }); break;
                case 3: await replica.Ask<Replica.RecordsDeleted>(new Replica.DeleteRecords(Offset.None), MaxWait); break;
                default:
                    var read = Fetch(reader, end);
                    read.Watches = true;
                    read.Replaces = resting.GetValueOrDefault(reader);
                    resting[reader] = await Read(replica, read);
                    break;
            }
            foreach (var (who, read) in resting)
            {
                // Two messages, because the marks of one come after its answer.
                await replica.Ask<Replica.ProducersDescribed>(Replica.DescribeProducers.Instance, MaxWait);
                await replica.Ask<Replica.ProducersDescribed>(Replica.DescribeProducers.Instance, MaxWait);
                if (!read.MayRest || read.HasProgress) continue;
                var fresh = await Read(replica, Fetch(who, read.From.Value));
                Assert.Equal(AnswerOf(fresh), AnswerOf(read));
                unmarked++;
            }
        }
        Assert.True(unmarked > 50, $"Only {unmarked} reads have rested.");

        Task ChangeAsync(Core.Metadata.PartitionImage image) => replica.Ask<Replica.Assigned>(
            assign = assign with { Image = image with { PartitionEpoch = image.PartitionEpoch + 1 } }, MaxWait);

        static object AnswerOf(TestRead read) =>
            (read.Error, read.Bytes, read.HighWatermark, read.LastStable, read.LogStart, read.Compaction, read.MayRest);
    }

    [Fact]
    public async Task A_fetch_is_marked_before_the_producer_gets_its_answer()
    {
        var replica = await AssignAsync();
        var read = Fetch(BrokerId.None, 0);
        var append = TestAppend.Of(1);
        var wasAnswered = true;
        read.Watches = true;
        read.OnProgress = () => wasAnswered = append.IsAnswered;
        await Read(replica, read);
        await Append(replica, append);
        Assert.False(wasAnswered);
    }

    private static TestRead Fetch(BrokerId follower, long from)
    {
        var read = TestRead.At(from);
        read.Follower = follower;
        return read;
    }
}
