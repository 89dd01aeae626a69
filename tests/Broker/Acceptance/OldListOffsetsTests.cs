using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>Version 0 of ListOffsets, which older monitors send.</summary>
public sealed class OldListOffsetsTests : AcceptanceTest
{
    [Theory]
    [InlineData("t", ListOffsetsRequest.LatestTimestamp, 1, ErrorCode.None, new long[] { 3 })]
    [InlineData("t", ListOffsetsRequest.EarliestTimestamp, 5, ErrorCode.None, new long[] { 1 })]
    [InlineData("t", ListOffsetsRequest.LatestTimestamp, 0, ErrorCode.None, new long[0])]
    [InlineData("t", 1_000, 1, ErrorCode.UnsupportedVersion, new long[0])]
    [InlineData("missing", ListOffsetsRequest.LatestTimestamp, 1, ErrorCode.UnknownTopicOrPartition, new long[0])]
    internal async Task Only_the_earliest_and_the_latest_offset_are_found(
        string topic, long timestamp, int maxOffsets, ErrorCode error, long[] offsets)
    {
        await Client.CreateAsync("t", 1);
        await Client.ProduceAsync("t", 0, "a", "b", "c");
        await Client.DeleteRecordsAsync("t", 0, before: 1);

        var request = new ListOffsetsRequest { Topics = [new(topic, [new(0, Epoch.None, timestamp, maxOffsets)])] };
        var found = (await Client.AskAsync(request, version: 0)).Topics[0].Partitions[0];
        Assert.Equal(error, found.ErrorCode);
        Assert.Equal(offsets, found.OldStyleOffsets.Select(offset => offset.Value));
    }
}
