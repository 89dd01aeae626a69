using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Core.Positions;

namespace ActorBroker.Tests.Unit.Core.Queues;

/// <summary>A durable queue with priorities at its limits. <see cref="PriorityProperties"/> covers its normal work.</summary>
public sealed class ScanningCursorTests
{
    private static readonly QueueSettings Settings = new(DeadLetterExchange: "x") { MaxPriority = 1 };

    private readonly TestStore _store = new();
    private readonly List<byte> _log = [];
    private Offset _end;
    private QueuePosition _position;
    private Backlog _backlog;
    private QueueCursor _cursor;

    public ScanningCursorTests() => (_position, _backlog, _cursor) = Lead(epoch: 0);

    [Fact]
    public void At_the_limit_of_unfinished_messages_a_lower_priority_makes_room_for_a_higher_one()
    {
        _cursor.MaxInFlight = 2;
        Append(count: 2, isHigh: false);
        Append(count: 1, isHigh: true);
        Scan();

        Assert.Equal(0, AcceptFirst());
        _cursor.Load(Read(_cursor.BeginLoad(1000)), 1000);
        Assert.Equal((2, 1), (AcceptFirst(), AcceptFirst()));
    }

    [Fact]
    public void A_dead_letter_of_an_earlier_leader_neither_waits_for_its_level_nor_is_purged()
    {
        Append(count: 3, isHigh: false);
        Scan();
        _backlog.RemoveFirst();
        _backlog.RemoveFirst();
        _backlog.Settle(_backlog.RemoveFirst(), Settlement.Reject);
        _cursor.UpdatePosition();
        Assert.Equal(ErrorCode.None, _store.Update(new(0, new(0), _store.Read(0).Last.Sequence + 1, _position.BeginWrite(default))));
        (_position, _backlog, _cursor) = Lead(epoch: 1);

        Scan(loadBytes: 1);
        Assert.Equal((2, 1), (_backlog.Count, _backlog.DeadLetters));
        _backlog.Purge();
        _cursor.SkipTo(_end);
        _cursor.UpdatePosition();
        Assert.Equal(2, _position.Start.Value);
    }

    [Fact]
    public void Waiting_dead_letters_have_the_lowest_limit()
    {
        _cursor.MaxInFlight = long.MaxValue;
        Append(InFlightLimit.Lowest, isHigh: false);
        Scan();
        Assert.True(_cursor.HasRoom);
        while (_backlog.TryPeek(out _)) _backlog.GiveUp(_backlog.RemoveFirst(), DeadLetterReason.MaxLength);
        Assert.False(_cursor.HasRoom);
    }

    [Fact]
    public void A_peek_does_not_dead_letter_a_message_that_exceeds_a_lowered_delivery_limit()
    {
        Append(count: 1, isHigh: false);
        Scan();
        _backlog.Settle(_backlog.RemoveFirst(), Settlement.Requeue);
        _backlog.Configure(Settings with { DeliveryLimit = 0 });
        _backlog.Settle(_backlog.RemoveFirst(), Settlement.Unsent);
        Assert.Equal((1, 0), (_backlog.Count, _backlog.DeadLetters));
    }

    private (QueuePosition, Backlog, QueueCursor) Lead(int epoch)
    {
        var backlog = new Backlog(Settings, isDurable: true);
        var position = new QueuePosition(new(_store.Read(epoch).Stored.State, "", Epoch.None), backlog.Levels.Length);
        return (position, backlog, QueueCursor.For(Settings, position, backlog, Offset.Zero));
    }

    private void Append(int count, bool isHigh)
    {
        using var batch = new RecordBatchBuilder(new() { BaseOffset = _end });
        RecordHeader[] headers = isHigh ? [new("amqp-priority", "1"u8.ToArray())] : [];
        for (var i = 0; i < count; i++) batch.Append(0, OptionalBytes.Null, new byte[10], headers);
        _log.AddRange(batch.Build());
        _end += count;
    }

    private TestPull Read(Offset from) => new([.. _log], _end, from, maxBatches: 10);

    private void Scan(int loadBytes = 100 << 20) => _cursor.Count(Read(_cursor.Counted), loadBytes);

    private long AcceptFirst()
    {
        Assert.True(_backlog.TryPeek(out var first));
        _backlog.Settle(_backlog.RemoveFirst(), Settlement.Accept);
        _cursor.UpdatePosition();
        return first.Offset.Value;
    }
}
