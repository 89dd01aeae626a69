using ActorBroker.Journal;
using ActorBroker.Journal.Integrity;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

public sealed class ScrubScheduleTests : IDisposable
{
    private const long IntervalMs = 1000;
    private const long Now = TestBatch.Time;

    private readonly TestDisk _disk = new();
    private readonly PartitionLog _log;

    public ScrubScheduleTests() => _log = _disk.Open();

    public void Dispose() => _log.Dispose();

    [Fact]
    public void An_existing_log_that_was_never_verified_is_due_at_once() => Assert.True(IsDue(Start(), Now));

    [Fact]
    public void A_new_log_is_due_after_one_interval()
    {
        var schedule = new ScrubSchedule(_disk.Files, "/data", found: []);
        Assert.False(IsDue(schedule, Now));
        Assert.True(IsDue(schedule, Now + IntervalMs));
    }

    [Fact]
    public void The_interval_continues_across_a_restart()
    {
        var schedule = Start();
        schedule.Verified(_log.Partition, Now);
        schedule.Save();

        var restarted = Start();
        Assert.False(IsDue(restarted, Now + IntervalMs - 1));
        Assert.True(IsDue(restarted, Now + IntervalMs));
    }

    [Fact]
    public void A_time_from_a_clock_that_was_far_ahead_does_not_postpone_the_next_scrub()
    {
        var schedule = Start();
        schedule.Verified(_log.Partition, Now + (100 * IntervalMs));
        Assert.True(IsDue(schedule, Now));
    }

    private ScrubSchedule Start() => new(_disk.Files, "/data", found: [_log.Partition]);

    private bool IsDue(ScrubSchedule schedule, long nowMs) => schedule.Due([_log], _ => true, IntervalMs, nowMs).Contains(_log);
}
