using ActorBroker.Core.Positions;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Positions;

[Trait("Category", "Property")]
public sealed class RangeMapProperties
{
    /// <summary>The map grows to several chunks, and then larger changes remove and join them.</summary>
    [Fact]
    public void A_range_map_behaves_like_an_array_of_states() => Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), seed =>
    {
        const int Length = 2000;
        var random = new Random(seed);
        var map = new RangeMap();
        var model = new int[Length];
        for (var step = 1; step <= 2000; step++)
        {
            var first = random.Next(Length);
            var end = Math.Min(first + 1 + random.Next(step > 1700 && step % 20 == 0 ? 500 : 2), Length);
            var deliveries = (short)random.Next(3);
            map.Set(new(new(first), new(end - 1), DeliveryState.Available, deliveries, default, default));
            model.AsSpan(first..end).Fill(deliveries);
            if (step % 100 != 0) continue;

            var start = random.Next(step > 1700 ? Length : 10);
            map.RemoveBefore(new(start));
            model.AsSpan(..start).Clear();
            Assert.Equal(model, model.Select((_, offset) => map.TryFind(new(offset), out var range) ? range.Deliveries : 0));
            Assert.Equal(model.Where((state, offset) => state > 0 && (offset == 0 || model[offset - 1] != state)).Count(), map.Count);
            Assert.Equal(map.Count, map.From(new(0)).Count());
        }
    }).Check(Runs.Of(20));
}
