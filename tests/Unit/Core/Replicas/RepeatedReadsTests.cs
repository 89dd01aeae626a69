using ActorBroker.Core.Replicas;

namespace ActorBroker.Tests.Unit.Core.Replicas;

public sealed class RepeatedReadsTests
{
    private readonly RepeatedReads _reads = new();
    private TimeSpan _now;

    [Fact]
    public void A_reader_that_is_stuck_is_noticed_while_others_move_on()
    {
        var isNoticed = false;
        for (var step = 0; step < 1000; step++)
        {
            _now += TimeSpan.FromMilliseconds(1);
            for (var reader = 1; reader <= 5; reader++) Assert.False(Read((reader * 10_000) + step, records: 1));
            if (step % 300 == 0) isNoticed |= Read(7, records: 100);
        }
        Assert.True(isNoticed);
    }

    [Fact]
    public void Consumers_that_read_the_same_new_records_are_not_stuck()
    {
        for (var offset = 0; offset < 100; offset++)
        {
            _now += TimeSpan.FromSeconds(1);
            for (var consumer = 0; consumer < 20; consumer++) Assert.False(Read(offset, records: 1));
        }
    }

    private bool Read(long from, int records)
    {
        var isRepeated = _reads.IsRepeated(new(from), _now);
        _reads.Sent(new(from), new(from + records));
        return isRepeated;
    }
}
