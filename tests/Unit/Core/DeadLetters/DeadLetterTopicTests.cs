using ActorBroker.Core.Kinds;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.DeadLetters;

public sealed class DeadLetterTopicTests
{
    /// <param name="states">For each partition: + is healthy, - has no leader, and e has too few replicas in sync.</param>
    [Theory]
    [InlineData("+++", 4, 1)]
    [InlineData("+-+", 1, 2)]
    [InlineData("+-e", 1, 0)]
    [InlineData("---", 2, 2)]
    public void Dead_letters_avoid_a_partition_that_takes_no_records(string states, int source, int expected)
    {
        var partitions = states.Select((state, i) => PartitionImage.New(i, [new(1), new(2)]) with
        {
            Leader = state == '-' ? BrokerId.None : new(1),
            Elr = state == 'e' ? [new(2)] : [],
        });
        Assert.Equal(expected, DeadLetterTopic.PartitionFor(new("dead", default, [.. partitions]), source));
    }
}
