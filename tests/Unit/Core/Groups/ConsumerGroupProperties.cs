using System.Collections.Immutable;
using ActorBroker.Core.Groups;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Groups;

/// <summary>Runs clients of both protocols in one group, which come, go, lose responses and are slow, while topics change, appends fail and
/// the coordinator restarts.</summary>
[Trait("Category", "Property")]
public class ConsumerGroupProperties
{
    [Fact]
    [Trait("Category", "Slow")]
    public void No_partition_has_two_consumers_and_all_have_one_in_the_end() =>
        RandomActs.Check(Chaos.Clients, assignments: 5000, commits: 100, acts =>
        {
            var chaos = new Chaos();
            foreach (var act in acts) chaos.Do(act);
            chaos.Settle(withConsumers: acts.Sum(act => act.Arg) % 2 == 0);
            return (chaos.Assignments, chaos.Commits);
        });

    private sealed class Chaos
    {
        public const int Clients = 6;

        private readonly GroupBench _bench = new() { AckAtOnce = false };
        private readonly GroupClient[] _clients;
        private int _partitions = 6;

        public Chaos()
        {
            _bench.SetTopic("t", _partitions);
            _clients =
            [
                new ConsumerClient(_bench, null), new ConsumerClient(_bench, null), new ConsumerClient(_bench, "static"),
                new ClassicClient(_bench, isCooperative: true), new ClassicClient(_bench, isCooperative: false),
                new ClassicClient(_bench, isCooperative: false),
            ];
        }

        public int Assignments => _clients.Sum(client => client.Assignments);

        public int Commits => _clients.Sum(client => client.Commits);

        public void Do(Act act)
        {
            var client = _clients[act.Client];
            var arg = act.Arg;
            switch (act.Kind)
            {
                case < 10: Beat(); break;
                case < 55: client.Act(); break;
                case < 58: client.Stop(); break;
                case < 60: client.Crash(); break;
                case < 64: client.LosesResponse = true; break;
                case < 70: client.Commit(); break;
                case < 80: Pass(TimeSpan.FromSeconds(arg switch { < 60 => 1, < 90 => 5, < 96 => 20, _ => 50 })); break;
                case < 94: Ack(ErrorCode.None); break;
                case < 95: Ack(ErrorCode.NotEnoughReplicas); break;
                case < 97: ChangeTopic(); break;
                default: Restart(arg); break;
            }
            CheckOwners();
        }

        /// <summary>Nothing fails any more. The group must become stable soon, with each partition at one member.</summary>
        public void Settle(bool withConsumers)
        {
            foreach (var client in withConsumers ? [] : _clients.OfType<ConsumerClient>()) client.Crash();
            _clients[withConsumers ? 0 : ^1].Act();
            for (var round = 0; round < 60; round++) Beat();
            Assert.Equal(GroupState.Stable, _bench.Group.State);
            Assert.Equal(_partitions, _clients.Sum(client => client.Owned.Count));
        }

        /// <summary>A second in which all goes well.</summary>
        private void Beat()
        {
            while (_bench.Unacknowledged.Count > 0) Ack(ErrorCode.None);
            foreach (var client in _clients.Where(client => client.IsRunning)) client.Act();
            while (_bench.Unacknowledged.Count > 0) Ack(ErrorCode.None);
            CheckOwners();
            Pass(TimeSpan.FromSeconds(1));
        }

        private void Ack(ErrorCode error)
        {
            if (_bench.Unacknowledged.Count > 0) _bench.Ack(error);
        }

        private void Pass(TimeSpan time)
        {
            // offsets.commit.timeout.ms is 5 s.
            while (time.TotalSeconds >= 5 && _bench.Unacknowledged.Count > 0) Ack(ErrorCode.None);
            _bench.Pass(time);
            foreach (var client in _clients) client.ExpireSession();
        }

        private void ChangeTopic()
        {
            _bench.AddPartitions("t", ++_partitions);
            _bench.Send(new GroupInput.TopicsChanged(["t"]));
        }

        /// <summary>Another coordinator loads the group. Its log may have what was not acknowledged.</summary>
        private void Restart(int arg)
        {
            if (arg % 2 == 0) _bench.Log.RemoveAll(_bench.Unacknowledged.SelectMany(append => append.Records).Contains);
            foreach (var client in _clients) client.Disconnect();
            _bench.Reload();
            if (!_bench.Group.IsUnknown) _bench.Send(new GroupInput.CheckAssignment());
        }

        private void CheckOwners()
        {
            if (_bench.Removed) _bench.Reload(); // The next request starts a new group.
            var owned = _clients.SelectMany(client => client.Owned).ToList();
            if (owned.Count == owned.Distinct().Count()) return;
            Assert.Fail(
                $"Two members have the same partition: {string.Join(" | ", _clients.Select(client => string.Join(",", client.Owned)))}\n"
                + $"{string.Join("\n", _bench.Trace)}");
        }
    }
}
