using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Client.Consuming;

public sealed class OffsetTrackerTests
{
    [Fact]
    public void A_record_that_is_not_finished_holds_back_the_offset_to_commit()
    {
        var tracker = new OffsetTracker(new(10));
        foreach (var offset in new[] { 10, 12, 13 }) tracker.Receive(new(offset));
        tracker.Finish(new(12));
        Assert.Equal(new Offset(10), tracker.Committable);
        tracker.Finish(new(10));
        Assert.Equal(new Offset(13), tracker.Committable);
        tracker.SkipTo(new(15));
        Assert.Equal((new Offset(13), 1), (tracker.Committable, tracker.Unfinished));
        tracker.Finish(new(13));
        Assert.Equal((new Offset(15), 0), (tracker.Committable, tracker.Unfinished));
    }

    [Fact]
    public void Only_received_records_can_be_finished_and_only_once()
    {
        var tracker = new OffsetTracker(Offset.Zero);
        tracker.Receive(Offset.Zero);
        Assert.False(tracker.Finish(Offset.None));
        Assert.False(tracker.Finish(new(1)));
        Assert.True(tracker.Finish(Offset.Zero));
        Assert.False(tracker.Finish(Offset.Zero));
        Assert.Throws<ArgumentOutOfRangeException>(() => tracker.Receive(Offset.Zero));
    }

    [Fact]
    [Trait("Category", "Property")]
    public void All_records_before_the_offset_to_commit_are_finished_and_the_next_one_is_not()
    {
        // Positive: receive a record after a gap of so many offsets. Negative: finish one of the unfinished records.
        var steps = Arb.From(Gen.ListOf(Gen.Choose(-100, 99), 200).Select(each => each.ToList()));
        Check.One(Runs.Of(500), Prop.ForAll(steps, list =>
        {
            var tracker = new OffsetTracker(new(5));
            var next = 5L;
            var unfinished = new SortedSet<long>();
            foreach (var step in list)
            {
                var before = tracker.Committable;
                if (step >= 0)
                {
                    next += step % 3;
                    tracker.Receive(new(next));
                    unfinished.Add(next++);
                }
                else if (unfinished.Count > 0)
                {
                    var offset = unfinished.ElementAt(-step % unfinished.Count);
                    Assert.True(tracker.Finish(new(offset)));
                    unfinished.Remove(offset);
                }
                Assert.Equal(unfinished.Count, tracker.Unfinished);
                Assert.Equal(unfinished.Count > 0 ? unfinished.Min : next, tracker.Committable.Value);
                Assert.True(tracker.Committable >= before);
            }
        }));
    }
}
