using System.Text.RegularExpressions;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Server.Web;
using static ActorBroker.Tests.Support.GeneratedText;

namespace ActorBroker.Tests.Broker.Docs;

/// <summary>Generates the pages of configs in docs/reference, from the files in hocon and from the answers of a broker.</summary>
public sealed partial class ConfigPagesTests(WebFixture broker) : IClassFixture<WebFixture>
{
    [Theory]
    [InlineData("broker", "reference.conf")]
    [InlineData("client", "client.conf")]
    [InlineData("persistence", "persistence.conf")]
    public void The_page_has_the_keys_of_its_file(string kind, string file)
    {
        var sections = ConfFile.Read(file).GroupBy(key => (key.Section, key.Intro)).Select(section =>
            $"## {(kind == "persistence" ? "akka.persistence." : "")}{section.Key.Section}\n\n"
            + (section.Key.Intro.Length == 0 ? "" : $"{Linked(section.Key.Intro)}\n\n") + $"{ListOf(section)}\n");
        Verify($"{kind}-configs.md", ($"{kind} configs", string.Concat(sections)));
    }

    [Fact]
    public async Task The_page_has_the_configs_of_a_topic()
    {
        await broker.RunAsync("", "topics", "create", "orders");
        Verify("topic-configs.md", ("topic configs", await DescribeAsync(ConfigResourceType.Topic, "orders")));
    }

    [Fact]
    public async Task The_page_has_the_configs_of_a_group() =>
        Verify("group-configs.md", ("group configs", await DescribeAsync(ConfigResourceType.Group, "readers")));

    [Fact]
    public void The_page_of_differences_has_the_marked_keys_and_the_missing_apis() => Verify(
        "differences-from-kafka.md",
        ("api differences", KafkaApis.Differences()),
        ("broker differences", ListOf(ConfFile.Read("reference.conf").Where(Differs))),
        ("client differences", ListOf(ConfFile.Read("client.conf").Where(Differs))));

    private static bool Differs(ConfFile.Key key) => MarkOfDifference().IsMatch(key.Comment);

    private static string ListOf(IEnumerable<ConfFile.Key> keys) =>
        string.Concat(keys.Select(key => Entry(key.Name, key.Value, Linked(key.Comment))));

    /// <summary>Keys and defaults are too wide for a table, so each key is an item of a list.</summary>
    private static string Entry(string name, string? value, string meaning) =>
        $"- **{Code(name)}**{(string.IsNullOrEmpty(value) ? "" : $" = {Code(value)}")}{(meaning.Length == 0 ? "" : $"<br>{meaning}")}\n";

    private static string Linked(string comment) => PathOfPage().Replace(Plain(comment), "[$0](../$1)");

    private async Task<string> DescribeAsync(ConfigResourceType type, string name)
    {
        var configs = await new ConfigAdmin(broker.Client).DescribeAsync(type, name, CancellationToken.None);
        return string.Concat(
            from config in configs.OrderBy(config => config.Name, StringComparer.Ordinal)
            let source = BrokerKeyOf(config) is { } key ? $" Broker config: {Code(key)}." : ""
            select Entry(config.Name, config.Value, Linked(config.Documentation ?? "") + source));
    }

    /// <summary>A broker key without a value is no synonym in the answer, so the comment in reference.conf is asked first.</summary>
    private static string? BrokerKeyOf(DescribeConfigsResponse.Config config)
    {
        var keys = ConfFile.Read("reference.conf");
        var key = keys.Find(key => key.Comment.EndsWith($"Topic config: {config.Name}.", StringComparison.Ordinal))
            ?? keys.Find(key => config.Synonyms.Any(synonym => synonym.Name == key.Name));
        return key?.Name;
    }

    /// <summary>Phrases that mark a setting as different from Kafka's.</summary>
    [GeneratedRegex("Specific to ActorBroker|Unlike in Kafka|Kafka's default|whereas Kafka|Not implemented|ActorBroker always")]
    private static partial Regex MarkOfDifference();

    [GeneratedRegex(@"docs/([\w/-]+\.md)")]
    private static partial Regex PathOfPage();
}
