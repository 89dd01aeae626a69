using ActorBroker.Core.Positions;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Core.Positions;

public sealed class PositionTableTests
{
    private static readonly PositionKey Key = TestStore.Key;

    private readonly TestStore _store = new();

    [Theory]
    [InlineData(0, "")]
    [InlineData(9, "the server is down")]
    public void A_snapshot_is_equal_after_a_round_trip(long sequence, string problem)
    {
        var stored = new StoredPosition(2, new(5), new(new(10),
        [
            new(new(10), new(19), DeliveryState.Available, 2, TimeSpan.FromSeconds(3), DeadLetterCause.None),
            new(new(20), new(20), DeliveryState.Archiving, 5, TimeSpan.Zero, DeadLetterCause.Rejected),
        ]));
        Assert.All(Enum.GetValues<OwnerKind>(), kind =>
        {
            var record = new PositionRecord.Snapshot(
                new(kind, "g", new(7), 3), stored, new(sequence, sequence > 0 ? new(4) : Epoch.None, problem));
            var (key, value) = PositionRecordCodec.Write(record);
            Assert.Equal(record, PositionRecordCodec.Read(key, value, hasValue: true));
        });
    }

    /// <summary>The position was stored by a clock that is far behind.</summary>
    [Theory]
    [InlineData(4, true)]
    [InlineData(5, false)]
    public void A_position_that_the_leader_after_a_loss_has_stored_does_not_point_into_the_loss(int storedInEpoch, bool isLost)
    {
        var stored = new StoredPosition(0, new(5), new(new(400), []));
        var position = new Position(new PositionRecord.Snapshot(Key, stored, new(Sequence: 1, new(storedInEpoch), "")), storedMs: 0);

        Assert.Equal(isLost, position.IsLost(new(new(Key.Topic, 0), new(5), End: new(300), AgeMs: 1000, ResumeAt: new(300)), 60_000));
    }

    [Theory]
    [InlineData(2, 1, false)]
    [InlineData(2, 2, true)]
    [InlineData(0, 1, true)]
    public void A_partition_is_added_if_an_earlier_position_of_the_group_did_not_know_it(int known, int partition, bool isAdded)
    {
        PositionKey first = new(OwnerKind.ShareGroup, "g", new(7), 0);
        var table = new PositionTable();
        Store(new PositionRecord.Snapshot(first, new(0, Epoch.Zero, new(Offset.Zero, [])), LastUpdate.None) { KnownPartitions = known });
        Store(table.Update(first, new(0, Epoch.Zero, Sequence: 1, new(new(5), [])), isTransactional: false, nowMs: 0).Record!);

        Assert.Equal(isAdded, table.IsAddedPartition(first with { Partition = partition }));
        Assert.False(table.IsAddedPartition(first with { Owner = "other", Partition = partition }));

        void Store(PositionRecord record)
        {
            var (key, value) = PositionRecordCodec.Write(record);
            table.Apply(PositionRecordCodec.Read(key, value, hasValue: true)!, storedMs: 0);
        }
    }

    /// <summary>These are the bytes of a release that had only share groups.</summary>
    [Fact]
    public void The_snapshot_of_a_share_group_keeps_its_format()
    {
        const string KeyBytes = "0000" + "000167" + "00000000000000000000000000000007" + "00000003";
        const string ValueBytes = "03e8" + "00000002" + "00000005" + "000000000000000a" + "01" + "00";
        var record = new PositionRecord.Snapshot(
            new(OwnerKind.ShareGroup, "g", new(7), 3), new(2, new(5), new(new(10), [])), LastUpdate.None);

        var (key, value) = PositionRecordCodec.Write(record);

        Assert.Equal((KeyBytes, ValueBytes), (Convert.ToHexStringLower(key), Convert.ToHexStringLower(value!)));
    }

    [Fact]
    public void Ranges_with_a_gap_are_rejected()
    {
        var state = new PositionState(new(10), [StoredRange.Of(new(11), new(20), DeliveryState.Acknowledged)]);
        var (key, value) = PositionRecordCodec.Write(new PositionRecord.Snapshot(Key, new(0, Epoch.Zero, state), LastUpdate.None));
        Assert.Throws<WireException>(() => PositionRecordCodec.Read(key, value, hasValue: true));
    }

    [Fact]
    public void A_back_off_continues_while_no_leader_has_the_partition()
    {
        _store.Read();
        _store.NowMs = 10_000;
        _store.Update(Update(1, 0, new StoredRange(default, default, DeliveryState.Available, 1, TimeSpan.FromSeconds(3), default)));

        Assert.Equal([3, 2, 1, 0], new[] { 9_000, 11_000, 12_000, 16_000 }.Select(nowMs =>
        {
            _store.NowMs = nowMs;
            return _store.Table.Positions[Key].SnapshotAt(Key, nowMs).Stored.State.Ranges[0].RetryAfter.TotalSeconds;
        }));
    }

    [Fact]
    public void A_back_off_does_not_grow_if_it_was_stored_while_the_clock_was_ahead()
    {
        _store.Read();
        _store.Update(Update(1, 0, [.. Enumerable.Range(0, 20).Select(i => BackedOff(2 * i, TimeSpan.Zero))]));
        var nowMs = _store.NowMs;
        _store.NowMs += (long)TimeSpan.FromDays(20).TotalMilliseconds;
        _store.Update(Update(2, 0, BackedOff(0, TimeSpan.FromSeconds(3))));

        var position = _store.Table.Positions[Key];
        Assert.NotEqual(0, position.Deltas);
        Assert.Equal(TimeSpan.FromSeconds(3), position.SnapshotAt(Key, nowMs).Stored.State.Ranges[0].RetryAfter);

        static StoredRange BackedOff(long offset, TimeSpan delay) =>
            new(new(offset), new(offset), DeliveryState.Available, 1, delay, default);
    }

    [Fact]
    public void The_writer_of_a_deleted_position_does_not_overwrite_a_new_one_with_the_same_epoch()
    {
        _store.Commit(_store.Table.Reset(Key, new(5), Epoch.None));
        var epoch = _store.Read().Stored.Epoch;
        foreach (var record in _store.Table.Delete(Key).ToList()) _store.Commit(record);
        _store.Commit(_store.Table.Reset(Key, new(90), Epoch.None));

        Assert.Equal(ErrorCode.FencedStateEpoch, _store.Update(Update(1, start: 5) with { Epoch = epoch }));
    }

    [Fact]
    public void Owners_of_different_kinds_never_share_a_position()
    {
        _store.Read();
        _store.Update(Update(1, start: 5));
        foreach (var record in _store.Table.Delete(Key with { Kind = OwnerKind.ShareGroup }).ToList()) _store.Commit(record);
        _store.Compact(new(1));
        _store.Recover();

        Assert.Equal(new(5), _store.Read().Stored.State.Start);
    }

    [Fact]
    public void A_delayed_write_does_not_undo_a_later_one()
    {
        _store.Read();
        Assert.Equal(ErrorCode.None, _store.Update(Update(2, start: 9)));
        _store.Recover();

        Assert.Equal(ErrorCode.FencedStateEpoch, _store.Update(Update(1, start: 4)));
    }

    [Theory]
    [InlineData(true, 9)]
    [InlineData(false, 0)]
    public void A_transactional_update_takes_effect_only_with_its_commit(bool commits, long start)
    {
        _store.Read();
        _store.Table.Apply(_store.Table.Update(Key, Update(2, start: 9), isTransactional: true, 0).Record!, 0, producerId: 3);

        Assert.Equal(ErrorCode.UnstableOffsetCommit, _store.Table.Read(Key, Epoch.Zero, Offset.Zero, 0, out _).Error);
        Assert.Equal(ErrorCode.FencedStateEpoch, _store.Update(Update(1, start: 4)));
        _store.Table.EndTransaction(producerId: 3, commits);
        Assert.Equal(new(start), _store.Read().Stored.State.Start);
    }

    [Fact]
    public void A_reset_wins_over_an_open_transaction_and_fences_its_writer()
    {
        _store.Read();
        _store.Table.Apply(_store.Table.Update(Key, Update(1, start: 9), isTransactional: true, 0).Record!, 0, producerId: 3);

        _store.Commit(_store.Table.Reset(Key, new(2), Epoch.Zero));
        _store.Table.EndTransaction(producerId: 3, commits: true);

        Assert.Equal(ErrorCode.FencedStateEpoch, _store.Update(Update(2, start: 10)));
        Assert.Equal(new(2), _store.Read().Stored.State.Start);
    }

    /// <summary>The leader in between may have had a truncated log, and have failed before it could move the position back.</summary>
    [Fact]
    public void A_read_does_not_change_the_epoch_in_which_the_offsets_are_valid()
    {
        _store.Read();
        _store.Update(Update(1, start: 9));
        _store.Read(leaderEpoch: 1);
        _store.Recover();

        var found = _store.Read(leaderEpoch: 2);

        Assert.Equal((new Epoch(1), Epoch.Zero), (found.Stored.LeaderEpoch, found.Last.LeaderEpoch));
    }

    [Fact]
    public void An_earlier_leader_can_neither_write_nor_reset()
    {
        _store.Read(leaderEpoch: 1);

        Assert.Equal(ErrorCode.FencedLeaderEpoch, _store.Update(Update(1, start: 4)));
        Assert.Equal(ErrorCode.FencedLeaderEpoch, _store.Table.Reset(Key, new(2), Epoch.Zero).Error);
    }

    /// <summary>The run is long enough for several snapshots of the largest position, so they are part of the average.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(40)]
    [InlineData(4_000)]
    [InlineData(14_000)]
    [Trait("Category", "Slow")]
    public void The_bytes_per_acknowledgement_do_not_depend_on_the_outstanding_messages(int outstanding)
    {
        const int Acknowledgements = 20_000;
        var finished = new QueuePosition(new(_store.Read().Stored.State, "", Epoch.None));
        var sequence = 0;
        for (var i = 0; i < outstanding; i++) finished.Finish(new((2 * i) + 1), new((2 * i) + 2));
        Store();
        var before = _store.WrittenBytes;

        for (var offset = new Offset(2 * outstanding); offset.Value < (2 * outstanding) + Acknowledgements; offset += 1)
        {
            finished.Finish(offset, offset + 1);
            Store();
        }

        Assert.InRange((_store.WrittenBytes - before) / Acknowledgements, 1, 300);

        void Store()
        {
            Assert.Equal(ErrorCode.None, _store.Update(new(0, Epoch.Zero, ++sequence, finished.BeginWrite(default))));
            finished.ConfirmWrite();
        }
    }

    [Fact]
    public void A_read_does_not_change_the_epoch_in_which_a_group_has_created_its_position()
    {
        var table = new PositionTable();
        var key = new PositionKey(OwnerKind.ShareGroup, "g", new(7), 0);
        table.Apply(table.Create(key, new(0, new(2), new(new(100), []))).Record!, storedMs: 0);
        table.Apply(table.Read(key, new(3), Offset.None, nowMs: 0, out _).Record!, storedMs: 0); // The response is lost.

        table.Read(key, new(3), Offset.None, nowMs: 0, out var found);

        Assert.Equal(new Epoch(2), found!.Last.LeaderEpoch);
    }

    private static PositionUpdate Update(long sequence, long start, params StoredRange[] ranges) =>
        new(0, Epoch.Zero, sequence, new(new(start), [.. ranges]));
}
