using ActorBroker.Coordinators;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Groups;
using ActorBroker.Hosting.Options;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Tests.Actors.Appending;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Actors.Groups;

/// <summary>The actor of a group runs the group's effects. Its timers run in virtual time.</summary>
public class GroupActorTests() : TestKit(
    ConfigurationFactory.ParseString("""akka.scheduler.implementation = "Akka.TestKit.TestScheduler, Akka.TestKit" """)
        .WithFallback(TestDispatchers.Config))
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);
    private static readonly GroupsEnvironment Environment =
        GroupsEnvironment.From(OptionsLoader.Load(), new MetadataCache(), TestAppender.Of(), TimeProvider.System, NullLogger.Instance);

    private TestScheduler Scheduler => (TestScheduler)Sys.Scheduler;

    private LocalReplica Replica => new(new("__consumer_offsets", 0), new TopicId(7), TestActor, TopicRecordRules.Default);

    private IActorRef NewGroup(TestProbe parent) =>
        parent.ChildActorOf(GroupActor.Props(new Group("g", Environment.Settings), [], new(Epoch.Zero, Replica), Environment));

    private static GroupCall Join() => new("g", ticket => new GroupInput.Join(ticket, "", null, "client", "/h",
        TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(60), "consumer", [new MemberProtocol("range", default)],
        "m-1", RequiresKnownMemberId: false, SupportsSkippingAssignment: false));

    private async Task<GroupReply> Ask(IActorRef group, GroupCall call)
    {
        group.Tell(call);
        return await call.Reply.WaitAsync(MaxWait);
    }

    private async Task<GroupDescription?> Describe(IActorRef group)
    {
        var query = new GroupQuery<GroupDescription?>("g", it => it?.Describe());
        group.Tell(query);
        return (await query.Answer.WaitAsync(MaxWait)).Value;
    }

    /// <summary>In a later epoch, another coordinator may have changed the group meanwhile.</summary>
    [Fact]
    public async Task A_group_appends_only_in_the_leader_epoch_in_which_it_was_loaded()
    {
        var group = CreateTestProbe()
            .ChildActorOf(GroupActor.Props(new Group("g", Environment.Settings), [], new(new(7), Replica), Environment));
        var commit = new GroupCall(
            "g", ticket => new GroupInput.CommitOffsets(ticket, "", null, -1, null, [new(new("t", 0), new(1), Epoch.None, null)]));
        group.Tell(commit);
        var append = await ExpectMsgAsync<AppendRequest>(MaxWait);
        Assert.Equal(new Epoch(7), append.KnownEpoch);
        append.Refused(ErrorCode.FencedLeaderEpoch);
        Assert.Equal(ErrorCode.NotCoordinator, (await commit.Reply.WaitAsync(MaxWait)).Error);
    }

    /// <summary>The later request is in the coordinator's mailbox when the load ends.</summary>
    [Fact]
    public async Task Requests_that_waited_for_the_load_come_before_later_ones()
    {
        var coordinator = (ActorRefWithCell)CreateTestProbe().ChildActorOf(OffsetsCoordinator.Props(new(Epoch.Zero, Replica), Environment));
        await ExpectMsgAsync<ReadRequest>(MaxWait);
        var served = 0;
        GroupQuery<int> early = new("g", _ => ++served), late = new("g", _ => ++served);
        coordinator.Suspend();
        coordinator.Tell(early);
        coordinator.Tell(new RecoverySuccess(0));
        coordinator.Tell(late);
        coordinator.Resume();
        Assert.Equal((1, 2), ((await early.Answer.WaitAsync(MaxWait)).Value, (await late.Answer.WaitAsync(MaxWait)).Value));
    }

    /// <summary>The log may end with the deletion of a group that the next leader still has.</summary>
    [Fact]
    public async Task Retention_learns_what_is_consumed_only_from_a_committed_log()
    {
        var coordinator = CreateTestProbe().ChildActorOf(OffsetsCoordinator.Props(new(Epoch.Zero, Replica), Environment));
        await ExpectMsgAsync<ReadRequest>(MaxWait);
        coordinator.Tell(new RecoverySuccess(0));

        coordinator.Tell(new ConsumedMessages.FindConsumed(Check: 1, Partition: 0, []), TestActor);
        coordinator.Tell(new GroupInput.LogCommitted());
        coordinator.Tell(new ConsumedMessages.FindConsumed(Check: 2, Partition: 0, []), TestActor);

        Assert.Equal(2, (await ExpectMsgAsync<ConsumedMessages.ConsumedFound>(MaxWait)).Check);
    }

    [Fact]
    public async Task A_join_is_answered_after_the_initial_delay()
    {
        var group = NewGroup(CreateTestProbe());
        var join = Join();
        group.Tell(join);
        await Describe(group); // The actor handles it after the join.
        Scheduler.Advance(TimeSpan.FromSeconds(2.9));
        Assert.Equal(GroupState.PreparingRebalance, (await Describe(group))!.State);
        Scheduler.Advance(TimeSpan.FromSeconds(0.2));
        Assert.Equal(1, Assert.IsType<GroupReply.Joined>(await join.Reply.WaitAsync(MaxWait)).Generation);
    }

    [Fact]
    public async Task Commits_are_appended_as_one_batch_and_answered_when_the_log_has_it()
    {
        var group = NewGroup(CreateTestProbe());
        var commit = new GroupCall("g", ticket => new GroupInput.CommitOffsets(ticket, "", null, -1, null,
            [new(new("t", 0), new(1), Epoch.None, null), new(new("t", 1), new(2), Epoch.None, null)]));
        group.Tell(commit);
        var append = await ExpectMsgAsync<AppendRequest>(MaxWait);
        Assert.Equal((-1, 2, TimeSpan.FromSeconds(5)), (append.Acks, append.Header.RecordCount, append.Timeout));
        Assert.Equal([new OffsetsRecord.OffsetCommitted("g", new("t", 0), new(new(1), Epoch.None, "", default)),
            new OffsetsRecord.OffsetCommitted("g", new("t", 1), new(new(2), Epoch.None, "", default))], RecordsOf(append));

        await Describe(group);
        Assert.False(commit.Reply.IsCompleted);
        append.Appended(Protocol.Offset.Zero, Protocol.Offset.Zero);
        var committed = Assert.IsType<GroupReply.Committed>(await commit.Reply.WaitAsync(MaxWait));
        Assert.Equal([ErrorCode.None, ErrorCode.None], committed.Results.ToArray());
    }

    [Fact]
    public async Task A_batch_larger_than_the_topic_allows_is_refused_by_the_group()
    {
        var group = NewGroup(CreateTestProbe());
        var random = new Random(1); // Compression does not help.
        var large = Enumerable.Range(0, 600).Select(i =>
            new OffsetToCommit(new("t", i), new(1), Epoch.None, random.GetString("0123456789abcdefghijklmnopqrstuvwxyz", 4096)));
        var commit = new GroupCall("g", ticket => new GroupInput.CommitOffsets(ticket, "", null, -1, null, [.. large]));
        var reply = Assert.IsType<GroupReply.Committed>(await Ask(group, commit));
        Assert.All(reply.Results, error => Assert.Equal(ErrorCode.InvalidCommitOffsetSize, error));
    }

    [Fact]
    public async Task A_group_sends_its_changes_and_its_removal_to_its_parent()
    {
        var parent = CreateTestProbe();
        var group = NewGroup(parent);
        group.Tell(Join());
        Assert.Equal(GroupState.PreparingRebalance, (await parent.ExpectMsgAsync<GroupActor.Changed>(MaxWait)).Listing.State);

        var other = NewGroup(parent);
        await Ask(other, new GroupCall("g", ticket => new GroupInput.Delete(ticket)));
        Assert.Equal("g", (await parent.ExpectMsgAsync<GroupActor.Removed>(MaxWait)).Group);
        Assert.Null(await Describe(other));
    }

    [Fact]
    public async Task A_stopped_group_refuses_waiting_requests()
    {
        var group = NewGroup(CreateTestProbe());
        var join = Join();
        group.Tell(join);
        await Describe(group);
        group.Tell(PoisonPill.Instance);
        Assert.Equal(ErrorCode.NotCoordinator, (await join.Reply.WaitAsync(MaxWait)).Error);
    }

    [Fact]
    public async Task A_restored_member_that_sends_no_request_is_removed_after_one_session_timeout()
    {
        var stored = new StoredGroup("g");
        var rebalance = TimeSpan.FromSeconds(60);
        var session = TimeSpan.FromSeconds(10);
        var member = new StoredMember("m", null, "client", "/h", rebalance, session, default, default);
        stored.Apply(new OffsetsRecord.GroupStored("g", new GroupMetadata("consumer", 4, "range", "m", default, [member])));
        var (restored, start) = Group.Restore(
            stored, Environment.Settings, Environment.Time.GetUtcNow(), Environment.Metadata.Current);
        var group = CreateTestProbe().ChildActorOf(GroupActor.Props(restored, start, new(Epoch.Zero, Replica), Environment));
        Assert.Equal(GroupState.Stable, (await Describe(group))!.State);
        Scheduler.Advance(TimeSpan.FromSeconds(10.1));
        var append = await ExpectMsgAsync<AppendRequest>(MaxWait);
        Assert.Empty(Assert.Single(RecordsOf(append).OfType<OffsetsRecord.GroupStored>()).Metadata.Members);
    }

    /// <summary>Without timestamps.</summary>
    private static List<OffsetsRecord> RecordsOf(AppendRequest append)
    {
        var found = new List<OffsetsRecord>();
        using var records = RecordBatchReader.Open(append.Batch.Span, int.MaxValue);
        foreach (var record in records)
        {
            var read = OffsetsRecordCodec.Read(record.Key, record.Value, record.HasValue)!;
            found.Add(read is OffsetsRecord.OffsetCommitted it
                ? it with { Offset = it.Offset with { CommittedAt = default } }
                : read);
        }
        return found;
    }
}
