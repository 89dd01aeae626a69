using ActorBroker.Core.Scheduling;
using ActorBroker.Protocol;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Scheduling;

public class ScheduleProperties
{
    /// <summary>Random records, rounds, restarts and deletions of the log's start, with a clock that also jumps back.</summary>
    [Fact]
    [Trait("Category", "Property")]
    public void Each_record_leaves_once_in_due_order_and_never_early_although_leaders_change() =>
        Check.One(
            Runs.Of(2000),
            Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), static seed => new Partition(seed).Run()));

    [Fact]
    public void A_record_is_cancelled_by_its_key_only_if_it_is_earlier()
    {
        var schedule = new Schedule(Offset.Zero);
        schedule.Add(new(1), 10);
        schedule.Cancel("k"u8, new(2));
        schedule.Add(new(3), 10);
        Assert.True(schedule.IsCancelled("k"u8, new(1)));
        Assert.False(schedule.IsCancelled("k"u8, new(3)));
        Assert.False(schedule.IsCancelled("other"u8, new(1)));
        Assert.Equal(3, schedule.Count);

        Assert.Equal(2, schedule.Take(nowMs: 10, max: 5).Count);
        Assert.Equal(new Offset(4), schedule.ForgetBefore(new(4)));
        Assert.Equal(0, schedule.Count);
    }

    [Fact]
    public void An_attempt_can_be_read_again()
    {
        var attempt = new DeliveryAttempt(7, 3, int.MaxValue, 1234, [new(5), new(2)], [new(9)]);
        var read = DeliveryAttempt.Read(attempt.ToBytes());
        Assert.Equal<Offset>([.. attempt.Sent], [.. read.Sent]);
        Assert.Equal<Offset>([.. attempt.Dropped], [.. read.Dropped]);
        Assert.Equal(attempt with { Sent = [], Dropped = [] }, read with { Sent = [], Dropped = [] });
        Assert.Equal(1, attempt.Next(0, [], []).Sequence); // The sequence after 2147483647 is 0.
    }

    private sealed class Partition(int seed)
    {
        private readonly Random _random = new(seed);

        /// <summary>The due times of records, and attempts. The index is the offset.</summary>
        private readonly List<object> _log = [];
        private readonly List<Offset> _delivered = [];
        private Schedule _schedule = new(Offset.Zero);
        private DeliveryAttempt _last = DeliveryAttempt.None;
        private Offset _start = Offset.Zero;
        private Offset _needed = new(long.MaxValue);
        private long _now = 1000;
        private int _records;

        public void Run()
        {
            for (var i = 0; i < 150; i++)
            {
                switch (_random.Next(12))
                {
                    case < 5: Add(); break;
                    case < 7: _now += _random.Next(-5, 20); break;
                    case < 10: Deliver(max: _random.Next(1, 6)); break;
                    case 10: Restart(); break;
                    default: Trim(); break;
                }
            }
            _now = long.MaxValue;
            while (_schedule.NextDueMs is not null) Deliver(max: 10);
            Assert.Equal(_records, _delivered.Count);
            Assert.Equal(_records, _delivered.Distinct().Count());
            Assert.Equal(0, _schedule.Count);
        }

        private void Add()
        {
            var due = _now + _random.Next(-5, 50);
            _schedule.Add(new(_log.Count), due);
            _log.Add(due);
            _records++;
        }

        private void Deliver(int max)
        {
            var taken = _schedule.Take(_now, max);
            if (taken.Count == 0) return;
            Assert.All(taken, record => Assert.True(record.DueMs <= _now && record.DueMs == (long)_log[(int)record.Offset.Value]));
            Assert.Equal(taken.OrderBy(record => (record.DueMs, record.Offset.Value)), taken);
            Assert.True(_schedule.NextDueMs is not { } next || next >= taken[^1].DueMs);

            // Some don't fit into the batch, some are cancelled.
            var fit = _random.Next(1, taken.Count + 1);
            foreach (var (offset, dueMs) in taken[fit..]) _schedule.Add(offset, dueMs);
            var sent = taken[..fit].Select(record => record.Offset).ToList();
            _delivered.AddRange(sent);
            var dropped = _random.Next(5) == 0 ? 1 : 0;
            Append(_last.Next(_now, [.. sent[dropped..]], [.. sent[..dropped]]));
            if (_random.Next(10) == 0) Append(_last); // A repeated append.
            if (_random.Next(10) == 0 && !_last.Sent.IsEmpty) Append(_last.InNewEpoch(atLeast: 0));
        }

        private void Append(DeliveryAttempt attempt)
        {
            _last = attempt;
            _needed = attempt.Sent.Append(new Offset(_log.Count)).Min();
            _log.Add(attempt);
        }

        private void Restart()
        {
            var before = _schedule;
            _schedule = new Schedule(_start);
            for (var offset = 0; offset < _log.Count; offset++)
            {
                // Batches may begin before the start of the log.
                if (offset < _start.Value - 3) continue;
                if (_log[offset] is long due) _schedule.Add(new(offset), due);
                else _schedule.Apply((DeliveryAttempt)_log[offset]);
            }
            Assert.Equal(before.Count, _schedule.Count);
            Assert.Equal(before.NextDueMs, _schedule.NextDueMs);
            Assert.Equal(_last.Number, _schedule.Last.Number);
        }

        private void Trim() => _start = Offset.Max(_start, Offset.Min(_schedule.ForgetBefore(new(_log.Count)), _needed));
    }
}
