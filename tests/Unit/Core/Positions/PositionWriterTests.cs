using ActorBroker.Core.Positions;
using ActorBroker.Protocol;
using static ActorBroker.Core.Positions.PositionEffect;

namespace ActorBroker.Tests.Unit.Core.Positions;

/// <summary>Follows the rows of the machine's table.</summary>
public sealed class PositionWriterTests
{
    private readonly PositionWriter _writer = new(new Epoch(3), trustsResets: false);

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

    [Theory]
    [InlineData(1, 0, -1, null)] // An administrator has reset it.
    [InlineData(0, 0, -1, 2)] // A leader has created it.
    [InlineData(1, 0, 3, null)] // It was set in this leader's epoch.
    [InlineData(1, 0, 1, 1)] // A mirror or a restore has imported it.
    [InlineData(1, 5, 1, 1)]
    public void A_share_groups_position_is_checked_unless_an_administrator_has_just_set_it(
        int stateEpoch, long sequence, int updatedIn, int? checkedIn)
    {
        var writer = new PositionWriter(new Epoch(3), trustsResets: true);
        writer.ReadCompleted(ErrorCode.None, new(stateEpoch, new(2), new(new(9), [])), new(sequence, new(updatedIn), ""));
        Assert.Equal(checkedIn is null ? PositionWriter.States.Loaded : PositionWriter.States.Verifying, writer.State);
        Assert.Equal(checkedIn, writer.Effects.OfType<PositionEffect.FindEpochEnd>().SingleOrDefault()?.Epoch.Value);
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

        _writer.Retry(default);
        var second = Store();
        _writer.WriteCompleted(ErrorCode.None, first.Sequence);
        Assert.Equal(0, _writer.StoredVersion);
        _writer.WriteCompleted(ErrorCode.None, second.Sequence);

        Assert.Equal((new(2), position.Version), (second.Delta.Start, _writer.StoredVersion));
    }

    [Theory]
    [InlineData(ErrorCode.CoordinatorNotAvailable)]
    [InlineData(ErrorCode.RequestTimedOut)]
    public void A_store_that_keeps_failing_or_is_silent_is_reported_once_a_minute(ErrorCode error)
    {
        Open().MoveTo(new(1));
        List<PositionEffect> effects = [];
        for (var second = 0; second < 100; second++)
        {
            var update = Store();
            if (error is not ErrorCode.RequestTimedOut) _writer.WriteCompleted(error, update.Sequence);
            _writer.Retry(TimeSpan.FromSeconds(second));
            effects.AddRange(Take());
        }

        Assert.Equal([new(error), new(error)], effects.OfType<Unavailable>());
    }

    [Theory]
    [InlineData(ErrorCode.FencedLeaderEpoch)]
    [InlineData(ErrorCode.FencedStateEpoch)]
    [InlineData(ErrorCode.ProducerFenced)]
    public void A_fenced_writer_resigns_and_confirms_nothing(ErrorCode error)
    {
        Open().MoveTo(new(1));

        _writer.WriteCompleted(error, Store().Sequence);
        _writer.Retry(default);
        _writer.Store(default);

        Assert.Equal([new Resign(error)], Take());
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
