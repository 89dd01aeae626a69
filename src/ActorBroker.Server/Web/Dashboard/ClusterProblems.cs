using System.Globalization;
using ActorBroker.Server.Commands;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>What the dashboard's first lines say: the problems of brokers and partitions, then those of the programs that use
/// them.</summary>
internal static class ClusterProblems
{
    /// <summary>The lag that counts as a problem. A rebalance or a restart causes a shorter lag, which passes by itself.</summary>
    private static readonly TimeSpan LongLag = TimeSpan.FromMinutes(5);

    /// <summary>Further groups or topics with the same problem are only counted.</summary>
    private const int Named = 3;

    public static string[] Of(ClusterHistory history)
    {
        var behind = history.Groups.Values.Where(g => g.Lag.Records.Last > 0 && g.Lag.Seconds.Last >= LongLag.TotalSeconds)
            .Where(g => g.Listed.GroupId != DlqRedrive.Group)
            .OrderByDescending(g => g.Lag.Seconds.Last).ToList();
        // A group that reads the dead letters handles them, so only its lag is a problem.
        var dead = history.Topics.Values
            .Where(t => t.DeadLetters > 0 && !t.Readers.Exists(g => g.State is not ("Empty" or "Queue")))
            .OrderByDescending(t => t.DeadLetters).ToList();
        var failing = history.Groups.Values.Select(g => g.Owner).OfType<OwnerState>().Where(owner => owner.Problem is not null)
            .OrderBy(owner => owner.Name, StringComparer.Ordinal).ToList();
        return
        [
            .. history.Health!.Problems,
            .. Some(failing, "sinks or exchanges fail", owner => $"{owner.Noun} {owner.Name} fails: {owner.Problem}"),
            .. Some(behind, "groups are behind", g => string.Create(
                CultureInfo.InvariantCulture,
                $"{NameOf(g)} is {g.Lag.Seconds.Last / 60:N0} minutes behind{(g.Owner is null ? ": its page says what helps" : "")}")),
            .. Some(dead, "topics have dead letters", DeadLettersOf),
        ];
    }

    private static string DeadLettersOf(TopicHistory topic)
    {
        var command = $"actorbroker dlq show {Shell.Quote(topic.DisplayName)}";
        return string.Create(
            CultureInfo.InvariantCulture, $"topic {topic.DisplayName} has {topic.DeadLetters:N0} dead letters: `{command}` says why");
    }

    private static string NameOf(GroupHistory group) =>
        group.Owner is { } owner ? $"{owner.Noun} {owner.Name}" : $"group {group.Listed.GroupId}";

    private static IEnumerable<string> Some<T>(List<T> all, string rest, Func<T, string> problemOf) =>
        all.Take(Named).Select(problemOf).Concat(all.Count > Named ? [$"{all.Count - Named} more {rest}"] : []);
}
