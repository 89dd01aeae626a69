using System.Text;
using ActorBroker.Core.DeadLetters;
using ActorBroker.Protocol.Records;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.DeadLetters;

public sealed class DeadLetterFormatProperties
{
    private static readonly string[] Names =
    [
        "own", "other", DeadLetterNames.Topic, DeadLetterNames.Offset, DeadLetterNames.Partition, DeadLetterNames.Reason,
        DeadLetterNames.History, DeadLetterNames.Path, DeliveryHeaders.ExpiresAfter, DeliveryHeaders.After,
    ];

    [Fact]
    [Trait("Category", "Property")]
    public void A_dead_letter_says_only_what_its_writer_said_whatever_headers_the_original_had() => Prop.ForAll<int>(seed =>
    {
        var random = new Random(seed);
        var original = AnyHeaders(random);
        var info = new DeadLetterInfo(random.GetItems(Enum.GetValues<DeadLetterReason>(), 1)[0], Text())
        {
            Topic = Text(),
            Partition = (int?)Number(),
            Offset = Number(),
            Group = Text(),
            DeliveryCount = (int?)Number(),
            ExceptionType = Text(),
            TimestampMs = Number(),
            History = Text(),
        };
        var deadLetter = info.ToHeaders(original, "dead");
        Assert.Equal(info, DeadLetterInfo.Read(deadLetter));
        Assert.Equal(original.Where(header => header.Key is "own" or "other"), deadLetter.Where(DeadLetterInfo.IsCopied));
        Assert.Equal(DeadLetterInfo.PathOf(original).Append("dead"), DeadLetterInfo.PathOf(deadLetter));

        string? Text() => random.Next(3) == 0 ? null : $"ü{random.Next()}";

        long? Number() => random.Next(3) == 0 ? null : random.Next(-1, int.MaxValue);
    }).Check(Runs.Of(300));

    [Fact]
    [Trait("Category", "Property")]
    public void Any_headers_can_be_read() => Prop.ForAll<int>(seed =>
    {
        var headers = AnyHeaders(new(seed));
        if (DeadLetterInfo.Read(headers) is { } info) Assert.True(Enum.IsDefined(info.Reason));
    }).Check(Runs.Of(300));

    [Theory]
    [InlineData(1, DeadLetter.MaxPasses)]
    [InlineData(2, 2 * DeadLetter.MaxPasses)]
    [InlineData(5, DeadLetterInfo.MaxPathLength)]
    [InlineData(DeadLetterInfo.MaxPathLength, DeadLetterInfo.MaxPathLength)]
    public void A_loop_of_dead_letter_topics_ends(int topics, int deadLetters)
    {
        var record = RecordCopy.Of(default, 0, OptionalBytes.Null, "job"u8.ToArray(), []);
        var source = "jobs";
        for (var hop = 0; hop < deadLetters; hop++)
        {
            var deadLetter = DeadLetterOf(record, source);
            source = $"dead-{hop % topics}";
            Assert.False(deadLetter.ClosesLoop(source));
            record = deadLetter.ToRecord(source, copies: hop % 2 == 0, needsKey: false, nowMs: 0);
        }

        Assert.True(DeadLetterOf(record, source).ClosesLoop($"dead-{deadLetters % topics}"));
        Assert.False(DeadLetterOf(record, source).ClosesLoop("another"));
    }

    [Fact]
    public void Dead_letters_that_are_copied_back_to_their_origin_are_no_loop_and_their_path_is_bounded()
    {
        RecordHeader[] forged = [new(DeadLetterNames.Path, Encoding.UTF8.GetBytes(new string('x', 1 << 16)))];
        var record = RecordCopy.Of(default, 0, OptionalBytes.Null, "job"u8.ToArray(), forged);
        for (var pass = 1; pass <= 100; pass++)
        {
            var deadLetter = DeadLetterOf(record, "jobs");
            Assert.False(deadLetter.ClosesLoop("dead"));
            record = deadLetter.ToRecord("dead", copies: true, needsKey: false, nowMs: 0);
            Assert.InRange(record.MaxBytes, 1, 1000);
        }
    }

    [Fact]
    public void A_long_message_is_truncated() => Assert.Equal(
        DeadLetterInfo.MaxMessageLength,
        DeadLetterInfo.Read(DeadLetterInfo.Of(new IOException(new string('x', 1 << 20))).ToHeaders([], null))?.Message?.Length);

    private static DeadLetter DeadLetterOf(RecordCopy record, string source) =>
        DeadLetter.Of(record, new(source, 0), "g", 1, DeadLetterReason.Rejected);

    private static RecordHeader[] AnyHeaders(Random random) =>
    [
        .. random.GetItems(Names, random.Next(12)).Select(name => new RecordHeader(
            name, random.GetItems<byte[]?>([null, [], [0xFF], Encoding.UTF8.GetBytes("7"), Encoding.UTF8.GetBytes("a,,dead")], 1)[0])),
    ];
}
