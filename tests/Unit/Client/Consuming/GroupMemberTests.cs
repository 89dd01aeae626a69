using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Client.Consuming;

public sealed class GroupMemberTests
{
    private static readonly TopicId Topic = new(1);

    [Fact]
    [Trait("Category", "Property")]
    public void No_two_members_have_a_partition_and_all_reach_their_assignments_although_answers_are_lost()
    {
        var act = from kind in Gen.Choose(0, 4) from member in Gen.Choose(0, 2) from seed in Gen.Choose(0, 999) select (kind, member, seed);
        Check.One(Runs.Of(500), Prop.ForAll(Arb.From(Gen.ListOf(act, 60).Select(each => each.ToList())), acts =>
        {
            var group = new Coordinator();
            foreach (var (kind, member, seed) in acts)
            {
                if (kind == 0) group.Assign(new Random(seed));
                else if (kind == 1) group.Finish(member);
                else group.Beat(member, isAnswered: seed % 4 > 0);
            }
            for (var round = 0; round < 6; round++)
                for (var member = 0; member < Coordinator.Members; member++)
                {
                    group.Beat(member, isAnswered: true);
                    group.Finish(member);
                }
            group.AssertSettled();
        }));
    }

    [Fact]
    public void A_removed_member_joins_again_without_partitions()
    {
        var member = new GroupMember("g", "m", new(), new(["t"], null));
        member.Receive(new() { MemberEpoch = 3, Assignment = [new(Topic, [0, 1])] });
        member.Accept([.. member.ToAccept]);
        Assert.Equal(2, member.Owned.Count);
        member.Removed();
        var request = member.Heartbeat();
        Assert.Empty(member.Owned);
        Assert.Equal((0, "t"), (request.MemberEpoch, Assert.Single(request.SubscribedTopicNames!)));
        Assert.Empty(request.TopicPartitions!);
    }

    [Fact]
    public void A_heartbeat_has_only_what_the_broker_does_not_know()
    {
        var member = new GroupMember("g", "m", new(), new(["t"], null));
        Assert.NotNull(member.Heartbeat().SubscribedTopicNames);
        member.Receive(new() { MemberEpoch = 3 });
        var next = member.Heartbeat();
        Assert.Equal((3, null, null), (next.MemberEpoch, next.SubscribedTopicNames, next.TopicPartitions));
        member.Unanswered();
        Assert.NotNull(member.Heartbeat().SubscribedTopicNames);
    }

    /// <summary>A coordinator that gives each partition to one member at a time.</summary>
    private sealed class Coordinator
    {
        public const int Members = 3;
        private const int Partitions = 5;

        private readonly GroupMember[] _members =
            [.. Enumerable.Range(0, Members).Select(i => new GroupMember("g", $"{i}", new(), new(["t"], null)))];
        private readonly int[] _target = new int[Partitions];
        private readonly int?[] _owner = new int?[Partitions];

        /// <summary>Partitions that the member must report as released.</summary>
        private readonly bool[] _isRevoked = new bool[Partitions];

        public void Assign(Random random)
        {
            for (var i = 0; i < Partitions; i++) _target[i] = random.Next(Members);
        }

        public void Beat(int member, bool isAnswered)
        {
            var request = _members[member].Heartbeat();
            for (var i = 0; i < Partitions; i++)
            {
                if (_owner[i] == member && _isRevoked[i] && request.TopicPartitions is { } owned
                    && !owned.Any(t => t.Partitions.Contains(i)))
                {
                    _owner[i] = null;
                    _isRevoked[i] = false;
                }

                if (_owner[i] == member && _target[i] != member) _isRevoked[i] = true;
                if (_owner[i] is null && _target[i] == member) _owner[i] = member;
            }
            int[] assigned = [.. Enumerable.Range(0, Partitions).Where(i => _owner[i] == member && !_isRevoked[i])];
            if (isAnswered) _members[member].Receive(new() { MemberEpoch = 1, Assignment = [new(Topic, assigned)] });
            else _members[member].Unanswered();
            _members[member].Accept([.. _members[member].ToAccept]);
            Assert.Equal(_members.Sum(m => m.Owned.Count), _members.SelectMany(m => m.Owned).Distinct().Count());
        }

        /// <summary>The application finishes the records of the partitions that the member must release.</summary>
        public void Finish(int member) => _members[member].Release([.. _members[member].ToRelease]);

        public void AssertSettled()
        {
            for (var i = 0; i < Partitions; i++) Assert.Contains(new(Topic, i), _members[_target[i]].Owned);
        }
    }
}
