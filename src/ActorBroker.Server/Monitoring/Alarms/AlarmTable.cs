using ActorBroker.Protocol;

namespace ActorBroker.Server.Monitoring;

internal enum AlarmState
{
    /// <summary>One reading has found the problem. It may pass by itself, as after a restart.</summary>
    Pending,
    Firing,

    /// <summary>One reading has not found the problem any more.</summary>
    Clearing,

    /// <summary>The problem has ended, and the receivers have yet to be told.</summary>
    Resolved,
}

/// <param name="StartedMs">The time of the first reading with the problem.</param>
/// <param name="EndedMs">The time of the first reading without it. It is set exactly in the states Clearing and Resolved.</param>
/// <param name="IsAnnounced">True if this broker has announced the start, so that it also announces the end.</param>
internal sealed record Alarm(Problem Problem, AlarmState State, long StartedMs, long? EndedMs, bool IsAnnounced);

/// <summary>Decides when a problem becomes an alarm, when the alarm ends, and what the receivers have yet to be told. This class has no
/// clock, sends nothing, and is not thread-safe.</summary>
/// <remarks>Every broker keeps a table, and one of them is the sender. A broker that takes over repeats the active alarms, because it
/// can't know which of them its predecessor has delivered.</remarks>
internal sealed class AlarmTable(IEnumerable<Alarm> stored)
{
    /// <summary>Further problems get no alarm until some have ended. Those of brokers and partitions are never left out.</summary>
    public const int MaxAlarms = 10_000;

    private readonly Dictionary<string, Alarm> _alarms = stored.DistinctBy(each => each.Problem.Id).ToDictionary(each => each.Problem.Id);

    /// <summary>The alarms that must survive a restart, so that their end is still announced.</summary>
    public List<Alarm> Started => [.. _alarms.Values.Where(alarm => alarm.State != AlarmState.Pending).OrderBy(alarm => alarm.StartedMs)];

    /// <param name="problems">The problems of a reading. Several with the same id become one alarm.</param>
    /// <param name="isUndecided">True for a missing problem whose figures are unknown. Unknown never ends an alarm.</param>
    public void Observe(long nowMs, IEnumerable<Problem> problems, Func<Problem, bool> isUndecided)
    {
        var found = problems.GroupBy(problem => problem.Id)
            .ToDictionary(same => same.Key, same => same.First() with { Text = string.Join('\n', same.Select(problem => problem.Text)) });
        foreach (var (id, alarm) in _alarms.Where(each => !found.ContainsKey(each.Key) && !isUndecided(each.Value.Problem)).ToList())
        {
            if (alarm.State is AlarmState.Pending) _alarms.Remove(id);
            else if (alarm.State is AlarmState.Firing) Set(alarm with { State = AlarmState.Clearing, EndedMs = nowMs });
            else Set(alarm with { State = AlarmState.Resolved });
        }
        foreach (var (id, problem) in found)
        {
            if (_alarms.TryGetValue(id, out var alarm)) Set(alarm with { Problem = problem, State = AlarmState.Firing, EndedMs = null });
            else if (_alarms.Count < MaxAlarms || problem.IsOfCluster)
                Set(new(problem, AlarmState.Pending, nowMs, EndedMs: null, IsAnnounced: false));
        }
    }

    /// <summary>Returns the changes that this broker must deliver, those of the cluster first, and drops the resolved alarms left to the
    /// sender.</summary>
    public List<Alarm> TakeChanges(bool isSender)
    {
        var changes = Started.Where(alarm => alarm.State is AlarmState.Resolved || !alarm.IsAnnounced)
            .ToLookup(alarm => isSender || alarm.IsAnnounced);
        foreach (var alarm in changes[false].Where(alarm => alarm.State is AlarmState.Resolved)) _alarms.Remove(alarm.Problem.Id);
        return [.. changes[true].OrderByDescending(alarm => alarm.Problem.IsOfCluster)];
    }

    /// <summary>Records that the receivers have accepted these changes. Until then, <see cref="TakeChanges"/> returns them again.</summary>
    public void Delivered(IEnumerable<Alarm> changes)
    {
        foreach (var alarm in changes)
            if (alarm.State is AlarmState.Resolved) _alarms.Remove(alarm.Problem.Id);
            else Set(alarm with { IsAnnounced = true });
    }

    private void Set(Alarm alarm)
    {
        Invariant.Holds((alarm.EndedMs is not null) == (alarm.State is AlarmState.Clearing or AlarmState.Resolved));
        _alarms[alarm.Problem.Id] = alarm;
    }
}
