using System.Text;
using ActorBroker.Core.Exchanges;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Unit.Core.Exchanges;

public sealed class DeferralTests
{
    [Fact]
    public void The_delay_doubles_up_to_its_limit_and_the_copy_keeps_the_message()
    {
        Deferral? mark = null;
        foreach (var seconds in (int[])[1, 2, 4, 8, 16, 32, 32])
        {
            var copy = Deferral.Defer(Record(3, new RecordHeader("h", null)), "q", mark, TopicRecordRules.Default)!.View;
            mark = Deferral.Of(copy);
            Assert.Equal(("q", seconds * 1000), (mark!.Queue, mark.DelayMs));
            Assert.Equal((3, 3, false), (copy.Value.Length, copy.HeaderCount, copy.HasKey));
        }
    }

    [Fact]
    public void A_message_that_the_delay_topic_would_reject_is_not_deferred() =>
        Assert.Null(Deferral.Defer(Record(1_048_500), "q", earlier: null, TopicRecordRules.Default));

    [Theory]
    [InlineData("")]
    [InlineData("q")]
    [InlineData("0 q")]
    [InlineData("9 q")]
    public void An_invalid_mark_is_ignored(string value) =>
        Assert.Null(Deferral.Of(Record(1, new RecordHeader(Deferral.Header, Encoding.UTF8.GetBytes(value))).View));

    private static RecordCopy Record(int bytes, params RecordHeader[] headers) =>
        RecordCopy.Of(Offset.Zero, 1, default, new byte[bytes], headers);
}
