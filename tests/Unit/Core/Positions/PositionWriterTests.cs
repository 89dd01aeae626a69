using ActorBroker.Core.Positions;
using ActorBroker.Protocol;
using static ActorBroker.Core.Positions.PositionEffect;

namespace ActorBroker.Tests.Unit.Core.Positions;

/// <summary>Follows the rows of the machine's table.</summary>
public sealed class PositionWriterTests
{
    private readonly PositionWriter _writer = new(new Epoch(3), verifiesLog: true);

    [Fact]
    public void A_position_beyond_the_end_of_its_epoch_moves_back_and_is_stored()
    {
        _writer.ReadCompleted(ErrorCode.None, new(0, new(2), new(new(9), [])), new(Sequence: 5, new(1), ""));
        Assert.Equal([new FindEpochEnd(new(1))], Take());
        _writer.EpochEndFound(new(4));
        Assert.Equal([new FindEpochEnd(new(2))], Take());
        _writer.EpochEndFound(new(20));
        var loaded = Take().OfType<Opened>().Single().Position;
        Assert.Equal(new(20), loaded.DeliveredEnd);
        _writer.Attach(new OrderedPosition(loaded));

        var update = Store();

        Assert.Equal((new(4), 6), (update.Delta.Start, update.Sequence));
    }

    [Fact]
    public void One_write_is_in_flight_and_a_late_response_confirms_nothing()
    {
        var position = Open();
        position.MoveTo(new(1));
        var first = Store();
        position.MoveTo(new(2));
        _writer.Store(default);
        Assert.Empty(Take());

        _writer.Retry();
        var second = Store();
        _writer.WriteCompleted(ErrorCode.None, first.Sequence);
        Assert.Equal(0, _writer.StoredVersion);
        _writer.WriteCompleted(ErrorCode.None, second.Sequence);

        Assert.Equal((new(2), position.Version), (second.Delta.Start, _writer.StoredVersion));
    }

    [Fact]
    public void A_store_that_keeps_failing_is_reported_once()
    {
        Open().MoveTo(new(1));
        List<PositionEffect> effects = [];
        for (var attempt = 0; attempt < 200; attempt++)
        {
            _writer.WriteCompleted(ErrorCode.CoordinatorNotAvailable, Store().Sequence);
            effects.AddRange(Take());
            _writer.Retry();
        }

        Assert.Single(effects.OfType<Unavailable>());
        Assert.Equal(200, effects.OfType<RetryLater>().Count());
    }

    [Theory]
    [InlineData(ErrorCode.FencedLeaderEpoch)]
    [InlineData(ErrorCode.FencedStateEpoch)]
    [InlineData(ErrorCode.ProducerFenced)]
    public void A_fenced_writer_resigns_and_confirms_nothing(ErrorCode error)
    {
        Open().MoveTo(new(1));

        _writer.WriteCompleted(error, Store().Sequence);
        _writer.Retry();
        _writer.Store(default);

        Assert.Equal([new Resign()], Take());
        Assert.Equal(0, _writer.StoredVersion);
    }

    private OrderedPosition Open()
    {
        _writer.ReadCompleted(ErrorCode.None, new(0, Epoch.None, new(Offset.Zero, [])), LastUpdate.None);
        var position = new OrderedPosition(Take().OfType<Opened>().Single().Position);
        _writer.Attach(position);
        return position;
    }

    private PositionUpdate Store()
    {
        _writer.Store(default);
        return Assert.IsType<Write>(Assert.Single(Take())).Update;
    }

    private List<PositionEffect> Take()
    {
        List<PositionEffect> effects = [.. _writer.Effects];
        _writer.Effects.Clear();
        return effects;
    }
}
