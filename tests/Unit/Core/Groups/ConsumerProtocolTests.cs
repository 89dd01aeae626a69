using ActorBroker.Protocol;
using ActorBroker.Protocol.Assignors;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Core.Groups;

public sealed class ConsumerProtocolTests
{
    /// <summary>Bytes that kafka-python 2.0.2 encodes.</summary>
    [Fact]
    public void Subscription_and_assignment_of_another_client_are_decoded()
    {
        var subscription = ConsumerProtocol.ReadSubscription(
            "m", null, Convert.FromHexString("00000000000200016200016100000000"), isCooperative: false);
        Assert.Equal(["b", "a"], subscription.Topics);
        Assert.Empty(subscription.Owned);

        var assignment = ConsumerProtocol.ReadAssignment(
            Convert.FromHexString("000000000002000174000000020000000000000002000175000000010000000100000000"));
        Assert.Equal([new("t", 0), new("t", 2), new("u", 1)], assignment);
    }

    [Fact]
    public void The_sticky_assignor_finds_the_last_partitions_and_their_generation_in_the_user_data()
    {
        var bytes = ConsumerProtocol.WriteSubscription(["t"], [new("t", 1), new("u", 0)], generation: 5);
        var read = ConsumerProtocol.ReadSubscription("m", "i", bytes, isCooperative: false);
        Assert.Equal(["t"], read.Topics);
        Assert.Equal([new("t", 1), new("u", 0)], read.Owned);
        Assert.Equal((5, "m", "i"), (read.OwnedGeneration, read.MemberId, read.InstanceId));
        Assert.Empty(ConsumerProtocol.ReadSubscription("m", "i", bytes, isCooperative: true).Owned);
    }

    [Theory]
    [InlineData(1, 7, null)]
    [InlineData(2, 9, null)]
    [InlineData(3, 9, "rack")]
    public void A_cooperative_subscription_lists_the_owned_partitions(short version, int generation, string? rack)
    {
        var read = ConsumerProtocol.ReadSubscription(
            "m", null, Subscription(version, ["t"], [4], 9, userData: [0, 0, 0, 7]), isCooperative: true);
        Assert.Equal([new TopicPartition("t", 4)], read.Owned);
        Assert.Equal((generation, rack), (read.OwnedGeneration, read.Rack));
    }

    [Fact]
    public void User_data_of_another_assignor_are_ignored() => Assert.Empty(
        ConsumerProtocol.ReadSubscription("m", null, Subscription(0, ["t"], [], 0, userData: [1, 2, 3, 4, 5]), isCooperative: false).Owned);

    [Theory]
    [InlineData("")]
    [InlineData("FFFF0000000000000000")]
    [InlineData("00007FFFFFFF")]
    [InlineData("0001000000010001740000000000000009")]
    public void A_malformed_subscription_is_refused(string bytes) => Assert.Throws<WireException>(
        () => ConsumerProtocol.ReadSubscription("m", null, Convert.FromHexString(bytes), isCooperative: true));

    [Fact]
    public void An_assignment_is_written_and_read_and_an_empty_one_has_no_partitions()
    {
        TopicPartition[] partitions = [new("a", 0), new("a", 7), new("b", 1)];
        Assert.Equal(partitions, ConsumerProtocol.ReadAssignment(ConsumerProtocol.WriteAssignment(partitions)));
        Assert.Empty(ConsumerProtocol.ReadAssignment(default));
    }

    /// <param name="owned">Partitions of the first topic.</param>
    internal static byte[] Subscription(short version, string[] topics, int[] owned, int generation, byte[]? userData = null)
    {
        using var wire = new WireWriter();
        wire.Int16(version);
        wire.Strings(topics, flexible: false);
        wire.NullableBytes(userData, flexible: false);
        if (version >= 1)
        {
            wire.ArrayLength(1, flexible: false);
            wire.String(topics[0], flexible: false);
            wire.Int32Array(owned, flexible: false);
        }
        if (version >= 2) wire.Int32(generation);
        if (version >= 3) wire.NullableString("rack", flexible: false);
        return wire.WrittenSpan.ToArray();
    }
}
