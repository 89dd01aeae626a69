using ActorBroker.Core.Exchanges;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Core.Positions;

namespace ActorBroker.Tests.Unit.Core.Exchanges;

public sealed class LaggingQueuesTests
{
    private static readonly TimeSpan Later = TimeSpan.FromMinutes(1);
    private static readonly QueueImage Queue = new("q", new(1), "/", "q", new(0), "alice", "", new(), "");

    private readonly Forwarding _forwarding = new();
    private readonly OrderedPosition _position = new(new(new(new(5), []), "", Epoch.None));

    public LaggingQueuesTests()
    {
        Respond();
        _forwarding.Loaded(_position);
        _forwarding.Routed(new(9), hasRecords: true, needsPublisher: true);
        _forwarding.TargetsChecked(problem: null);
        Assert.True(Lagging.TryAdd(Queue, new(7), TimeSpan.Zero));
        _forwarding.Published();
        _forwarding.Written(isDone: true);
    }

    private LaggingQueues Lagging => _forwarding.Lagging;

    [Fact]
    public void The_stored_position_starts_at_the_lagging_queue_and_the_next_leader_continues_at_both_offsets()
    {
        var store = new TestStore();
        store.Read();
        Assert.Equal(ErrorCode.None, store.Update(new(0, Epoch.Zero, 1, _position.BeginWrite(default))));
        store.Recover();

        var found = store.Read(leaderEpoch: 1);
        var position = new OrderedPosition(new(found.Stored.State, "", Epoch.Zero) { Lagging = found.Last.Lagging });
        var restored = new LaggingQueues();
        restored.Restore(position, [Queue]);
        Assert.Equal((7, 9, 7), (found.Stored.State.Start.Value, position.Offset.Value, restored.TakeDue(Later)!.Next.Value));
    }

    [Fact]
    public void A_delta_has_the_lagging_queues_after_a_round_trip()
    {
        var (key, value) = PositionRecordCodec.Write(
            new PositionRecord.Delta(TestStore.Key, 0, new(0, Epoch.Zero, 1, _position.BeginWrite(default))));
        var delta = Assert.IsType<PositionRecord.Delta>(PositionRecordCodec.Read(key, value, hasValue: true));
        Assert.Equal(new LaggingTarget(Queue.Id, new(7)), Assert.Single(delta.Update.Delta.Lagging!));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_next_leader_forgets_a_deleted_queue_and_truncated_records(bool isDeleted)
    {
        var delta = _position.BeginWrite(default);
        var position = new OrderedPosition(
            new(new(delta.Start, delta.Ranges), "", Epoch.Zero) { Lagging = delta.Lagging, ValidEnd = new(isDeleted ? 9 : 6) });
        var restored = new LaggingQueues();
        restored.Restore(position, isDeleted ? [] : [Queue]);
        restored.SaveTo(position);
        Assert.Equal((0, 0), (restored.Count, position.Lagging.Length));
    }

    [Fact]
    public void A_queue_that_has_caught_up_changes_the_position_only_after_the_commit()
    {
        var version = _position.Version;
        _forwarding.Stored(version);
        Lagging.EndTurn(Lagging.TakeDue(Later)!, new(9), isFull: false, _forwarding.RoutedEnd, Later);
        _forwarding.SaveLagging();
        Assert.Equal((true, version), (Lagging.Contains(Queue.Id), _position.Version));

        Respond();
        _forwarding.SaveLagging();
        Assert.Equal((false, 9), (Lagging.Contains(Queue.Id), _position.BeginWrite(default).Start.Value));
    }

    [Fact]
    public void The_progress_of_a_queue_is_saved_while_the_next_round_waits_for_a_target()
    {
        _forwarding.Stored(_position.Version);
        Respond();
        _forwarding.Routed(new(12), hasRecords: true, needsPublisher: false);
        _forwarding.TargetsChecked("a topic has no leader");
        Assert.Equal(Forwarding.States.Checking, _forwarding.State);

        Lagging.EndTurn(Lagging.TakeDue(Later)!, new(8), isFull: true, _forwarding.RoutedEnd, Later);
        _forwarding.SaveLagging();
        Assert.Equal((8, 9), (_position.BeginWrite(default).Start.Value, _position.Offset.Value));
    }

    [Fact]
    public void Thousands_of_full_queues_pause_for_longer()
    {
        for (var id = 2u; id <= 10_000; id++) Lagging.TryAdd(Queue with { Id = new(id) }, new(7), Later);
        for (var turn = 0; turn < 12; turn++)
            Lagging.EndTurn(Lagging.TakeDue(Later)!, new(7), isFull: true, _forwarding.RoutedEnd, TimeSpan.Zero);
        Assert.Equal(TimeSpan.FromSeconds(40), Lagging.NextDue);
    }

    [Fact]
    public void The_pause_of_a_queue_that_stays_full_doubles_up_to_its_limit()
    {
        foreach (var ms in (int[])[40, 80, 160, 320, 640, 1280, 2560, 4000, 4000])
        {
            Lagging.EndTurn(Lagging.TakeDue(Later)!, new(7), isFull: true, _forwarding.RoutedEnd, TimeSpan.Zero);
            Assert.Equal(TimeSpan.FromMilliseconds(ms), Lagging.NextDue);
            Assert.Null(Lagging.TakeDue(TimeSpan.Zero));
        }

        Lagging.EndTurn(Lagging.TakeDue(Later)!, new(8), isFull: false, _forwarding.RoutedEnd, TimeSpan.Zero);
        Assert.Equal(TimeSpan.Zero, Lagging.NextDue);
    }

    [Fact]
    public void The_number_of_lagging_queues_is_limited()
    {
        for (var id = 2u; Lagging.TryAdd(Queue with { Id = new(id) }, new(7), TimeSpan.Zero);) id++;
        Assert.Equal(LaggingQueues.MaxCount, Lagging.Count);
    }

    private void Respond() => _forwarding.CoordinatorResponded(ErrorCode.None, new(1, 0), TimeSpan.Zero);
}
