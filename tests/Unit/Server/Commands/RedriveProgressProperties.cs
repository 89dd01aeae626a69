using ActorBroker.Protocol;
using ActorBroker.Server.Commands;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Server.Commands;

public sealed class RedriveProgressProperties
{
    [Fact]
    [Trait("Category", "Property")]
    public void The_stored_progress_knows_each_dead_letter_and_its_position_is_the_first_pending_one() =>
        Prop.ForAll<bool[], byte>((pending, start) =>
        {
            var built = Build(pending, start);
            var progress = RedriveProgress.Parse(built.Position, built.ToMetadata());
            var end = start + pending.Length;
            Assert.Equal([.. pending, true], Enumerable.Range(start, pending.Length + 1).Select(offset => progress.IsPending(new(offset))));
            Assert.Equal(pending.Count(each => each) + 3, progress.CountPending(0, end + 3));
            Assert.Equal(start + pending.TakeWhile(each => !each).Count(), progress.Position.Value);
        }).Check(Runs.Of(200));

    [Fact]
    [Trait("Category", "Property")]
    public void Runs_without_gaps_are_exactly_the_pending_dead_letters_and_joined_runs_cover_them() => Prop.ForAll<bool[]>(pending =>
    {
        var expected = pending.Index().Where(each => each.Item).Select(each => each.Index).ToList();
        Assert.Equal(expected, OffsetsIn(maxGap: 0));
        Assert.Equal(expected, OffsetsIn(maxGap: 2).Where(offset => pending[offset]));

        IEnumerable<int> OffsetsIn(long maxGap) => Build(pending, start: 0).PendingRuns(Offset.Zero, new(pending.Length), maxGap)
            .SelectMany(run => Enumerable.Range((int)run.Start.Value, (int)(run.End - run.Start)));
    }).Check(Runs.Of(200));

    [Fact]
    [Trait("Category", "Property")]
    public void Foreign_metadata_never_makes_a_redrive_skip_a_dead_letter() => Prop.ForAll<byte[], string>((bytes, text) =>
    {
        foreach (var metadata in new[] { Convert.ToBase64String(bytes), text, Build([true, false, true], start: 0).ToMetadata() })
            Assert.Equal(10, RedriveProgress.Parse(new(1000), metadata).CountPending(0, 1010));
    }).Check(Runs.Of(200));

    [Fact]
    public void Ten_thousand_dead_letters_of_two_origins_in_random_order_fit_into_the_metadata() => Assert.InRange(
        Build(new Random(1).GetItems([true, false], 10_000), start: 0).ToMetadata().Length, 1, RedriveProgress.MaxMetadataLength);

    [Fact]
    public void A_shortened_progress_fits_and_skips_no_pending_dead_letter()
    {
        var pending = new Random(1).GetItems([true, false], 50_000);
        var progress = Build(pending, start: 0).Shortened();
        Assert.InRange(progress.ToMetadata().Length, 1, RedriveProgress.MaxMetadataLength);
        Assert.DoesNotContain(pending.Index(), each => each.Item && !progress.IsPending(new(each.Index)));
    }

    private static RedriveProgress Build(bool[] pending, int start)
    {
        var builder = new RedriveProgress.Builder();
        for (var i = 0; i < pending.Length; i++) builder.Add(new Offset(start + i), pending[i]);
        return builder.Build(new Offset(start + pending.Length));
    }
}
