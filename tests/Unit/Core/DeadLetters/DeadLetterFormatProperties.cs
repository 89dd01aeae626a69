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
    public void A_letter_says_only_what_its_writer_said_whatever_headers_the_original_had() => Prop.ForAll<int>(seed =>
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
        var letter = info.ToHeaders(original, "dead");
        Assert.Equal(info, DeadLetterInfo.Read(letter));
        Assert.Equal(original.Where(header => header.Key is "own" or "other"), letter.Where(DeadLetterInfo.IsCopied));
        Assert.Equal(DeadLetterInfo.PathOf(original).Union(["dead"]), DeadLetterInfo.PathOf(letter).Distinct());

        string? Text() => random.Next(3) == 0 ? null : $"ü{random.Next()}";

        long? Number() => random.Next(3) == 0 ? null : random.Next(-1, int.MaxValue);
    }).Check(Runs.Of(300));

    [Fact]
    public void Any_headers_can_be_read() => Prop.ForAll<int>(seed =>
    {
        var headers = AnyHeaders(new(seed));
        if (DeadLetterInfo.Read(headers) is { } info) Assert.True(Enum.IsDefined(info.Reason));
    }).Check(Runs.Of(300));

    [Fact]
    public void A_record_enters_each_dead_letter_topic_at_most_once() => Prop.ForAll<byte[]>(hops =>
    {
        var record = RecordCopy.Of(default, 0, OptionalBytes.Null, "job"u8.ToArray(), []);
        HashSet<string> entered = [];
        foreach (var topic in hops.Select(hop => $"dead-{hop % 5}"))
        {
            var letter = DeadLetter.Of(record, new("t", 0), "g", 1, DeadLetterReason.Rejected)
                .ToRecord(topic, copies: hops.Length % 2 == 0, needsKey: false, nowMs: 0);
            Assert.Equal(entered.Add(topic), letter is not null);
            record = letter ?? record;
        }
    }).Check(Runs.Of(100));

    [Fact]
    public void A_long_message_is_truncated() => Assert.Equal(
        DeadLetterInfo.MaxMessageLength,
        DeadLetterInfo.Read(DeadLetterInfo.Of(new IOException(new string('x', 1 << 20))).ToHeaders([], null))?.Message?.Length);

    private static RecordHeader[] AnyHeaders(Random random) =>
    [
        .. random.GetItems(Names, random.Next(12)).Select(name => new RecordHeader(
            name, random.GetItems<byte[]?>([null, [], [0xFF], Encoding.UTF8.GetBytes("7"), Encoding.UTF8.GetBytes("a,,dead")], 1)[0])),
    ];
}
