using System.Text.Json.Nodes;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Protocol.Kafka;

public class RoundTripTests
{
    private const int MessagesPerVersion = 30;

    public static IEnumerable<object[]> Keys => Codecs.Keys;

    [Theory]
    [MemberData(nameof(Keys))]
    internal void A_message_round_trips_with_the_same_bytes(ApiKey key) =>
        ForEachMessage(key, (codec, version, bytes) =>
    {
        var message = codec.Read(bytes.AsMemory(), version, out var read);
        Assert.Equal(bytes.Length, read);
        Assert.Equal(bytes, codec.Write(message, version));
    });

    [Theory]
    [MemberData(nameof(Keys))]
    internal void Reading_from_a_span_gives_the_same_as_reading_from_memory(ApiKey key) =>
        ForEachMessage(key, (codec, version, bytes) =>
        Assert.True(JsonNode.DeepEquals(Shape.Of(codec.Read(bytes, version)), Shape.Of(codec.Read(bytes.AsSpan(), version)))));

    [Theory]
    [MemberData(nameof(Keys))]
    [Trait("Category", "Slow")]
    internal void A_truncated_message_is_refused(ApiKey key) => ForEachMessage(key, (codec, version, bytes) =>
    {
        for (var length = 0; length < bytes.Length; length += 1 + (bytes.Length / 50))
        {
            var part = bytes[..length];
            Assert.Throws<WireException>(() => codec.Read(part, version));
        }
    });

    [Theory]
    [MemberData(nameof(Keys))]
    internal void Unknown_tagged_fields_are_skipped(ApiKey key) => ForEachMessage(key, (codec, version, bytes) =>
    {
        var plain = codec.Read(bytes, version);
        if (!codec.IsFlexible(version) || EndsWithTags(plain)) return;

        // The last byte is the number of tagged fields, 0. Now there are two: number 101 with 3 bytes, and 240 with none.
        byte[] tagged = [.. bytes[..^1], 2, 101, 3, 0xff, 0xff, 0xff, 0xf0, 0x01, 0];
        var message = codec.Read(tagged.AsMemory(), version, out var read);
        Assert.Equal(tagged.Length, read);
        Assert.True(JsonNode.DeepEquals(Shape.Of(plain), Shape.Of(message)));
        Assert.Equal(bytes, codec.Write(message, version));
    });

    private static bool EndsWithTags(object message) => message switch
    {
        ProduceResponse produce => produce.NodeEndpoints.Length > 0,
        DescribeLogDirsResponse directories => directories.Waiting.Length > 0,
        FetchRequest fetch => fetch.ClusterId is not null || !fetch.ReplicaId.IsNone || fetch.ReplicaEpoch != -1,
        FetchResponse fetch => fetch.NodeEndpoints.Length > 0,
        ShareFetchRequest fetch => fetch.StartsAtOldest,
        ProduceRequest produce => produce.AsOwner,
        MetadataRequest metadata => metadata.IncludeKinds,
        ListOffsetsRequest list => list.NeedsConfirmedLeader,
        DeleteRecordsRequest delete => delete.AsOwner,
        CreatePartitionsRequest create => create.AsOwner,
        DescribeAclsRequest describe => describe.IncludeSubjects,
        DeleteAclsRequest delete => delete.IncludeSubjects,
        ApiVersionsResponse => true,
        _ => false,
    };

    private static void ForEachMessage(ApiKey key, Action<Codec, short, byte[]> check)
    {
        foreach (var codec in Codecs.All.Where(codec => codec.Key == key))
            foreach (var version in codec.Versions)
            {
                var messages = new RandomMessages(seed: (int)key * 100 + version);
                for (var i = 0; i < MessagesPerVersion; i++)
                    check(codec, version, codec.Write(messages.Next(codec, version), version));
            }
    }
}
