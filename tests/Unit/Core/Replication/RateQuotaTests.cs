using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Replication;

public sealed class RateQuotaTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    [Trait("Category", "Property")]
    public void In_any_time_no_more_bytes_pass_than_the_rate_allows() =>
        Prop.ForAll(
            (from rate in Gen.Choose(1, 10_000)
             from steps in Gen.ListOf(from bytes in Gen.Choose(0, 20_000) from pause in Gen.Choose(0, 3_000) select (bytes, pause))
             select (rate, steps)).ToArbitrary(),
            c =>
            {
                var quota = new RateQuota { PerSecond = c.rate };
                var now = TimeSpan.FromHours(5);
                var sent = 0L;
                var largest = 0;
                var start = now;
                foreach (var (bytes, pause) in c.steps)
                {
                    now += TimeSpan.FromMilliseconds(pause);
                    if (quota.WaitAt(now) > TimeSpan.Zero) continue;
                    quota.Count(bytes, now);
                    sent = sent + bytes;
                    largest = Math.Max(largest, bytes);
                    Assert.True(sent <= (c.rate * ((now - start) + Second).TotalSeconds) + largest + 1);
                }
            }).Check(Runs.Of(100));

    [Fact]
    public void After_too_many_bytes_the_quota_requires_a_wait_until_the_rate_changes()
    {
        var quota = new RateQuota { PerSecond = 1000 };
        quota.Count(5000, Second);
        Assert.Equal(4 * Second, quota.WaitAt(Second)); // One second of the burst was free.
        Assert.Equal(TimeSpan.Zero, quota.WaitAt(5 * Second));
        quota.PerSecond = 10;
        Assert.Equal(TimeSpan.Zero, quota.WaitAt(Second));
        quota.PerSecond = 0;
        Assert.True(quota.WaitAt(Second) > TimeSpan.FromDays(1));
        quota.PerSecond = RateQuota.Unlimited;
        quota.Count(long.MaxValue, Second);
        Assert.Equal(TimeSpan.Zero, quota.WaitAt(Second));
    }

    [Fact]
    public void Only_throttled_partitions_wait()
    {
        var partitions = new FollowedPartitions(Second);
        FollowedPartition Of(int index) => new(new TopicId(1), index, Epoch.Zero, Offset.Zero, Epoch.None);
        var free = Of(0);
        var throttled = Of(1);
        throttled.IsThrottled = true;
        partitions.Add(free);
        partitions.Add(throttled);
        var requested = partitions.Session.Changed;
        partitions.StartRequest(Second, throttle: TimeSpan.FromMilliseconds(100));
        Assert.Equal(free.Index, Assert.Single(requested).Key.Index);
        Assert.Equal(Second + TimeSpan.FromMilliseconds(100), partitions.NextRetry);
        partitions.Session.Responded(id: 1);
        partitions.StartRequest(partitions.NextRetry);
        Assert.Equal(throttled.Index, Assert.Single(requested).Key.Index);
        partitions.Session.Responded(id: 1);
        partitions.StartRequest(2 * Second, throttle: Second); // The partition leaves the session, although it has not changed.
        Assert.Equal([(throttled.Topic, 1)], partitions.Session.Forgotten);
    }
}
