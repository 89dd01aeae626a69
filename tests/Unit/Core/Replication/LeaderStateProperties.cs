using ActorBroker.Core;
using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;
using FsCheck;
using FsCheck.Fluent;
using static ActorBroker.Tests.Unit.Core.Replication.TestPartition;

namespace ActorBroker.Tests.Unit.Core.Replication;

/// <summary>Random events at a leader with two followers.</summary>
[Trait("Category", "Property")]
public sealed class LeaderStateProperties
{
    [Fact]
    public void The_high_watermark_never_passes_a_replica_in_sync_nor_moves_back_and_every_produce_gets_one_answer() =>
        Prop.ForAll<int[]>(steps =>
        {
            var world = new World();
            foreach (var step in steps) world.Step(step);
            world.End();
        }).Check(Runs.Of(100));

    private sealed class World
    {
        private readonly Dictionary<BrokerId, Offset> _ends = new() { [Two] = Offset.None, [Three] = Offset.None };
        private readonly Dictionary<Ticket, (Offset End, TimeSpan Deadline)> _delayed = [];
        private LeaderState _leader = LeaderOf(Two, Three);
        private HashSet<BrokerId> _isr = [One, Two, Three];
        private TimeSpan _now;
        private long _tickets;
        private Offset _committed = Offset.Zero;

        public void Step(int random)
        {
            var argument = Math.Abs(random / 8 % 16);
            switch (Math.Abs(random % 8))
            {
                case 0 or 1:
                    _leader.Appended(_leader.LogEnd + 1 + argument, 10);
                    if (!_leader.IsCommitted(_leader.LogEnd)) DelayProduce(argument);
                    break;
                case 2: Fetch(Two, argument); break;
                case 3: Fetch(Three, argument); break;
                case 4:
                    _isr = [One];
                    if ((argument & 1) != 0) _isr.Add(Two);
                    if ((argument & 2) != 0) _isr.Add(Three);
                    ChangeIsr();
                    break;
                case 5:
                    _now += TimeSpan.FromSeconds(argument);
                    _leader.Expire(_now);
                    break;
                case 6: StartEpoch(); break;
                default: _leader.SetMinInSync(1 + argument % 3); break;
            }
            Check(_leader);
        }

        public void End()
        {
            Check(_leader.GoOffline());
            Assert.Empty(_delayed);
            Assert.Equal(TimeSpan.MaxValue, _leader.NextDeadline);
        }

        private void ChangeIsr() => Assert.True(_leader.Update(
            Image(One, Two, Three) with
            {
                Isr = [.. _isr],
                LeaderEpoch = _leader.LeaderEpoch,
                PartitionEpoch = _leader.PartitionEpoch + 1,
            },
            _now));

        private void StartEpoch()
        {
            _ends[Two] = _ends[Three] = Offset.None;
            var image = Image(One, Two, Three) with { Isr = [.. _isr], LeaderEpoch = _leader.LeaderEpoch.Next() };
            _leader = (LeaderState)_leader.ChangeRole(image, _leader.LogEnd, _leader.MinInSync, _now);
        }

        private void DelayProduce(int seconds)
        {
            var ticket = new Ticket(++_tickets);
            _delayed[ticket] = (_leader.LogEnd, _now + TimeSpan.FromSeconds(seconds));
            _leader.DelayProduce(ticket, _leader.LogEnd, _delayed[ticket].Deadline);
        }

        private void Fetch(BrokerId follower, int forward)
        {
            var end = Offset.Min(Offset.Max(_ends[follower], Offset.Zero) + forward, _leader.LogEnd);
            _ends[follower] = end;
            Assert.Equal(ErrorCode.None, _leader.FollowerFetched(follower, end, Offset.Zero, _now));
        }

        private void Check(ReplicaState state)
        {
            Assert.True(state.HighWatermark >= _committed);
            if (state.HighWatermark > _committed)
                foreach (var (follower, end) in _ends)
                    if (_isr.Contains(follower)) Assert.True(state.HighWatermark <= end);
            _committed = state.HighWatermark;
            foreach (var effect in state.Effects())
            {
                Assert.Equal(ReplicaEffectKind.AnswerProduce, effect.Kind);
                Assert.True(_delayed.Remove(effect.Request, out var produce));
                if (effect.Error is ErrorCode.None) Assert.True(produce.End <= _committed);
                if (effect.Error is ErrorCode.RequestTimedOut) Assert.True(produce.Deadline <= _now);
            }
        }
    }
}
