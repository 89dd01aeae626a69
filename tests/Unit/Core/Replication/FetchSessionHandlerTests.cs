using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Replication;

/// <summary>Requests in a fetch session, against a leader that remembers the session's partitions.</summary>
public sealed class FetchSessionHandlerTests
{
    private static readonly TopicId Orders = new(7);

    [Fact]
    public void The_leader_always_knows_the_wanted_partitions_and_their_fetch_offsets() =>
        Prop.ForAll<int[]>(steps =>
        {
            var session = new FetchSessionHandler();
            var partitions = Enumerable.Range(0, 4).Select(i => Partition(i, 0)).ToArray();
            var remembered = new Dictionary<int, Offset>();
            foreach (var step in steps)
            {
                var (which, what) = (Math.Abs(step % 4), Math.Abs(step / 4 % 16));
                partitions[which] = Partition(which, what);
                FollowedPartition[] wanted = [.. partitions.Where((_, i) => (what >> i & 1) == 0)];
                var changed = new List<FollowedPartition>();
                var forgotten = new List<(TopicId Topic, int Index)>();
                session.StartRequest(wanted, changed, forgotten);
                if (session.Epoch == 0) remembered.Clear();
                foreach (var partition in changed) remembered[partition.Index] = partition.FetchOffset;
                foreach (var (_, index) in forgotten) Assert.True(remembered.Remove(index));
                Assert.Equal(wanted.ToDictionary(p => p.Index, p => p.FetchOffset), remembered);
                if (what == 3) session.Reset(); // The response was lost, or the leader refused the session.
                else session.Responded(what == 7 ? 0 : 44);
            }
        }).Check(Runs.Of(100));

    [Fact]
    public void A_request_names_only_the_partitions_that_have_changed()
    {
        var session = new FetchSessionHandler();
        FollowedPartition[] wanted = [Partition(0, 5), Partition(1, 5)];
        session.StartRequest(wanted, [], []);
        session.Responded(9);
        var changed = new List<FollowedPartition>();
        wanted[1] = Partition(1, 6);
        session.StartRequest(wanted, changed, []);
        Assert.Equal((9, 1), (session.Id, session.Epoch));
        Assert.Equal([1], changed.Select(p => p.Index));
    }

    private static FollowedPartition Partition(int index, long fetchOffset) =>
        new(Orders, index, new(1), new(fetchOffset), Epoch.None);
}
