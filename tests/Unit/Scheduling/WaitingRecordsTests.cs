using ActorBroker.Protocol;
using ActorBroker.Scheduling;

namespace ActorBroker.Tests.Unit.Scheduling;

public sealed class WaitingRecordsTests
{
    [Fact]
    public void A_topic_that_has_used_up_the_limit_leaves_other_topics_their_share()
    {
        TopicId greedy = new(7), modest = new(8);
        var waiting = new WaitingRecords(max: 100);
        waiting.Add(greedy, schedulers: 1, records: 99);
        waiting.Add(modest, schedulers: 1, records: 0);
        Assert.True(waiting.Admit(greedy).IsNone);
        waiting.Add(greedy, schedulers: 0, records: 1);
        Assert.Equal((ErrorCode.PolicyViolation, ErrorCode.None), (waiting.Admit(greedy).Code, waiting.Admit(modest).Code));
        waiting.Add(modest, schedulers: 0, records: 50);
        Assert.Equal(ErrorCode.PolicyViolation, waiting.Admit(modest).Code);
        waiting.Add(greedy, schedulers: -1, records: -100);
        Assert.Equal((50, ErrorCode.None), (waiting.Count, waiting.Admit(modest).Code));
    }
}
