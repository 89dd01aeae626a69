using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Replication;

[Trait("Category", "Property")]
public sealed class KeySequencesTests
{
    /// <summary>The model copies all numbers for each batch, and keeps the copy only if each record's conditions hold.</summary>
    [Fact]
    public void A_batch_counts_as_a_whole_or_not_at_all() => Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), seed =>
    {
        var random = new Random(seed);
        var sequences = new KeySequences();
        var model = new long[3];
        var end = Offset.Zero;
        for (var key = 0u; key < model.Length; key++) sequences.Add(key, 0);
        for (var step = 0; step < 50; step++)
        {
            var after = model.ToArray();
            var batch = new KeyCondition[random.Next(1, 4)];
            var refused = default(int?);
            for (var i = 0; i < batch.Length; i++)
            {
                var key = random.Next(model.Length);
                var number = Math.Max(1, after[key] + random.Next(0, 6));
                var isMarker = random.Next(6) == 0;
                var headers = new KeyHeaders(isMarker ? 0 : number, isMarker ? number : 0, Near(after[key]), Near(end.Value + i));
                batch[i] = new(i, (uint)key, headers);
                if ((!isMarker && number <= after[key]) || !Holds(headers.ExpectedSequence, after[key])
                    || !Holds(headers.ExpectedOffset, end.Value + i)) refused ??= i;
                after[key] = number;
            }
            var error = sequences.Accept(batch, end);
            Assert.Equal(refused, error.IsNone ? null : error.Records[0].Index);
            if (refused is null)
            {
                model = after;
                end = end + batch.Length;
            }
        }

        long Near(long right) => random.Next(8) switch { 0 => right + 1, < 4 => right, _ => -1 };

        static bool Holds(long expected, long actual) => expected < 0 || expected == actual;
    }).Check(Runs.Of(100));
}
