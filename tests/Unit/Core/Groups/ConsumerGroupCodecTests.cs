using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Groups;

/// <summary>The bytes follow from the schemas of Kafka 4.3. A tagged structure that may be null starts with the byte 1.</summary>
public class ConsumerGroupCodecTests
{
    private const string Topic = "0102030405060708090a0b0c0d0e0f10";

    private static readonly TopicId TopicId = TopicId.Read(Convert.FromHexString(Topic));

    public static IEnumerable<object[]> Records => new TheoryData<string, string, OffsetsRecord>
    {
        { "0003" + "000167", "0000" + "00000007" + "00", new OffsetsRecord.ConsumerGroupStored("g", 7) },
        {
            "0005" + "000167" + "00016d",
            "0000" + "0269" + "0272" + "0263" + "032f68" + "03" + "0274" + "0275" + "03782a" + "0000ea60" + "0672616e6765" + "00",
            new OffsetsRecord.ConsumerMemberStored(
                "g", "m", new("i", "r", "c", "/h", ["t", "u"], "x*", TimeSpan.FromSeconds(60), "range", Classic: null))
        },
        {
            "0005" + "000167" + "00016d",
            "0000" + "00" + "00" + "0263" + "032f68" + "01" + "00" + "0000ea60" + "00"
                + "01" + "00" + "11" + "01" + "00002710" + "02" + "0672616e6765" + "030a0b" + "00" + "00",
            new OffsetsRecord.ConsumerMemberStored("g", "m", new(null, null, "c", "/h", [], null, TimeSpan.FromSeconds(60), null,
                new ClassicMemberMetadata(TimeSpan.FromSeconds(10), [new("range", new byte[] { 10, 11 })])))
        },
        { "0006" + "000167", "0000" + "00000007" + "00", new OffsetsRecord.TargetEpochStored("g", 7) },
        {
            "0007" + "000167" + "00016d",
            "0000" + "02" + Topic + "03" + "00000000" + "00000002" + "00" + "00",
            new OffsetsRecord.TargetStored("g", "m", [new(TopicId, [0, 2])])
        },
        {
            "0008" + "000167" + "00016d",
            "0000" + "00000007" + "00000006" + "01" + "02" + Topic + "02" + "00000000" + "00" + "02" + Topic + "02" + "00000002"
                + "00" + "00",
            new OffsetsRecord.CurrentAssignmentStored(
                "g", "m", new(7, 6, ConsumerMemberState.UnrevokedPartitions, [new(TopicId, [0])], [new(TopicId, [2])]))
        },
        {
            "0008" + "000167" + "00016d",
            "0000" + "00000007" + "00000006" + "02" + "02" + Topic + "03" + "00000000" + "00000002"
                + "01" + "00" + "09" + "03" + "00000005" + "00000007" + "01" + "00",
            new OffsetsRecord.CurrentAssignmentStored("g", "m", new(7, 6, ConsumerMemberState.UnreleasedPartitions,
                [new(TopicId, [0, 2]) { AssignmentEpochs = [5, 7] }], []))
        },
    };

    [Theory]
    [MemberData(nameof(Records))]
    internal void Records_have_the_bytes_of_Kafka(string key, string value, OffsetsRecord record)
    {
        var written = OffsetsRecordCodec.Write(record);
        Assert.Equal((key, value), (Convert.ToHexStringLower(written.Key), Convert.ToHexStringLower(written.Value!)));
        Assert.Equal(Shape.Of(record), Shape.Of(Read(key, value)));
    }

    [Theory]
    [InlineData("0003" + "000167", ConsumerRecordKind.Group, null)]
    [InlineData("0005" + "000167" + "00016d", ConsumerRecordKind.Member, "m")]
    [InlineData("0006" + "000167", ConsumerRecordKind.TargetEpoch, null)]
    [InlineData("0007" + "000167" + "00016d", ConsumerRecordKind.Target, "m")]
    [InlineData("0008" + "000167" + "00016d", ConsumerRecordKind.CurrentAssignment, "m")]
    internal void A_record_without_a_value_is_a_tombstone(string key, ConsumerRecordKind kind, string? member)
    {
        var tombstone = new OffsetsRecord.ConsumerRecordDeleted("g", kind, member);
        Assert.Equal(tombstone, Read(key, null));
        var written = OffsetsRecordCodec.Write(tombstone);
        Assert.Equal((key, null), (Convert.ToHexStringLower(written.Key), written.Value));
    }

    /// <summary>Kafka 4.1 adds a hash of the topics' metadata to the group.</summary>
    [Fact]
    public void Fields_of_newer_versions_of_Kafka_are_skipped() => Assert.Equal(
        new OffsetsRecord.ConsumerGroupStored("g", 7),
        Read("0003" + "000167", "0000" + "00000007" + "01" + "00" + "08" + "0123456789abcdef"));

    [Theory]
    [InlineData("0003" + "000167", "0001" + "00000007" + "00")] // Version 1.
    [InlineData("0005" + "000167", "0000")] // No member in the key.
    [InlineData("0007" + "000167" + "00016d", "0000" + "ffffffff07")] // More topics than bytes.
    [InlineData("0008" + "000167" + "00016d", "0000" + "00000007" + "00000006" + "03" + "01" + "01" + "00")] // An unknown state.
    public void A_malformed_record_throws_a_WireException(string key, string value) => Assert.Throws<WireException>(() => Read(key, value));

    [Fact]
    [Trait("Category", "Property")]
    public void Written_records_are_read_back() => Prop.ForAll(RandomRecords().ToArbitrary(), record =>
    {
        var (key, value) = OffsetsRecordCodec.Write(record);
        return Shape.Of(OffsetsRecordCodec.Read(key, value, value is not null)) == Shape.Of(record);
    }).Check(Runs.Of(100));

    private static OffsetsRecord? Read(string key, string? value) =>
        OffsetsRecordCodec.Read(Convert.FromHexString(key), Convert.FromHexString(value ?? ""), value is not null);

    private static Gen<OffsetsRecord> RandomRecords()
    {
        var text = Gen.Elements("", "a", "orders", "käse-日本", new string('x', 300));
        var optional = Gen.OneOf(Gen.Constant((string?)null), text.Select(each => (string?)each));
        var number = Gen.Choose(-2, int.MaxValue);
        var timeout = Gen.Choose(0, int.MaxValue).Select(ms => TimeSpan.FromMilliseconds(ms));
        var topic = from id in Gen.Choose(0, int.MaxValue)
                    from partitions in Gen.ListOf(number)
                    select new TopicPartitions(new((UInt128)id << 64), [.. partitions]);
        var topics = Gen.ListOf(topic);
        var topicsWithEpochs = Gen.ListOf(
            from each in topic
            from epochs in Gen.Choose(0, 1)
            select epochs == 0 ? each : each with { AssignmentEpochs = [.. each.Partitions.Select(partition => partition / 2)] });
        var protocol = from name in text
                       from metadata in ArbMap.Default.GeneratorFor<byte[]>().Where(each => each is not null)
                       select new MemberProtocol(name, metadata);
        var classic = from session in timeout
                      from protocols in Gen.ListOf(protocol)
                      select new ClassicMemberMetadata(session, [.. protocols]);
        var member = from instance in optional
                     from rack in optional
                     from client in text
                     from names in Gen.ListOf(text)
                     from regex in optional
                     from rebalance in timeout
                     from assignor in optional
                     from guest in Gen.OneOf(
                         Gen.Constant((ClassicMemberMetadata?)null), classic.Select(each => (ClassicMemberMetadata?)each))
                     select new ConsumerMemberMetadata(instance, rack, client, "/h", [.. names], regex, rebalance, assignor, guest)
                     {
                         Principal = regex is null ? null : new("User", client),
                     };
        var current = from epoch in number
                      from previous in number
                      from state in Gen.Elements(Enum.GetValues<ConsumerMemberState>())
                      from assigned in topicsWithEpochs
                      from revoking in topicsWithEpochs
                      select new CurrentAssignment(epoch, previous, state, [.. assigned], [.. revoking]);
        return from id in text
               from memberId in text
               from epoch in number
               from metadata in member
               from target in topics
               from assignment in current
               from record in Gen.Elements<OffsetsRecord>(
                   new OffsetsRecord.ConsumerGroupStored(id, epoch),
                   new OffsetsRecord.ConsumerMemberStored(id, memberId, metadata),
                   new OffsetsRecord.TargetEpochStored(id, epoch),
                   new OffsetsRecord.TargetStored(id, memberId, [.. target]),
                   new OffsetsRecord.CurrentAssignmentStored(id, memberId, assignment))
               select record;
    }
}
