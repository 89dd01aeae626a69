using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Replication;

/// <summary>A follower's requests in a fetch session, against a leader that remembers the session's partitions.</summary>
public sealed class FollowerSessionTests
{
    private static readonly TopicId Orders = new(7);
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(20);

    [Fact]
    [Trait("Category", "Property")]
    public void The_leader_always_knows_the_wanted_partitions_and_their_fetch_offsets() =>
        Prop.ForAll<int[]>(steps =>
        {
            var partitions = new FollowedPartitions(Backoff);
            var now = TimeSpan.Zero;
            var session = partitions.Session;
            var remembered = new Dictionary<int, (Offset, Offset)>();
            var processing = new HashSet<FollowedPartition>();
            var backingOff = new HashSet<FollowedPartition>();
            foreach (var step in steps)
            {
                var which = Math.Abs(step % 4);
                var what = Math.Abs(step / 4 % 10);
                var partition = partitions.Find(Orders, which);
                if (what < 2) partitions.Add(Partition(which, what));
                else if (what == 2) partitions.Remove(Orders, which);
                else if (what == 3) partitions.SetCleaned(Orders, which, Offset.Zero, new(Math.Abs((long)step)));
                else if (what == 4)
                {
                    now = now + Backoff;
                    backingOff = [];
                }
                else if (partition is not null && processing.Remove(partition))
                    partitions.Processed(partition, partition.FetchOffset + (what % 2), Epoch.Zero);

                var wanted = Enumerable.Range(0, 4).Select(i => partitions.Find(Orders, i)).OfType<FollowedPartition>()
                    .Except(processing).Except(backingOff).ToDictionary(p => p.Index, p => (p.FetchOffset, p.CleanedUpTo));
                Assert.Equal(wanted.Count > 0, partitions.StartRequest(now));
                if (wanted.Count == 0) continue;
                if (session.Epoch == 0) remembered.Clear();
                foreach (var (_, index) in session.Forgotten) Assert.True(remembered.Remove(index));
                foreach (var (_, changed) in session.Changed) remembered[changed.Index] = (changed.FetchOffset, changed.CleanedUpTo);
                Assert.Equal(wanted, remembered);

                if (what == 5) session.Reset(); // The response was lost, or the leader refused the session.
                else session.Responded(what == 6 ? 0 : 44);
                if (what < 7 || !wanted.ContainsKey(which)) continue;
                var error = what == 7 ? ErrorCode.NotLeaderOrFollower : ErrorCode.None;
                var outcome = partitions.Responded(partition!, error, isDiverging: false, hasRecords: true, now);
                Assert.Equal(what == 7 ? FetchOutcome.Retry : FetchOutcome.Append, outcome);
                (what == 7 ? backingOff : processing).Add(partition!);
            }
        }).Check(Runs.Of(500));

    [Fact]
    public void A_request_visits_and_names_only_the_partitions_that_have_changed()
    {
        var partitions = new FollowedPartitions(Backoff);
        var session = partitions.Session;
        for (var i = 0; i < 10_000; i++) partitions.Add(Partition(i, 5));
        partitions.StartRequest(TimeSpan.Zero);
        Assert.Equal(10_000, session.Changed.Count);
        session.Responded(9);
        var busy = partitions.Find(Orders, 1)!;
        partitions.Responded(busy, ErrorCode.None, isDiverging: false, hasRecords: true, TimeSpan.Zero);
        partitions.Processed(busy, new(6), Epoch.Zero);
        partitions.StartRequest(TimeSpan.Zero);
        Assert.Equal((9, 1, 1), (session.Id, session.Epoch, partitions.Visited));
        Assert.Equal((Orders, 1), Assert.Single(session.Changed).Key);
        Assert.Empty(session.Forgotten);
    }

    private static FollowedPartition Partition(int index, long fetchOffset) =>
        new(Orders, index, new(1), new(fetchOffset), Epoch.None);
}
