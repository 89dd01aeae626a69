using ActorBroker.Core;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Groups;

public class GroupOffsetsTests
{
    private readonly GroupBench _bench = new();

    private ErrorCode[] DeleteOffsets(params string[] topics)
    {
        var ticket = _bench.NextTicket();
        _bench.Send(new GroupInput.DeleteOffsets(ticket, [.. topics.Select(topic => new TopicPartition(topic, 0))]));
        var deleted = Assert.IsType<GroupReply.OffsetsDeleted>(_bench.Replies[ticket]);
        return deleted.Error is ErrorCode.None ? [.. deleted.Results] : [deleted.Error];
    }

    private ErrorCode Delete()
    {
        var ticket = _bench.NextTicket();
        _bench.Send(new GroupInput.Delete(ticket));
        return _bench.Answer(ticket);
    }

    private void Expire() => _bench.Send(new GroupInput.ExpireOffsets());

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_group_whose_last_offset_was_deleted_stays_until_it_is_deleted_or_expires(bool isDeleted)
    {
        _bench.Commit("", -1);
        Assert.Equal([ErrorCode.None], DeleteOffsets("t"));
        Assert.Equal((GroupState.Empty, false, false), (_bench.Group.State, _bench.Group.IsUnknown, _bench.Removed));
        if (isDeleted) Assert.Equal(ErrorCode.None, Delete());
        else Expire();
        Assert.True(_bench.Removed);
    }

    [Fact]
    public void A_commit_is_answered_and_visible_when_the_log_has_it()
    {
        var id = _bench.Stable(1)[0];
        _bench.AckAtOnce = false;
        var commit = _bench.Commit(id, 1, offset: 42);
        Assert.True(_bench.IsWaiting(commit));
        Assert.Null(_bench.Offset());
        _bench.Ack();
        Assert.Equal(ErrorCode.None, _bench.Committed(commit));
        Assert.Equal(42, _bench.Offset());
    }

    [Theory]
    [InlineData(ErrorCode.RequestTimedOut, ErrorCode.CoordinatorNotAvailable)]
    [InlineData(ErrorCode.KafkaStorageError, ErrorCode.NotCoordinator)]
    [InlineData(ErrorCode.MessageTooLarge, ErrorCode.InvalidCommitOffsetSize)]
    public void A_commit_that_the_log_refuses_is_refused_and_not_visible(ErrorCode ofLog, ErrorCode toCaller)
    {
        _bench.AckAtOnce = false;
        var commit = _bench.Commit("", -1);
        _bench.Ack(ofLog);
        Assert.Equal(toCaller, _bench.Committed(commit));
        Assert.Null(_bench.Offset());
    }

    [Fact]
    public void The_end_of_a_transaction_keeps_a_later_offset_of_another_open_transaction()
    {
        CommitInTransaction(producer: 1, offset: 10);
        _bench.PassSeconds(1);
        CommitInTransaction(producer: 2, offset: 20);
        Assert.Null(_bench.Offset());
        _bench.Send(new GroupInput.TransactionEnded(1, Commits: true));
        Assert.Equal(10, _bench.Offset());
        _bench.Send(new GroupInput.TransactionEnded(2, Commits: true));
        Assert.Equal(20, _bench.Offset());
    }

    [Fact]
    public void An_offset_is_unstable_from_the_request_of_a_transaction_to_its_end()
    {
        var partition = new TopicPartition("t", 0);
        _bench.AckAtOnce = false;
        CommitInTransaction(producer: 1, offset: 10);
        Assert.False(_bench.Group.IsStable(partition));
        _bench.Ack();
        Assert.False(_bench.Group.IsStable(partition));
        _bench.Send(new GroupInput.TransactionEnded(1, Commits: true));
        Assert.True(_bench.Group.IsStable(partition));
    }

    [Fact]
    public void A_group_with_only_the_offsets_of_an_open_transaction_does_not_expire()
    {
        CommitInTransaction(producer: 1, offset: 10);
        Expire();
        Assert.False(_bench.Removed);
        _bench.Send(new GroupInput.TransactionEnded(1, Commits: true));
        Assert.Equal(10, _bench.Offset());
    }

    [Fact]
    public void A_group_with_only_the_offsets_of_an_open_transaction_can_be_deleted()
    {
        CommitInTransaction(producer: 1, offset: 10);
        Assert.Equal(ErrorCode.None, Delete());
        Assert.IsType<OffsetsRecord.OffsetDeleted>(_bench.Log[^1]);
        Assert.True(_bench.Removed);
    }

    /// <summary>Otherwise a new topic with the same name got them.</summary>
    [Fact]
    public void Offsets_of_a_deleted_topic_are_not_committed_by_a_transaction_that_is_still_open()
    {
        _bench.Commit("", -1, "u");
        CommitInTransaction(producer: 1, offset: 10);
        _bench.Send(new GroupInput.TopicsDeleted(["t"]));
        _bench.Send(new GroupInput.TransactionEnded(1, Commits: true));
        Assert.Equal(((long?)null, 1L), (_bench.Offset("t"), _bench.Offset("u")));

        var stored = new StoredGroups();
        stored.Apply(_bench.Log[0]);
        stored.ApplyPending((OffsetsRecord.OffsetCommitted)_bench.Log[1], producerId: 1);
        stored.Apply(_bench.Log[2]);
        stored.EndTransaction(producerId: 1, commits: true, isCommitted: true);
        Assert.Equal(new TopicPartition("u", 0), Assert.Single(Assert.Single(stored.Groups).Offsets).Key);
    }

    private Ticket CommitInTransaction(long producer, long offset, string member = "", int generation = -1)
    {
        var ticket = _bench.NextTicket();
        _bench.Send(new GroupInput.CommitOffsets(ticket, member, null, generation, null, [new(new("t", 0), new(offset), Epoch.None, null)])
        {
            Transaction = new($"transaction-{producer}", new(producer, 0), AddsPartition: true),
        });
        return ticket;
    }

    [Fact]
    public void A_group_without_members_accepts_commits_without_a_generation()
    {
        Assert.Equal(ErrorCode.None, _bench.Committed(_bench.Commit("", -1, offset: 7)));
        Assert.Equal((7, GroupState.Empty), (_bench.Offset(), _bench.Group.State));
    }

    [Fact]
    public void A_commit_with_a_generation_of_an_unknown_group_is_refused()
    {
        Assert.Equal(ErrorCode.IllegalGeneration, _bench.Committed(_bench.Commit("unknown", 3)));
        Assert.True(_bench.Removed);
    }

    [Fact]
    public void A_group_with_members_accepts_commits_only_from_them()
    {
        _bench.Stable(1);
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Committed(_bench.Commit("", -1)));
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Committed(_bench.Commit("unknown", 1)));
    }

    [Fact]
    public void A_commit_is_accepted_while_members_join_and_then_only_in_a_transaction_until_they_have_their_assignment()
    {
        var ids = _bench.Stable(2);
        _bench.Join(ids[0]);
        Assert.Equal(ErrorCode.None, _bench.Committed(_bench.Commit(ids[1], 1)));
        _bench.Join(ids[1]);
        Assert.Equal(ErrorCode.RebalanceInProgress, _bench.Committed(_bench.Commit(ids[1], 2)));
        Assert.Equal(ErrorCode.None, _bench.Committed(CommitInTransaction(producer: 1, offset: 10, ids[1], generation: 2)));
    }

    [Fact]
    public void Only_the_commits_with_too_large_metadata_are_refused()
    {
        var ticket = _bench.NextTicket();
        _bench.Send(new GroupInput.CommitOffsets(ticket, "", null, -1, null,
        [
            new(new("t", 0), new(1), Epoch.None, new string('x', 4097)),
            new(new("t", 1), new(1), Epoch.None, new string('x', 4096)),
        ]));
        var committed = Assert.IsType<GroupReply.Committed>(_bench.Replies[ticket]);
        Assert.Equal([ErrorCode.OffsetMetadataTooLarge, ErrorCode.None], committed.Results.ToArray());
        Assert.Null(_bench.Offset(partition: 0));
        Assert.Equal(1, _bench.Offset(partition: 1));
    }

    [Fact]
    public void Offsets_and_members_are_restored_after_a_restart()
    {
        var ids = _bench.Stable(2, "one");
        _bench.Commit(ids[1], 1, offset: 42);
        _bench.Reload();
        Assert.Equal((GroupState.Stable, 1, 42), (_bench.Group.State, _bench.Group.Generation, _bench.Offset()));
        Assert.Equal(ids, _bench.Group.Describe().Members.Select(each => each.MemberId));
        Assert.Equal(ErrorCode.None, _bench.Heartbeat(ids[0], 1, "one"));
        Assert.Equal($"for {ids[1]}", GroupBench.Text(_bench.Synced(_bench.Sync(ids[1], 1)).Assignment));
    }

    [Fact]
    public void Members_that_send_no_request_after_a_restart_are_removed()
    {
        _bench.Stable(2);
        _bench.Reload();
        _bench.PassSeconds(70);
        Assert.Equal(GroupState.Empty, _bench.Group.State);
    }

    [Fact]
    public void Offsets_of_subscribed_topics_are_not_deleted()
    {
        var join = _bench.Join(protocols: GroupBench.Subscribed("t"));
        _bench.PassSeconds(3);
        var id = _bench.Joined(join).MemberId;
        _bench.SyncAll(id);
        _bench.Commit(id, 1, "t");
        _bench.Commit(id, 1, "u");
        Assert.Equal([ErrorCode.GroupSubscribedToTopic, ErrorCode.None], DeleteOffsets("t", "u"));
        Assert.Equal((1L, (long?)null), (_bench.Offset("t"), _bench.Offset("u")));
        _bench.Reload();
        Assert.Null(_bench.Offset("u"));
    }

    [Fact]
    public void Members_with_unreadable_subscriptions_count_as_subscribed_to_all_topics()
    {
        var id = _bench.Stable(1)[0]; // Its metadata is plain text.
        _bench.Commit(id, 1);
        Assert.Equal([ErrorCode.GroupSubscribedToTopic], DeleteOffsets("t"));
    }

    [Fact]
    public void Offsets_of_a_group_of_another_protocol_type_are_not_deleted_while_it_has_members()
    {
        _bench.Join(type: "connect");
        Assert.Equal([ErrorCode.NonEmptyGroup], DeleteOffsets("t"));
    }

    [Fact]
    public void Offsets_of_an_unknown_group_can_not_be_deleted() => Assert.Equal([ErrorCode.GroupIdNotFound], DeleteOffsets("t"));

    [Fact]
    public void A_group_with_members_is_not_deleted()
    {
        _bench.Stable(1);
        Assert.Equal(ErrorCode.NonEmptyGroup, Delete());
    }

    [Fact]
    public void An_unknown_group_is_not_deleted() => Assert.Equal(ErrorCode.GroupIdNotFound, Delete());

    [Fact]
    public void A_deleted_group_has_a_tombstone_for_each_of_its_records()
    {
        var id = _bench.Stable(1)[0];
        _bench.Commit(id, 1);
        _bench.Leave((id, null));
        Assert.Equal(ErrorCode.None, Delete());
        Assert.True(_bench.Removed);
        _bench.Reload();
        Assert.Equal((0, (long?)null), (_bench.Group.Generation, _bench.Offset()));
    }

    [Fact]
    public void A_group_stays_if_the_log_refuses_its_deletion()
    {
        _bench.Commit("", -1, offset: 5);
        _bench.AckAtOnce = false;
        var ticket = _bench.NextTicket();
        _bench.Send(new GroupInput.Delete(ticket));
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, _bench.Committed(_bench.Commit("", -1))); // In between.
        _bench.Ack(ErrorCode.NotEnoughReplicas);
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, _bench.Answer(ticket));
        Assert.Equal((GroupState.Empty, 5L), (_bench.Group.State, _bench.Offset()));
    }

    [Fact]
    public void The_deletion_of_a_group_also_deletes_a_commit_that_is_being_appended()
    {
        _bench.Commit("", -1, "other");
        _bench.AckAtOnce = false;
        _bench.Commit("", -1);
        _bench.Send(new GroupInput.Delete(_bench.NextTicket()));
        _bench.Ack();
        _bench.Ack();
        _bench.Reload();
        Assert.Null(_bench.Offset());
    }

    [Fact]
    public void Offsets_of_deleted_topics_are_deleted()
    {
        _bench.Commit("", -1, "t");
        _bench.Commit("", -1, "u");
        _bench.Send(new GroupInput.TopicsDeleted(["t"]));
        _bench.Reload();
        Assert.Equal(((long?)null, 1L), (_bench.Offset("t"), _bench.Offset("u")));
    }

    [Fact]
    public void Offsets_of_a_group_without_members_expire_after_the_retention_and_the_group_with_them()
    {
        _bench.Commit("", -1);
        _bench.Now += TimeSpan.FromDays(7) - TimeSpan.FromMilliseconds(1);
        Expire();
        Assert.Equal(1, _bench.Offset());
        _bench.Now += TimeSpan.FromMilliseconds(1);
        Expire();
        Assert.True(_bench.Removed);
        Assert.IsType<OffsetsRecord.OffsetDeleted>(_bench.Log[^1]);
    }

    [Fact]
    public void The_retention_of_offsets_starts_when_the_group_becomes_empty()
    {
        var id = _bench.Stable(1)[0];
        _bench.Commit(id, 1);
        for (var i = 0; i < 8; i++)
        {
            _bench.Now += TimeSpan.FromDays(1);
            Expire();
        }
        _bench.Leave((id, null));
        _bench.Now += TimeSpan.FromDays(6.9);
        Expire();
        Assert.Equal(1, _bench.Offset());
        _bench.Now += TimeSpan.FromDays(0.1);
        Expire();
        Assert.True(_bench.Removed);
        Assert.IsType<OffsetsRecord.GroupDeleted>(_bench.Log[^1]);
    }

    [Fact]
    public void Offsets_of_a_group_with_members_do_not_expire()
    {
        var join = _bench.Join(protocols: GroupBench.Subscribed("t"));
        _bench.PassSeconds(3);
        var id = _bench.Joined(join).MemberId;
        _bench.SyncAll(id);
        _bench.Commit(id, 1, "t");
        _bench.Commit(id, 1, "left-behind", retention: TimeSpan.FromDays(1));
        _bench.Now += TimeSpan.FromDays(8);
        Expire();
        Assert.Equal((1L, 1L), (_bench.Offset("t"), _bench.Offset("left-behind")));
    }

    /// <summary>Kafka's records of such a group don't say since when it has no members.</summary>
    [Fact]
    public void After_a_restart_the_retention_of_a_group_of_the_consumer_protocol_still_starts_when_the_group_became_empty()
    {
        _bench.SetTopic("t", 1);
        var join = Heartbeat("m", 0);
        _bench.Commit("m", join.MemberEpoch);
        _bench.Now += TimeSpan.FromDays(8);
        Heartbeat("m", -1);
        _bench.Reload();
        Expire();
        Assert.Equal(1, _bench.Offset());
        _bench.Now += TimeSpan.FromDays(7);
        Expire();
        Assert.True(_bench.Removed);

        GroupReply.Heartbeat Heartbeat(string member, int epoch)
        {
            var ticket = _bench.NextTicket();
            _bench.Send(new GroupInput.ConsumerHeartbeat(
                ticket, member, epoch, null, null, TimeSpan.FromMinutes(5), "client", "/h", ["t"], null, null, []));
            return Assert.IsType<GroupReply.Heartbeat>(_bench.Replies[ticket]);
        }
    }

    [Fact]
    public void The_retention_of_a_commit_overrides_that_of_the_broker()
    {
        _bench.Commit("", -1, "short", retention: TimeSpan.FromHours(1));
        _bench.Commit("", -1, "long", retention: TimeSpan.FromDays(30));
        _bench.Now += TimeSpan.FromHours(1);
        Expire();
        Assert.Null(_bench.Offset("short"));
        _bench.Now += TimeSpan.FromDays(20);
        Expire();
        Assert.Equal(1, _bench.Offset("long"));
    }

    [Fact]
    public void An_offset_does_not_expire_while_a_newer_one_is_appended()
    {
        _bench.Commit("", -1, offset: 1);
        _bench.Now += TimeSpan.FromDays(8);
        _bench.AckAtOnce = false;
        _bench.Commit("", -1, offset: 2);
        Expire();
        _bench.Ack();
        Assert.Empty(_bench.Unacknowledged);
        Assert.Equal(2, _bench.Offset());
    }

    [Fact]
    public void An_empty_group_without_offsets_is_removed_at_the_next_check()
    {
        var id = _bench.Stable(1)[0];
        _bench.Leave((id, null));
        Expire();
        Assert.True(_bench.Removed);
    }

    [Fact]
    public void The_description_of_a_stable_group_has_the_assignments()
    {
        var ids = _bench.Stable(1, "one");
        var description = _bench.Group.Describe();
        Assert.Equal(("consumer", "range"), (description.ProtocolType, description.Protocol));
        var member = Assert.Single(description.Members);
        Assert.Equal((ids[0], "one"), (member.MemberId, member.InstanceId));
        Assert.Equal(("client", "/127.0.0.1"), (member.ClientId, member.ClientHost));
        Assert.Equal($"for {ids[0]}", GroupBench.Text(member.Assignment));
        _bench.Join(ids[0], "one");
        Assert.Equal(new GroupListing("g", "classic", "consumer", GroupState.CompletingRebalance), _bench.Group.List());
        Assert.True(Assert.Single(_bench.Group.Describe().Members).Assignment.IsEmpty);
    }
}
