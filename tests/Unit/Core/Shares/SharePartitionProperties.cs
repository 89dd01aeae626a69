using ActorBroker.Core.Configs;
using ActorBroker.Core.DeadLetters;
using ActorBroker.Core.Positions;
using ActorBroker.Core.Shares;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Unit.Core.Positions;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Shares;

/// <summary>Random members acquire, acknowledge, lose and forget records. A model has the state of each single record.</summary>
[Trait("Category", "Property")]
public sealed class SharePartitionProperties
{
    [Fact]
    public void Each_record_has_one_holder_at_most_and_ends_accepted_rejected_or_archived() =>
        Prop.ForAll<int[]>(steps =>
        {
            var world = new World(steps.Length % 2 == 0);
            foreach (var step in steps) world.Step(step);
            world.End();
        }).Check(Runs.Of(100));

    private sealed class World
    {
        private const int Records = 60;
        private static readonly string[] Members = ["a", "b", "c"];
        private readonly ShareSettings _settings;
        private readonly List<(long Offset, string Member, TimeSpan Until)> _held = [];
        private readonly int[] _deliveries = new int[Records];
        private readonly TimeSpan[] _notBefore = new TimeSpan[Records];
        private readonly bool[] _done = new bool[Records];
        private readonly TestStore _store = new();
        private SharePartition _partition;
        private long _sequence;
        private TimeSpan _now = TimeSpan.FromHours(1);

        public World(bool hasDeadLetterTopic)
        {
            _settings = new(
                LockDuration: TimeSpan.FromSeconds(30), MaxDeliveries: 3, MaxLocks: 20, Backoff: TimeSpan.FromSeconds(5),
                BackoffMultiplier: 2, MaxBackoff: TimeSpan.FromSeconds(60), hasDeadLetterTopic);
            _partition = SharePartition.Restore(_store.Read().Stored.State, _settings, _now);
        }

        public void Step(int random)
        {
            var argument = Math.Abs(random / 10 % 997);
            var member = Members[argument % Members.Length];
            if (argument % 5 == 0) TryDeadLetters(argument);
            switch (Math.Abs(random % 10))
            {
                case 0 or 1 or 2: Acquire(member, 1 + argument % 7); break;
                case 3 or 4: Acknowledge(AcknowledgeType.Accept, argument); break;
                case 5: Acknowledge(AcknowledgeType.Release, argument); break;
                case 6: Acknowledge(argument % 2 == 0 ? AcknowledgeType.Reject : AcknowledgeType.Renew, argument); break;
                case 7: Pass(TimeSpan.FromSeconds(argument % 40)); break;
                case 8: Restart(); break;
                default: Leave(member); break;
            }
            if (argument % 3 == 0) Store(isConfirmed: argument % 2 == 0);
            Check();
        }

        /// <summary>One member accepts all that is left.</summary>
        public void End()
        {
            for (var i = 0; i < 10 * Records && _partition.Start.Value < Records; i++)
            {
                Pass(TimeSpan.FromSeconds(60));
                Acquire("a", Records);
                while (_held.Count > 0) Acknowledge(AcknowledgeType.Accept, 0);
                _partition.RetryDeadLetters();
                while (_partition.NextDeadLetters() is { } dead) DeadLetter(dead);
                Check();
            }
            Assert.Equal(Records, _partition.Start.Value);
            Assert.Equal((0, 0), (_partition.InFlight, _partition.RangeCount));
            Assert.All(_done, Assert.True);
            Assert.Equal(0, _partition.WaitingDeadLetters);
        }

        private void Acquire(string member, int batch)
        {
            var first = _partition.NextAvailable(_now);
            if (first.IsNone || first.Value >= Records) return;
            List<AcquiredRecords> acquired = [];
            var end = new Offset(Math.Min(first.Value + batch, Records));
            Expire(first.Value, end.Value);
            var count = _partition.Acquire(member, first, end, _now, acquired);
            Assert.Equal(count, acquired.Sum(range => range.LastOffset - range.FirstOffset + 1));
            Assert.InRange(_partition.InFlight, 0, _settings.MaxLocks);
            if (acquired.Any(range => range.DeliveryCount > 1 && range.DeliveryCount == _settings.MaxDeliveries)) Assert.Equal(1, count);
            foreach (var range in acquired)
            {
                for (var offset = range.FirstOffset.Value; offset <= range.LastOffset.Value; offset++)
                {
                    Assert.False(_done[offset]);
                    Assert.DoesNotContain(_held, each => each.Offset == offset);
                    Assert.True(_notBefore[offset] <= _now, "delivered before its back-off has ended");
                    Assert.Equal(++_deliveries[offset], range.DeliveryCount);
                    _held.Add((offset, member, _now + _settings.LockDuration));
                }
            }
        }

        /// <summary>Every tenth record expires after two minutes.</summary>
        private void Expire(long first, long end)
        {
            if (_now < TimeSpan.FromMinutes(62)) return;
            for (var offset = first; offset < end; offset++)
            {
                if (offset % 10 != 0) continue;
                _partition.DiscardExpired(new(offset), new(offset + 1));
                // Without room for another record in flight it waits.
                _done[offset] |= offset < _partition.End.Value && !_held.Exists(each => each.Offset == offset);
            }
        }

        private void Acknowledge(AcknowledgeType type, int which)
        {
            if (_held.Count == 0) return;
            var (offset, member, _) = _held[which % _held.Count];
            var other = Members[(Array.IndexOf(Members, member) + 1) % Members.Length];
            var acknowledgement = new AcknowledgementBatch(new(offset), new(offset), [type]);
            Assert.Equal(ErrorCode.InvalidRecordState, _partition.Acknowledge(other, [acknowledgement], _now));
            Assert.Equal(ErrorCode.None, _partition.Acknowledge(member, [acknowledgement], _now));
            _held.RemoveAt(which % _held.Count);
            switch (type)
            {
                case AcknowledgeType.Accept: _done[offset] = true; break;
                case AcknowledgeType.Release: Failed(offset); break;
                case AcknowledgeType.Reject: _done[offset] = true; break;
                case AcknowledgeType.Renew: _held.Add((offset, member, _now + _settings.LockDuration)); break;
            }
        }

        private void Failed(long offset)
        {
            _done[offset] = _deliveries[offset] == _settings.MaxDeliveries;
            _notBefore[offset] = _now + _settings.BackoffAfter(_deliveries[offset]);
        }

        private void Pass(TimeSpan time)
        {
            _now += time;
            _partition.Expire(_now);
            foreach (var (offset, _, _) in _held.Where(each => each.Until <= _now)) Failed(offset);
            _held.RemoveAll(each => each.Until <= _now);
        }

        private void Leave(string member)
        {
            _partition.Release(member, _now);
            foreach (var (offset, _, _) in _held.Where(each => each.Member == member)) Failed(offset);
            _held.RemoveAll(each => each.Member == member);
        }

        /// <summary>The dead-letter topic stores or rejects one letter, or a retry is due.</summary>
        private void TryDeadLetters(int random)
        {
            if (random % 3 == 0) _partition.RetryDeadLetters();
            else if (_partition.NextDeadLetters() is not { } dead) return;
            else if (random % 3 == 1) DeadLetter(dead with { Last = dead.First });
            else _partition.DeferDeadLetter(dead.First);
        }

        private void DeadLetter(DeadLetterRange dead)
        {
            Assert.True(_settings.HasDeadLetterTopic);
            Assert.NotEqual(DeadLetterCause.None, dead.Cause);
            for (var offset = dead.First.Value; offset <= dead.Last.Value; offset++) Assert.Equal(_deliveries[offset], dead.Deliveries);
            Assert.Equal(dead.Last - dead.First + 1, _partition.DeadLettered(dead.First, dead.Last));
        }

        /// <param name="isConfirmed">False if the write is lost.</param>
        private void Store(bool isConfirmed)
        {
            var delta = _partition.BeginWrite(_now);
            if (!isConfirmed) return;
            _store.NowMs = (long)_now.TotalMilliseconds;
            Assert.Equal(ErrorCode.None, _store.Update(new(0, Epoch.Zero, ++_sequence, delta)));
            _partition.ConfirmWrite();
        }

        /// <summary>Another leader continues from the stored deltas, which must add up to the whole state.</summary>
        private void Restart()
        {
            var stored = _partition.Snapshot(_now);
            Store(isConfirmed: true);
            _store.Recover();
            _partition = SharePartition.Restore(_store.Read().Stored.State, _settings, _now);
            Assert.Equal(stored, _partition.Snapshot(_now));
            foreach (var (offset, _, _) in _held) _deliveries[offset]--;
            _held.Clear();
        }

        private void Check()
        {
            var unfinished = _partition.InFlight + _partition.WaitingDeadLetters;
            var finished = _partition.Snapshot(_now).Ranges.Where(range => range.State is DeliveryState.Acknowledged);
            Assert.Equal(_partition.End - _partition.Start - finished.Sum(range => range.Last - range.First + 1), unfinished);
            Assert.True(_partition.RangeCount <= 2 * unfinished + 1);
            Assert.True(_partition.InFlight <= _settings.MaxLocks + 7);
            Assert.All(_done.Take((int)_partition.Start.Value), Assert.True);
            if (_held.Count > 0) Assert.True(_partition.WakeAt <= _held.Min(each => each.Until));
        }
    }
}
