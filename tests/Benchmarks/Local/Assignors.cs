using System.Diagnostics;
using System.Globalization;
using ActorBroker.Protocol.Assignors;

namespace ActorBroker.Tests.Benchmarks.Local;

/// <summary>How long the assignors take, by members and partitions: for the first assignment of a group, and when a member joins.</summary>
internal static class Assignors
{
    private const int Topics = 10;

    public static void Run(TextWriter output)
    {
        output.WriteLine(
            "assignors: milliseconds for the first assignment, and when a member joins; the same if members subscribe to different topics");
        foreach (var (members, partitions) in new[] { (100, 1_000), (1_000, 10_000), (2_000, 20_000), (4_000, 40_000) })
        {
            foreach (var assignor in AssignorList.All)
            {
                var (first, joins) = Time(assignor, members, partitions, areEqual: true);
                var (firstMixed, joinsMixed) = Time(assignor, members, partitions, areEqual: false);
                output.WriteLine(string.Create(
                    CultureInfo.InvariantCulture,
                    $"  {members} members x {partitions} partitions, {assignor.Name}: "
                    + $"{first:F1}, {joins:F1}; {firstMixed:F1}, {joinsMixed:F1}"));
            }
        }
    }

    private static (double First, double Joins) Time(IAssignor assignor, int members, int partitions, bool areEqual)
    {
        AssignableTopic[] topics = [.. Enumerable.Range(0, Topics).Select(i => new AssignableTopic($"topic-{i}", partitions / Topics))];
        MemberSubscription[] all =
        [
            .. Enumerable.Range(0, members).Select(member => new MemberSubscription(
                $"member-{member}", null, [.. topics.Where((_, i) => areEqual || (i + member) % 3 > 0).Select(topic => topic.Name)], [])),
        ];
        var before = assignor.Assign(topics, all[1..]);
        MemberSubscription[] rejoined =
            [all[0], .. all[1..].Select(member => member with { Owned = before[member.MemberId], OwnedGeneration = 1 })];
        return (Time(() => assignor.Assign(topics, all)), Time(() => assignor.Assign(topics, rejoined)));
    }

    /// <returns>Milliseconds, median of five.</returns>
    private static double Time(Action work) => Enumerable.Range(0, 5).Select(_ =>
    {
        var started = Stopwatch.GetTimestamp();
        work();
        return Stopwatch.GetElapsedTime(started).TotalMilliseconds;
    }).Order().ElementAt(2);
}
