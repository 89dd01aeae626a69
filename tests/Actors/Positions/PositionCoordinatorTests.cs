using ActorBroker.Core.Groups;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal;
using ActorBroker.Leading;
using ActorBroker.Metadata;
using ActorBroker.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Tests.Actors.Appending;
using ActorBroker.Tests.Actors.Groups;
using Akka.Actor;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using static ActorBroker.Positions.PositionMessages;

namespace ActorBroker.Tests.Actors.Positions;

public sealed class PositionCoordinatorTests() : TestKit(TestDispatchers.Config)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    private static readonly PositionKey Key = new(OwnerKind.ShareGroup, "g", new TopicId(8), 0);
    private readonly PositionsEnvironment _environment = new(
        new BrokerId(1), OptionsLoader.Load().Settings, Metadata(), TestAppender.Of(), static _ => null, TimeProvider.System,
        NullLogger.Instance);

    private readonly PartitionLog _log = FakeReplica.NewLog(new(TopicImage.ShareGroupState, 0));

    [Fact]
    public void A_leader_does_not_overwrite_the_start_that_an_administrator_sets()
    {
        var (coordinator, replica) = Lead();
        Eventually(() => Create(coordinator) is ErrorCode.None);
        replica.Tell(new FakeReplica.Hold());
        coordinator.Tell(new ReplaceGroupPositions("g", [new(Key.Topic, 0, new(3))]), TestActor);
        coordinator.Tell(UpdateTo(start: 7), TestActor);
        replica.Tell(new FakeReplica.Release());
        Assert.Equal(ErrorCode.None, ExpectMsg<PositionWritten>(MaxWait).Error);
        Assert.Equal(ErrorCode.FencedStateEpoch, ExpectMsg<PositionWritten>(MaxWait).Error);
        Assert.Equal(new(3), Read(coordinator, leaderEpoch: 0).Position!.State.Start);
    }

    [Fact]
    public void A_new_leader_gets_the_state_whose_write_is_not_answered_yet()
    {
        var (coordinator, replica) = Lead();
        Eventually(() => Create(coordinator) is ErrorCode.None);
        replica.Tell(new FakeReplica.Hold());
        coordinator.Tell(UpdateTo(start: 9), TestActor);
        coordinator.Tell(new ReadPosition("g", Key.Topic, 0, new Epoch(1)), TestActor);
        replica.Tell(new FakeReplica.Release());
        Assert.Equal(ErrorCode.None, ExpectMsg<PositionWritten>(MaxWait).Error);
        Assert.Equal(new(9), ExpectMsg<PositionRead>(MaxWait).Position!.State.Start);
    }

    [Fact]
    public void The_next_coordinator_also_refuses_a_leader_that_was_replaced()
    {
        var (coordinator, _) = Lead();
        Eventually(() => Create(coordinator) is ErrorCode.None);
        Assert.Equal(ErrorCode.None, Read(coordinator, leaderEpoch: 1).Error);
        var (next, _) = Lead();
        Eventually(() => Write(next) is not ErrorCode.CoordinatorLoadInProgress);
        Assert.Equal(ErrorCode.FencedLeaderEpoch, Write(next));
    }

    [Fact]
    public void Of_two_leaders_that_found_no_state_the_second_one_does_not_overwrite_what_the_first_one_has_stored()
    {
        var (coordinator, _) = Lead();
        Eventually(() => Create(coordinator) is ErrorCode.None);
        Assert.Equal(ErrorCode.FencedStateEpoch, Create(coordinator, leaderEpoch: 1));
    }

    [Fact]
    public void A_deletion_that_the_log_refuses_can_be_repeated()
    {
        var (coordinator, replica) = Lead();
        Eventually(() => Create(coordinator) is ErrorCode.None);
        replica.Tell(new FakeReplica.Refuse(ErrorCode.NotEnoughReplicas));
        coordinator.Tell(new ReplaceGroupPositions("g", [new(Key.Topic, 0, Offset.None)]), TestActor);
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, ExpectMsg<PositionWritten>(MaxWait).Error);
        Assert.Single(List(coordinator).Positions);
        replica.Tell(new FakeReplica.Refuse(ErrorCode.None));
        Assert.Equal(ErrorCode.None, Write(coordinator));
        coordinator.Tell(new ReplaceGroupPositions("g", [new(Key.Topic, 0, Offset.None)]), TestActor);
        Assert.Equal(ErrorCode.None, ExpectMsg<PositionWritten>(MaxWait).Error);
        Assert.Empty(List(coordinator).Positions);
    }

    [Fact]
    public void A_write_is_checked_against_the_waiting_one_also_after_a_later_one_was_rejected()
    {
        var (coordinator, replica) = Lead();
        Eventually(() => Create(coordinator) is ErrorCode.None);
        replica.Tell(new FakeReplica.Hold());
        coordinator.Tell(new ReplaceGroupPositions("g", [new(Key.Topic, 0, new(3))]), TestActor);
        Eventually(() => _log.LogEndOffset == new Offset(2));
        replica.Tell(new FakeReplica.Refuse(ErrorCode.NotEnoughReplicas));
        coordinator.Tell(new ReadPosition("g", Key.Topic, 0, Epoch.Zero), TestActor);
        Assert.Equal(new(7), Assert.Single(List(coordinator).Positions).Start); // Only what the log has committed.

        replica.Tell(new FakeReplica.Release());
        Assert.Equal(ErrorCode.None, ExpectMsg<PositionWritten>(MaxWait).Error);
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, ExpectMsg<PositionRead>(MaxWait).Error);
        Assert.Equal(ErrorCode.FencedStateEpoch, Write(coordinator));
    }

    [Fact]
    public void A_write_with_an_unknown_outcome_is_refused_when_the_coordinator_stops()
    {
        var (coordinator, replica) = Lead();
        Eventually(() => Create(coordinator) is ErrorCode.None);
        replica.Tell(new FakeReplica.Refuse(ErrorCode.RequestTimedOut));
        Assert.Equal(ErrorCode.NotCoordinator, Write(coordinator));
    }

    [Fact]
    public void The_states_of_a_deleted_topic_are_deleted()
    {
        var (coordinator, _) = Lead();
        Eventually(() => Create(coordinator) is ErrorCode.None);
        var metadata = _environment.Metadata;
        metadata.Publish(metadata.Current.Apply(new MetadataDelta(1, [new MetadataEvent.TopicDeleted(Key.Topic)])));
        coordinator.Tell(new PositionCoordinator.OwnersRemoved([Key.Topic]));
        Assert.Null(Read(coordinator, leaderEpoch: 0).Position);
        var (next, _) = Lead(_environment with { Metadata = Metadata() });
        Eventually(() => Read(next, leaderEpoch: 0) is { Error: ErrorCode.None, Position: null });
    }

    [Fact]
    public void A_coordinator_deletes_the_states_of_topics_that_were_deleted_before_it_began()
    {
        var (coordinator, _) = Lead();
        Eventually(() => Create(coordinator) is ErrorCode.None);
        var (next, _) = Lead(_environment with { Metadata = new MetadataCache() });
        Eventually(() => Read(next, leaderEpoch: 0) is { Error: ErrorCode.None, Position: null });
    }

    [Fact]
    public void A_back_off_ends_in_time_also_if_no_leader_has_read_the_state_meanwhile()
    {
        var (coordinator, _) = Lead();
        Eventually(() => Create(coordinator) is ErrorCode.None);
        var waiting = new StoredRange(new(7), new(7), DeliveryState.Available, 1, TimeSpan.FromHours(3), DeadLetterCause.None);
        coordinator.Tell(UpdateTo(start: 7, waiting), TestActor);
        Assert.Equal(ErrorCode.None, ExpectMsg<PositionWritten>(MaxWait).Error);
        Assert.InRange(RestOf(Read(coordinator, leaderEpoch: 0)), 2.9, 3);
        var (next, _) = Lead(_environment with { Time = new FakeTimeProvider(DateTimeOffset.UtcNow.AddHours(2)) });
        PositionRead? read = null;
        Eventually(() => (read = Read(next, leaderEpoch: 0)).Error is ErrorCode.None);
        Assert.InRange(RestOf(read!), 0.9, 1);

        static double RestOf(PositionRead read) => read.Position!.State.Ranges[0].RetryAfter.TotalHours;
    }

    [Fact]
    public void The_deletion_of_an_orphan_is_retried_after_the_log_has_rejected_it()
    {
        var (coordinator, replica) = Lead();
        Eventually(() => Create(coordinator) is ErrorCode.None);
        replica.Tell(new FakeReplica.Refuse(ErrorCode.NotEnoughReplicas));
        var metadata = _environment.Metadata;
        metadata.Publish(metadata.Current.Apply(new MetadataDelta(1, [new MetadataEvent.TopicDeleted(Key.Topic)])));
        coordinator.Tell(new PositionCoordinator.OwnersRemoved([Key.Topic]));
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, Read(coordinator, leaderEpoch: 0).Error);

        replica.Tell(new FakeReplica.Refuse(ErrorCode.None));

        Eventually(() => List(coordinator).Positions.IsEmpty);
    }

    [Fact]
    public void A_position_is_not_created_for_an_owner_that_the_metadata_does_not_have()
    {
        var (coordinator, _) = Lead();
        Eventually(() => Create(coordinator) is ErrorCode.None);

        coordinator.Tell(new ReadPosition("", Key.Topic, 0, Epoch.Zero) { Kind = OwnerKind.Queue, InitialStart = Offset.Zero }, TestActor);

        Assert.Equal(ErrorCode.UnknownTopicId, ExpectMsg<PositionRead>(MaxWait).Error);
    }

    [Theory]
    [InlineData(true, 9)]
    [InlineData(false, 7)]
    public void The_next_coordinator_keeps_a_transactional_update_pending_until_its_marker(bool commits, long start)
    {
        var (coordinator, _) = Lead();
        Eventually(() => Create(coordinator) is ErrorCode.None);
        var update = new PositionUpdate(0, Epoch.Zero, 1, new(new(9), []));
        coordinator.Tell(new UpdatePosition(Key, update, new("id", new(3, 0), AddsPartition: true)), TestActor);
        Assert.Equal(ErrorCode.None, ExpectMsg<PositionWritten>(MaxWait).Error);

        var (next, _) = Lead();
        Eventually(() => Read(next, leaderEpoch: 0).Error is ErrorCode.UnstableOffsetCommit);
        next.Tell(new GroupInput.TransactionEnded(3, commits));

        Assert.Equal(new(start), Read(next, leaderEpoch: 0).Position!.State.Start);
    }

    private void Eventually(Func<bool> condition) => AwaitCondition(condition, MaxWait, TimeSpan.FromMilliseconds(20));

    private static MetadataCache Metadata()
    {
        var cache = new MetadataCache();
        cache.Publish(MetadataImage.Empty.Apply(
            new MetadataDelta(
                0, [new MetadataEvent.TopicCreated(new TopicImage("t", Key.Topic, [PartitionImage.New(0, [new BrokerId(1)])]))])));
        return cache;
    }

    private (IActorRef Coordinator, IActorRef Replica) Lead(PositionsEnvironment? environment = null)
    {
        var log = _log;
        var replica = Sys.ActorOf(Props.Create(() => new FakeReplica(log)));
        var leadership = new Leadership(Epoch.Zero, new LocalReplica(log.Partition, new TopicId(7), replica, TopicRecordRules.Default));
        return (CreateTestProbe().ChildActorOf(PositionCoordinator.Props(leadership, environment ?? _environment)), replica);
    }

    private GroupPositionsListed List(IActorRef coordinator)
    {
        coordinator.Tell(new ListGroupPositions("g"), TestActor);
        return ExpectMsg<GroupPositionsListed>(MaxWait);
    }

    private static UpdatePosition UpdateTo(long start, params StoredRange[] ranges) =>
        new(Key, new PositionUpdate(0, Epoch.Zero, 1, new(new(start), [.. ranges])), null);

    private ErrorCode Create(IActorRef coordinator, int leaderEpoch = 0)
    {
        coordinator.Tell(new CreateGroupPosition("g", Key.Topic, 0, StateOf(start: 7, leaderEpoch)), TestActor);
        return ExpectMsg<PositionWritten>(MaxWait).Error;
    }

    private ErrorCode Write(IActorRef coordinator)
    {
        coordinator.Tell(UpdateTo(start: 7), TestActor);
        return ExpectMsg<PositionWritten>(MaxWait).Error;
    }

    private PositionRead Read(IActorRef coordinator, int leaderEpoch)
    {
        coordinator.Tell(new ReadPosition("g", Key.Topic, 0, new Epoch(leaderEpoch)), TestActor);
        return ExpectMsg<PositionRead>(MaxWait);
    }

    private static StoredPosition StateOf(long start, int leaderEpoch) => new(0, new Epoch(leaderEpoch), new PositionState(new(start), []));
}
