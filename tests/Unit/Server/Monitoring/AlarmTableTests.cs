using ActorBroker.Server.Monitoring;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Server.Monitoring;

public sealed class AlarmTableTests
{
    private static readonly Problem Lagging = new(ClusterProblems.LagKind, "billing", "behind");

    private AlarmTable _table = new([]);
    private long _nowMs;

    [Fact]
    [Trait("Category", "Property")]
    public void The_receivers_get_starts_in_turn_with_ends_and_finally_know_the_truth() =>
        Prop.ForAll<(bool? Exists, bool IsReachable, bool Restarts)[], bool>((readings, existsAtLast) =>
        {
            _table = new([]);
            List<AlarmState> received = [];
            foreach (var (exists, isReachable, restarts) in readings.Concat(Enumerable.Repeat(((bool?)existsAtLast, true, false), 3)))
            {
                if (restarts) _table = new(_table.Started);
                received.AddRange(Read(exists, isDelivered: isReachable).Where(_ => isReachable));
            }
            var isFiring = received.ConvertAll(state => state != AlarmState.Resolved);
            Assert.DoesNotContain((true, true), isFiring.Zip(isFiring.Skip(1)));
            Assert.Equal(existsAtLast, isFiring.LastOrDefault());
        }).Check(Runs.Of(1000));

    [Fact]
    public void One_reading_neither_starts_nor_ends_an_alarm_and_unknown_figures_end_none()
    {
        bool?[] readings = [true, false, true, true, false, true, null, null, null, false, false, false];
        Assert.Equal(
            ["", "", "", "Firing", "", "", "", "", "", "", "Resolved", ""], readings.Select(exists => string.Concat(Read(exists))));
    }

    [Fact]
    public void A_broker_that_takes_over_sends_the_start_which_may_be_lost_and_the_end()
    {
        Assert.Empty(Read(true, isSender: false).Concat(Read(true, isSender: false)));
        Assert.Equal([AlarmState.Firing], Read(true).Concat(Read(false)));
        Assert.Equal([AlarmState.Resolved], Read(false));
    }

    /// <summary>As for the alarm about the broker with the lowest id, which is the sender again when that alarm ends.</summary>
    [Fact]
    public void A_broker_ends_its_own_alarms_even_if_it_is_no_longer_the_sender()
    {
        Assert.Equal([AlarmState.Firing], Read(true).Concat(Read(true)));
        Assert.Equal([AlarmState.Resolved], Read(false, isSender: false).Concat(Read(false, isSender: false)));
    }

    [Fact]
    public void Many_lagging_groups_do_not_crowd_out_a_problem_of_the_cluster()
    {
        Problem[] groups = [.. Enumerable.Range(0, AlarmTable.MaxAlarms + 5).Select(i => Lagging with { Subject = $"{i}" })];
        _table.Observe(0, groups, _ => false);
        for (var reading = 1; reading <= 2; reading++) _table.Observe(reading, [.. groups, new("no-controller", "", "none")], _ => false);
        var changes = _table.TakeChanges(isSender: true);
        Assert.Equal((AlarmTable.MaxAlarms + 1, "no-controller"), (changes.Count, changes[0].Problem.Id));
    }

    [Fact]
    public void A_name_can_not_add_markup_to_a_chat_message()
    {
        var alarm = new Alarm(Lagging with { Text = "Group '<!channel>'" }, AlarmState.Firing, 0, null, IsAnnounced: false);
        Assert.Equal("[FIRING] Group '&lt;!channel&gt;'", AlarmWebhook.NotificationOf("c", 1, [alarm]).Text);
    }

    /// <param name="exists">Null if the figures are unknown.</param>
    private List<AlarmState> Read(bool? exists, bool isSender = true, bool isDelivered = true)
    {
        _table.Observe(++_nowMs, exists == true ? [Lagging] : [], _ => exists is null);
        var changes = _table.TakeChanges(isSender);
        if (isDelivered) _table.Delivered(changes);
        return changes.ConvertAll(alarm => alarm.State);
    }
}
