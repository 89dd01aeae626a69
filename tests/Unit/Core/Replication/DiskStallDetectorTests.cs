using ActorBroker.Core.Metadata;
using ActorBroker.Core.Replicas;

namespace ActorBroker.Tests.Unit.Core.Replication;

public sealed class DiskStallDetectorTests
{
    private static readonly DiskSample FastProbe = new() { LongestProbe = TimeSpan.FromMilliseconds(5), HasProbed = true };

    private readonly DiskStallDetector _disk = new(TimeSpan.FromSeconds(1.5));

    [Fact]
    public void An_idle_disk_is_never_probed()
    {
        Check(100, default);
        Assert.Equal(DiskState.Responsive, _disk.State);
        Assert.False(_disk.NeedsProbe);
    }

    [Fact]
    public void A_hanging_flush_is_reported_as_slow_and_then_as_stalled()
    {
        Assert.Equal(TimeSpan.FromSeconds(2.5), TimeUntil(ReplicaFaultKind.Slow, static elapsed => new() { LongestCall = elapsed }));
        Assert.Equal(TimeSpan.FromSeconds(3), TimeUntil(ReplicaFaultKind.Stalled, static _ => Call(10)));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    public void Flushes_that_each_take_seconds_are_a_stall(int seconds)
    {
        var time = TimeUntil(ReplicaFaultKind.Stalled, elapsed => Call(((elapsed.TotalSeconds - 0.5) % seconds) + 0.5));
        Assert.InRange(time.TotalSeconds, 5, 8);
    }

    [Fact]
    public void Flushes_below_the_threshold_are_never_reported()
    {
        Check(100, Call(1.4));
        Assert.Equal(DiskState.Responsive, _disk.State);
    }

    [Fact]
    public void A_pause_of_the_process_is_not_reported()
    {
        Check(1, Call(600));
        Assert.Equal(ReplicaFaultKind.None, _disk.Fault);
        Assert.True(_disk.NeedsProbe);
        Check(6, FastProbe);
        Assert.False(_disk.NeedsProbe);
    }

    [Fact]
    public void A_probe_that_queues_behind_progressing_write_back_is_not_a_stall()
    {
        Check(1, Call(2));
        Check(100, new() { LongestProbe = TimeSpan.FromSeconds(20), HasWrittenBack = true });
        Assert.Equal(DiskState.Responsive, _disk.State);
    }

    [Fact]
    public void A_very_long_bulk_flush_is_a_stall_only_if_the_probe_hangs_too()
    {
        var bulk = TimeSpan.FromSeconds(15);
        Check(100, FastProbe with { LongestBulkFlush = bulk });
        Assert.Equal(DiskState.Responsive, _disk.State);
        Assert.True(_disk.NeedsProbe);
        TimeUntil(ReplicaFaultKind.Stalled, elapsed => new() { LongestBulkFlush = bulk, LongestProbe = elapsed });
    }

    [Fact]
    public void Long_work_such_as_opening_a_log_is_a_stall_only_if_the_probe_hangs_too()
    {
        var work = TimeSpan.FromSeconds(2);
        Check(100, FastProbe with { LongestMaintenance = work });
        Assert.Equal(DiskState.Responsive, _disk.State);
        Assert.True(_disk.NeedsProbe);
        TimeUntil(ReplicaFaultKind.Stalled, elapsed => new() { LongestMaintenance = work, LongestProbe = elapsed });
    }

    [Fact]
    public void A_hanging_read_is_a_stall_although_writes_are_fast_and_a_slow_read_is_not()
    {
        Check(100, FastProbe with { LongestRead = TimeSpan.FromSeconds(10) });
        Assert.Equal(DiskState.Responsive, _disk.State);
        var time = TimeUntil(ReplicaFaultKind.Stalled, elapsed => FastProbe with { LongestRead = elapsed });
        Assert.InRange(time.TotalSeconds, 15, 20);
    }

    [Fact]
    public void A_disk_is_probed_when_a_peer_is_slow_and_reports_before_the_peer_escalates()
    {
        _disk.Check(default, slowPeers: 1, isAnnounced: false);
        Assert.True(_disk.NeedsProbe);
        _disk.Check(FastProbe, slowPeers: 1, isAnnounced: false);
        Assert.Equal(ReplicaFaultKind.None, _disk.Fault);
        _disk.Check(new() { LongestProbe = TimeSpan.FromSeconds(1) }, slowPeers: 1, isAnnounced: false);
        Assert.Equal(ReplicaFaultKind.Slow, _disk.Fault);
    }

    [Fact]
    public void A_stall_is_not_reported_until_the_peers_have_had_time_to_probe()
    {
        for (var i = 0; i < 100; i++) _disk.Check(Call(60), slowPeers: 0, isAnnounced: false);
        Assert.Equal(DiskState.Stalled, _disk.State);
        Assert.Equal(ReplicaFaultKind.Slow, _disk.Fault);
    }

    [Fact]
    public void The_grace_period_grows_with_a_slow_controller_and_restarts_with_each_slow_peer()
    {
        for (var i = 0; i < 10; i++) _disk.Check(Call(60), slowPeers: 0, isAnnounced: false); // The report takes 4 seconds.
        for (var peers = 0; peers < 3; peers++)
            for (var i = 0; i < 23; i++) _disk.Check(Call(60), peers, isAnnounced: true);
        Assert.Equal(ReplicaFaultKind.Slow, _disk.Fault);
        Check(2, Call(60));
        _disk.Check(Call(60), slowPeers: 3, isAnnounced: true);
        Assert.Equal(ReplicaFaultKind.Stalled, _disk.Fault);
    }

    [Fact]
    public void A_stalled_disk_recovers_in_two_steps_and_only_by_fast_probes()
    {
        Check(20, Call(60));
        Check(100, default);
        Check(100, FastProbe with { LongestProbe = TimeSpan.FromSeconds(1.2) });
        Assert.Equal(ReplicaFaultKind.Stalled, _disk.Fault);
        Assert.Equal(TimeSpan.FromSeconds(3), TimeUntil(ReplicaFaultKind.Slow, static _ => FastProbe));
        Assert.Equal(TimeSpan.FromSeconds(10), TimeUntil(ReplicaFaultKind.None, static _ => FastProbe));
    }

    private static DiskSample Call(double seconds) => new() { LongestCall = TimeSpan.FromSeconds(seconds) };

    private void Check(int times, DiskSample sample)
    {
        for (var i = 0; i < times; i++) _disk.Check(sample, slowPeers: 0, isAnnounced: _disk.Fault != ReplicaFaultKind.None);
    }

    private TimeSpan TimeUntil(ReplicaFaultKind fault, Func<TimeSpan, DiskSample> sampleAt)
    {
        var elapsed = TimeSpan.Zero;
        while (_disk.Fault != fault)
        {
            elapsed += DiskStallDetector.CheckInterval;
            Assert.True(elapsed < TimeSpan.FromMinutes(1), $"The disk stays {_disk.State}.");
            Check(1, sampleAt(elapsed));
        }
        return elapsed;
    }
}
