using System.Collections.Immutable;
using ActorBroker.Core;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Assignors;

namespace ActorBroker.Tests.Unit.Core.Groups;

/// <summary>Checks invariants of a group under random requests, slow and failing appends, and restarts.</summary>
[Trait("Category", "Property")]
public class GroupProperties
{
    /// <param name="brokerAssigns">The coordinator assigns the partitions, and topics change.</param>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Slow")]
    public void The_invariants_of_a_group_hold_for_all_requests_failures_and_restarts(bool brokerAssigns) =>
        RandomActs.Check(Chaos.Clients, assignments: 500, commits: 500, acts =>
        {
            var chaos = new Chaos(brokerAssigns);
            foreach (var act in acts) chaos.Do(act);
            chaos.Settle();
            return (chaos.Assignments, chaos.Commits);
        });

    private sealed class Chaos
    {
        public const int Clients = 5;
        private const int Partitions = 6;

        private readonly GroupBench _bench = new(GroupBench.Defaults with { MaxSize = 4 }) { AckAtOnce = false };
        private readonly Client[] _clients;
        private readonly Dictionary<Ticket, Request> _asked = [];
        private readonly Dictionary<(int Generation, int Partition), string> _owners = [];
        private readonly HashSet<OffsetsRecord> _stored = new(ReferenceEqualityComparer.Instance);
        private int _lastGeneration;
        private int _lastAssignedGeneration;
        private long _lastOffset;

        private readonly bool _brokerAssigns;

        public Chaos(bool brokerAssigns)
        {
            _brokerAssigns = brokerAssigns;
            if (brokerAssigns) _bench.SetTopic("t", Partitions);
            _clients = [.. Enumerable.Range(0, Clients).Select(i => new Client(i < 2 ? $"static{i}" : null))];
            _bench.OnReply = CheckReply;
        }

        /// <summary>Successful SyncGroup requests.</summary>
        public int Assignments { get; private set; }

        /// <summary>Successful commits.</summary>
        public int Commits { get; private set; }

        private sealed class Client(string? instance)
        {
            public string? Instance { get; } = instance;
            public string MemberId { get; set; } = "";
            public int Generation { get; set; } = -1;
            public ImmutableArray<GroupReply.JoinedMember> ToAssign { get; set; } = [];
        }

        private sealed record Request(Client By, string MemberId, int Generation, long Offset = -1);

        public void Do(Act act)
        {
            var client = _clients[act.Client];
            var arg = act.Arg;
            switch (act.Kind)
            {
                // A member of the current generation mostly syncs: each further join would start the next rebalance.
                case < 25 when arg % 8 > 0 && client.Generation == _bench.Group.Generation: Sync(client, arg); break;
                case < 25: Join(client, arg); break;
                case < 45: Sync(client, arg); break;
                case < 55: Heartbeat(client); break;
                case < 60: Ask(client, ticket => new GroupInput.Leave(ticket, [new(client.MemberId, client.Instance)])); break;
                case < 70: Commit(client); break;
                case < 78: _bench.Pass(TimeSpan.FromSeconds(arg switch { < 40 => 1, < 80 => 3, < 95 => 11, _ => 61 })); break;
                case < 90: Ack(ErrorCode.None); break;
                case < 91 when _brokerAssigns: ChangeTopic(arg); break;
                case < 93: Ack(arg % 2 == 0 ? ErrorCode.NotEnoughReplicas : ErrorCode.NotLeaderOrFollower); break;
                case < 95: client.Generation += (arg % 3) - 1; break; // A client with a wrong generation.
                case < 98: client.MemberId = ""; break; // A new process.
                default: Restart(arg); break;
            }
            Renew();
            Assert.True(_bench.Group.Generation >= _lastGeneration, "The generation decreased");
            _lastGeneration = _bench.Group.Generation;
        }

        /// <summary>Clients send no more requests, and all appends succeed.</summary>
        public void Settle()
        {
            for (var round = 0; round < 20; round++)
            {
                while (_bench.Unacknowledged.Count > 0) Ack(ErrorCode.None);
                _bench.Pass(TimeSpan.FromMinutes(10));
            }
            Assert.All(_asked.Keys, ticket => Assert.True(_bench.Replies.ContainsKey(ticket), "A request got no answer"));
            Assert.Empty(_bench.Group.Describe().Members);
            Assert.Empty(_bench.Timers);
        }

        private void Ask(Client client, Func<Ticket, GroupInput> input, long offset = -1)
        {
            var ticket = _bench.NextTicket();
            _asked.Add(ticket, new(client, client.MemberId, client.Generation, offset));
            _bench.Send(input(ticket));
        }

        private void Heartbeat(Client client) => Ask(client, ticket =>
            new GroupInput.Heartbeat(ticket, client.MemberId, client.Instance, client.Generation));

        private void Join(Client client, int arg) => Ask(client, ticket => new GroupInput.Join(
            ticket, client.MemberId, client.Instance, "client", "/h",
            TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(arg % 2 == 0 ? 30 : 60), "consumer",
            Protocols(arg % 5 == 0 ? ["range", "sticky"] : arg % 5 == 1 ? ["sticky"] : ["sticky", "range"]),
            _bench.NextMemberId("m"), RequiresKnownMemberId: arg % 3 > 0, SupportsSkippingAssignment: arg % 7 < 4));

        /// <summary>The coordinator can only read valid subscriptions.</summary>
        private ImmutableArray<MemberProtocol> Protocols(string[] names) => !_brokerAssigns ? GroupBench.Protocols(names)
            : [.. names.Select(name => new MemberProtocol(name, ConsumerProtocol.WriteSubscription(["t"], [], -1)))];

        private void ChangeTopic(int arg)
        {
            _bench.SetTopic("t", Partitions + (arg % 3));
            _bench.Send(new GroupInput.TopicsChanged(["t"]));
        }

        /// <summary>A leader assigns each partition to a random member, and to others if it repeats the request.</summary>
        private void Sync(Client client, int arg)
        {
            var random = new Random(arg);
            var given = client.ToAssign.ToDictionary(each => each.MemberId, _ => new List<byte>());
            for (byte partition = 0; given.Count > 0 && partition < Partitions; partition++)
                given.Values.ElementAt(random.Next(given.Count)).Add(partition);
            Ask(client, ticket => new GroupInput.Sync(ticket, client.MemberId, client.Instance, client.Generation, null, null,
                [.. given.Select(each => new MemberAssignment(each.Key, each.Value.ToArray()))]));
        }

        private void Commit(Client client)
        {
            var offset = ++_lastOffset;
            Ask(client, ticket => new GroupInput.CommitOffsets(ticket, client.MemberId, client.Instance, client.Generation, null,
                [new(new("t", 0), new(offset), Epoch.None, null)]), offset);
        }

        private void Ack(ErrorCode error)
        {
            if (_bench.Unacknowledged.Count == 0) return;
            if (error is ErrorCode.None) _stored.UnionWith(_bench.Unacknowledged.Peek().Records);
            _bench.Ack(error);
        }

        /// <summary>Restarts the broker. Unacknowledged records may be lost, and clients lose their connections.</summary>
        private void Restart(int arg)
        {
            if (arg % 2 == 0) _bench.Log.RemoveAll(record => !_stored.Contains(record));
            else _stored.UnionWith(_bench.Log);
            foreach (var unanswered in _asked.Keys.Where(_bench.IsWaiting).ToList()) _asked.Remove(unanswered);
            _bench.Reload();
            if (_brokerAssigns && !_bench.Group.IsUnknown) _bench.Send(new GroupInput.CheckAssignment());
            _lastGeneration = _bench.Group.Generation;
            Assert.True(_lastGeneration >= _lastAssignedGeneration, "The log has lost a generation whose members have their assignments");
        }

        /// <summary>A new group replaces one that was removed.</summary>
        private void Renew()
        {
            if (!_bench.Removed) return;
            _bench.Reload();
            _owners.Clear();
            _lastGeneration = _lastAssignedGeneration = 0;
            foreach (var client in _clients) client.Generation = -1;
        }

        private void CheckReply(Ticket ticket, GroupReply reply)
        {
            if (!_asked.TryGetValue(ticket, out var request)) return;
            switch (reply)
            {
                case GroupReply.Joined { Error: ErrorCode.None or ErrorCode.MemberIdRequired } joined:
                    request.By.MemberId = joined.MemberId;
                    if (joined.Error is not ErrorCode.None) break;
                    request.By.Generation = joined.Generation;
                    request.By.ToAssign = joined.Members; // Also if it should skip the assignment.
                    if (_bench.Group.State is not GroupState.Stable) break;
                    Assert.True(IsStored(joined.MemberId), "A member of a stable generation has an id that is not in the log");
                    break;
                case GroupReply.Synced { Error: ErrorCode.None } synced: Assigned(request, synced); break;
                case GroupReply.Committed { Results: [ErrorCode.None] }:
                    Commits++;
                    var commits = _stored.OfType<OffsetsRecord.OffsetCommitted>();
                    Assert.True(commits.Any(each => each.Offset.Offset.Value == request.Offset),
                        "A commit was answered before the log had it");
                    break;
            }
        }

        private bool IsStored(string memberId) => _stored.OfType<OffsetsRecord.GroupStored>()
            .Any(each => each.Metadata.Members.Any(member => member.MemberId == memberId));

        private void Assigned(Request request, GroupReply.Synced synced)
        {
            Assignments++;
            _lastAssignedGeneration = Math.Max(_lastAssignedGeneration, request.Generation);
            var stored = _stored.OfType<OffsetsRecord.GroupStored>().Where(each => each.Metadata.Generation == request.Generation)
                .SelectMany(each => each.Metadata.Members).Where(member => IsSame(member, request));
            Assert.True(stored.Any(member => member.Assignment.Span.SequenceEqual(synced.Assignment.Span)),
                "A member got an assignment before the log had it");
            // The processes of a static member have the same partitions, and all but the last are fenced.
            if (_brokerAssigns)
            {
                var all = _stored.OfType<OffsetsRecord.GroupStored>().Last(each => each.Metadata.Generation == request.Generation)
                    .Metadata.Members.SelectMany(member => PartitionsOf(member.Assignment)).Order().ToList();
                Assert.InRange(all.Count, Partitions, Partitions + 2);
                Assert.Equal(Enumerable.Range(0, all.Count).Select(i => (byte)i), all);
            }
            var owner = request.By.Instance ?? request.MemberId;
            foreach (var partition in PartitionsOf(synced.Assignment))
            {
                _owners.TryAdd((request.Generation, partition), owner);
                Assert.True(_owners[(request.Generation, partition)] == owner,
                    "Two members of one generation got the same partition");
            }
        }

        private byte[] PartitionsOf(ReadOnlyMemory<byte> assignment) => !_brokerAssigns ? assignment.ToArray()
            : [.. ConsumerProtocol.ReadAssignment(assignment).Select(p => (byte)p.Partition)];

        private static bool IsSame(StoredMember member, Request request) =>
            request.By.Instance is { } instance ? member.InstanceId == instance : member.MemberId == request.MemberId;
    }
}
