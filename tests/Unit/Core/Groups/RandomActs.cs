using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Groups;

/// <summary>One step of a random test of a group.</summary>
/// <param name="Kind">0 to 99: decides what the client does, or what fails.</param>
/// <param name="Arg">0 to 99: decides the details.</param>
internal readonly record struct Act(int Kind, int Client, int Arg);

internal static class RandomActs
{
    /// <summary>Runs a thousand random lists of acts. A list that fails is shortened.</summary>
    /// <param name="assignments">So many must succeed: runs in which the group refuses all requests would prove nothing.</param>
    /// <param name="commits">The same for commits.</param>
    /// <param name="run">Returns how many assignments and commits have succeeded.</param>
    public static void Check(int clients, int assignments, int commits, Func<List<Act>, (int Assignments, int Commits)> run)
    {
        var act = from kind in Gen.Choose(0, 99)
                  from client in Gen.Choose(0, clients - 1)
                  from arg in Gen.Choose(0, 99)
                  select new Act(kind, client, arg);
        var acts = Arb.From(Gen.ListOf(act, 150).Select(each => each.ToList()), Halves);
        var total = (Assignments: 0, Commits: 0);
        FsCheck.Check.One(Runs.Of(1000), Prop.ForAll(acts, list =>
        {
            var done = run(list);
            total = (total.Assignments + done.Assignments, total.Commits + done.Commits);
        }));
        Assert.True(total.Assignments > assignments && total.Commits > commits, $"Only {total}");
    }

    private static IEnumerable<List<Act>> Halves(List<Act> acts)
    {
        for (var size = acts.Count / 2; size > 0; size /= 2)
            for (var at = 0; at + size <= acts.Count; at += size)
                yield return [.. acts.Take(at), .. acts.Skip(at + size)];
    }
}
