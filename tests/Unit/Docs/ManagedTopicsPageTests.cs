using ActorBroker.Core.Kinds;
using ActorBroker.Protocol;
using static ActorBroker.Tests.Support.GeneratedText;

namespace ActorBroker.Tests.Unit.Docs;

public sealed class ManagedTopicsPageTests
{
    private static readonly TopicKind[] Kinds = Enum.GetValues<TopicKind>();

    [Fact]
    public void The_page_has_the_table_of_topic_kinds()
    {
        var common = Kinds.Select(kind => TopicKinds.Of(kind).AdjustableConfigs.AsEnumerable()).Aggregate(Enumerable.Intersect).ToList();
        var operations = Table(
            ["Operation", .. Kinds.Select(kind => kind.Name())],
            Enum.GetValues<TopicOperation>().Select(string[] (operation) =>
                [$"{operation}", .. Kinds.Select(kind => CellOf(TopicKinds.Of(kind)[operation].Allowed))]));
        var configs = Table(
            ["Kind", "Fixed", "Set only at creation", "Can later be changed to", "Also adjustable"],
            from kind in Kinds
            where kind != TopicKind.Plain
            let rules = TopicKinds.Of(kind)
            select (string[])
            [
                kind.Name(), ListOf(rules.FixedConfigs.Select(config => $"{config.Key}={config.Value}")), ListOf(rules.InitialConfigs),
                ListOf(rules.SafeValues.Select(config => $"{config.Key}={config.Value}")), ListOf(rules.AdjustableConfigs.Except(common)),
            ]);
        Verify("managed-topics.md", ("operations", operations), ("configs", $"{configs}Adjustable for every kind: {ListOf(common)}."));
    }

    private static string CellOf(Allowed allowed) => allowed switch
    {
        Allowed.Anyone => "yes",
        Allowed.Owner => "owner",
        _ => "no",
    };

    private static string ListOf(IEnumerable<string> names) => string.Join(", ", names.Order(StringComparer.Ordinal).Select(Code));
}
