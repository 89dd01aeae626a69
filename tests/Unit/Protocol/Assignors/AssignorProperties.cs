using ActorBroker.Protocol;
using ActorBroker.Protocol.Assignors;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Protocol.Assignors;

/// <summary>Checks the assignors with random topics and members.</summary>
public sealed class AssignorProperties
{
    [Theory]
    [InlineData("range")]
    [InlineData("roundrobin")]
    [InlineData("sticky")]
    [Trait("Category", "Property")]
    public void Each_partition_has_one_owner_that_subscribes_to_it(string name) =>
        ForAll((topics, members) => AssertOwners(topics, members, AssignorList.Find(name)!.Assign(topics, members)));

    /// <summary>Members rejoin with what they got, until no member has revoked a partition.</summary>
    [Theory]
    [InlineData("sticky")]
    [InlineData("cooperative-sticky")]
    [Trait("Category", "Slow")]
    public void Revocations_end_and_cooperative_members_never_get_a_partition_that_another_member_still_owns(string name)
    {
        var assignor = AssignorList.Find(name)!;
        // Many inputs, because partitions that move without end are rare: it takes racks and different subscriptions.
        for (var i = 0; i < 50_000; i++)
        {
            var seed = i;
            Random(seed, (topics, members) => Settle(seed, topics, members));
        }

        void Settle(int seed, AssignableTopic[] topics, List<MemberSubscription> members)
        {
            for (var round = 1; ; round++)
            {
                Assert.True(round <= 10, $"Members still revoke partitions with seed {seed}");
                var assignment = assignor.Assign(topics, members);
                if (assignor.IsCooperative) AssertFree(members, assignment);
                var hasRevoked = members.Exists(member => member.Owned.Except(assignment[member.MemberId]).Any());
                members = [.. members.Select(m => m with { Owned = assignment[m.MemberId], OwnedGeneration = 10 + round })];
                if (hasRevoked) continue;
                AssertOwners(topics, members, assignment);
                break;
            }
        }
    }

    [Fact]
    [Trait("Category", "Property")]
    public void Sticky_is_as_even_as_subscriptions_allow() =>
        ForAll((topics, members) => AssertEven(members, new StickyAssignor().Assign(topics, members)));

    [Fact]
    [Trait("Category", "Property")]
    public void Sticky_keeps_the_assignment_if_members_and_topics_are_the_same() =>
        ForAll((topics, members) =>
        {
            var first = new StickyAssignor().Assign(topics, members);
            var second = new StickyAssignor()
                .Assign(topics, [.. members.Select(m => m with { Owned = first[m.MemberId], OwnedGeneration = 1, Rack = null })]);
            foreach (var (member, partitions) in first) Assert.Equal(partitions, second[member]);
        });

    /// <summary>Members keep at least their even share of the partitions that they owned.</summary>
    [Fact]
    [Trait("Category", "Property")]
    public void Sticky_members_keep_their_even_share_through_joins_and_leaves() =>
        Prop.ForAll<int>(seed =>
        {
            var random = new Random(seed);
            var partitions = random.Next(1, 30);
            AssignableTopic[] topics = [new("t", partitions)];
            var before = Enumerable.Range(0, random.Next(1, 6)).Select(i => new MemberSubscription($"m{i}", null, ["t"], []))
                .ToList();
            var had = new StickyAssignor().Assign(topics, before);

            var after = before.Where(_ => random.Next(4) > 0).Select(m => m with { Owned = had[m.MemberId], OwnedGeneration = 1 })
                .ToList();
            for (var i = random.Next(3) + (after.Count == 0 ? 1 : 0); i > 0; i--) after.Add(new($"new{i}", null, ["t"], []));
            var has = new StickyAssignor().Assign(topics, after);

            AssertEven(after, has);
            foreach (var member in after)
                Assert.True(
                    has[member.MemberId].Intersect(member.Owned)
                        .Count() >= Math.Min(member.Owned.Count, partitions / after.Count));
        }).Check(Runs.Of(100));

    private static void AssertOwners(
        AssignableTopic[] topics, List<MemberSubscription> members, IReadOnlyDictionary<string, List<TopicPartition>> assignment)
    {
        Assert.Equal(members.Select(m => m.MemberId).Order(), assignment.Keys.Order());
        var wanted = topics.Where(t => members.Exists(m => m.Topics.Contains(t.Name)))
            .SelectMany(t => Enumerable.Range(0, t.Partitions).Select(p => new TopicPartition(t.Name, p)));
        Assert.Equal(
            wanted.OrderBy(p => p.ToString(), StringComparer.Ordinal),
            assignment.Values.SelectMany(p => p).OrderBy(p => p.ToString(), StringComparer.Ordinal));
        foreach (var member in members) Assert.All(assignment[member.MemberId], p => Assert.Contains(p.Topic, member.Topics));
    }

    /// <summary>No other member owns the partitions that a member gets.</summary>
    private static void AssertFree(List<MemberSubscription> members, IReadOnlyDictionary<string, List<TopicPartition>> assignment)
    {
        foreach (var member in members)
            foreach (var partition in assignment[member.MemberId].Except(member.Owned))
                Assert.DoesNotContain(members, other => other.Owned.Contains(partition) && other.OwnedGeneration >= member.OwnedGeneration);
    }

    private static void AssertEven(
        IReadOnlyCollection<MemberSubscription> members, IReadOnlyDictionary<string, List<TopicPartition>> assignment)
    {
        foreach (var full in members)
            foreach (var other in members.Where(o => assignment[o.MemberId].Count + 1 < assignment[full.MemberId].Count))
                Assert.DoesNotContain(assignment[full.MemberId], p => other.Topics.Contains(p.Topic));
    }

    private static void ForAll(Action<AssignableTopic[], List<MemberSubscription>> check) =>
        Prop.ForAll<int>(seed => Random(seed, check)).Check(Runs.Of(100));

    private static void Random(int seed, Action<AssignableTopic[], List<MemberSubscription>> check)
    {
        var random = new Random(seed);
        string[] racks = ["a", "b", "c"];
        var hasRacks = random.Next(2) == 0;
        var hasEqualSubscriptions = random.Next(2) == 0;
        AssignableTopic[] topics =
        [
            .. Enumerable.Range(0, random.Next(5)).Select(i => (Name: $"t{i}", Count: random.Next(1, 9)))
                .Select(topic => new AssignableTopic(topic.Name, topic.Count)
                {
                    Racks = !hasRacks
                        ? []
                        : [.. Enumerable.Range(0, topic.Count).Select(_ => racks.Where(_ => random.Next(2) == 0).ToHashSet())],
                }),
        ];
        var all = topics.SelectMany(t => Enumerable.Range(0, t.Partitions).Select(p => new TopicPartition(t.Name, p))).ToList();
        check(topics,
        [
            .. Enumerable.Range(0, random.Next(1, 7)).Select(i => new MemberSubscription(
                $"m{i}", random.Next(4) == 0 ? $"instance{i}" : null,
                [.. topics.Select(t => t.Name).Append("missing").Where(_ => hasEqualSubscriptions || random.Next(3) > 0)],
                [.. all.Where(_ => random.Next(3) == 0)],
                random.Next(3))
            {
                Rack = hasRacks && random.Next(4) > 0 ? racks[random.Next(3)] : null,
            }),
        ]);
    }
}
