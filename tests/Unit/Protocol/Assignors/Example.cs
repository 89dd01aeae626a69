using ActorBroker.Protocol;
using ActorBroker.Protocol.Assignors;

namespace ActorBroker.Tests.Unit.Protocol.Assignors;

/// <summary>Input and output of an assignor as text.</summary>
internal static class Example
{
    private static readonly string[] RackNames = ["a", "b", "c", "d"];

    /// <param name="text">Name and number of partitions: <c>"t:3 u:1"</c>.</param>
    /// <param name="racks">The n-th partition of all topics has its replicas on the n-th and the following of these racks; 0: none is
    /// known.</param>
    public static AssignableTopic[] Topics(string text, int racks = 0, int replicas = 0)
    {
        var n = 0;
        return [.. Words(text, ' ').Select(topic => topic.Split(':')).Select(topic => new AssignableTopic(topic[0], int.Parse(topic[1]))
        {
            Racks = racks == 0 ? [] : [.. Enumerable.Range(0, int.Parse(topic[1])).Select(_ => RacksFrom(n++))],
        })];

        HashSet<string> RacksFrom(int first) => [.. Enumerable.Range(first, replicas).Select(i => RackNames[i % racks])];
    }

    /// <param name="text">Id, topics, and optional values: <c>"m t,u owns=t0,u1 generation=3 instance=i rack=a; n t"</c>.</param>
    public static List<MemberSubscription> Members(string text) => [.. Words(text, ';').Select(member =>
    {
        var words = Words(member, ' ');
        string Value(string name) =>
            words.FirstOrDefault(word => word.StartsWith(name + "=", StringComparison.Ordinal))?[(name.Length + 1)..] ?? "";
        return new MemberSubscription(words[0], Value("instance") is { Length: > 0 } instance ? instance : null, Words(words[1], ','),
            [.. Words(Value("owns"), ',').Select(p => new TopicPartition(p[..^1], p[^1] - '0'))],
            Value("generation") is { Length: > 0 } generation ? int.Parse(generation) : 1)
        {
            Rack = Value("rack") is { Length: > 0 } rack ? rack : null,
        };
    })];

    /// <returns>The partitions of each member, in the order of their ids: <c>"t0 t1 | u0"</c>.</returns>
    public static string Text(IReadOnlyDictionary<string, List<TopicPartition>> assignment) =>
        string.Join(" | ", assignment.OrderBy(each => each.Key, StringComparer.Ordinal).Select(each =>
            string.Join(' ', each.Value.Select(p => $"{p.Topic}{p.Partition}").Order(StringComparer.Ordinal))));

    private static string[] Words(string text, char separator) =>
        text.Split(separator, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
