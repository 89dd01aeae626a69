using System.CommandLine;
using System.CommandLine.Help;
using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Server.Commands;
using ActorBroker.Tests.Broker.Server.Web;
using static ActorBroker.Tests.Support.GeneratedText;

namespace ActorBroker.Tests.Broker.Docs;

/// <summary>Generates the pages of APIs, metrics and commands in docs/reference.</summary>
public sealed partial class ReferencePagesTests
{
    /// <summary>The page describes an option only once if at least this number of commands have it.</summary>
    private const int CommonOptionUses = 20;

    [Fact]
    public void The_page_has_the_versions_of_each_api() => Verify("kafka-apis.md", ("apis", KafkaApis.Versions()));

    [Fact]
    public async Task The_page_has_the_metrics_of_the_broker_and_of_the_client()
    {
        var scraped = Description().Matches(await ScrapeAsync())
            .Select(metric => (string[])[Code(metric.Groups[1].Value), metric.Groups[3].Value, Plain(metric.Groups[2].Value)]);
        var instruments = InstrumentsOfClient().Select(each => (string[])[Code(each.Name), Code(each.Unit), Plain(each.Description)]);
        Verify(
            "metrics.md",
            ("broker metrics", Table(["Metric", "Type", "Description"], scraped.OrderBy(row => row[0], StringComparer.Ordinal))),
            ("client metrics", Table(["Metric", "Unit", "Description"], instruments.OrderBy(row => row[0], StringComparer.Ordinal))));
    }

    [Fact]
    public void The_page_has_each_command()
    {
        var root = Cli.Commands(new(Stream.Null, Stream.Null, TextWriter.Null, InIsTerminal: false, ErrorIsTerminal: false));
        var commands = Below(root, "").ToList();
        var common = commands.SelectMany(each => OptionsOf(each.Command)).GroupBy(option => (option.Name, option.Description))
            .Where(uses => uses.Count() >= CommonOptionUses).Select(uses => uses.First()).ToList();
        var overview = Table(
            ["Command", "Description"],
            commands.Where(each => !each.Path.Contains(' ')).Select(each => (string[])
                [$"[`{each.Path}`](#{each.Path})", Plain(each.Command.Description)]));
        var commonOptions = $"## Common options\n\n{Table(["Option", "Description"], common.Select(RowOf))}";
        Verify("cli.md", ("commands", overview + commonOptions + string.Concat(commands.Select(c => Describe(c.Path, c.Command, common)))));
    }

    private static async Task<string> ScrapeAsync()
    {
        var broker = new WebFixture { HasSchemaRegistry = true };
        await broker.InitializeAsync();
        try
        {
            // The registry's gauges appear once it has loaded.
            using (var registry = new Registry.RestClient(broker.Broker)) await registry.OkAsync("GET subjects");
            return await broker.Http.GetStringAsync("/metrics");
        }
        finally
        {
            await broker.DisposeAsync();
        }
    }

    private static IEnumerable<(string Path, Command Command)> Below(Command parent, string prefix) =>
        parent.Subcommands.Where(command => !command.Hidden)
            .SelectMany(command => Below(command, $"{prefix}{command.Name} ").Prepend((prefix + command.Name, command)));

    private static IEnumerable<Option> OptionsOf(Command command) =>
        command.Options.Where(option => !option.Hidden && option is not HelpOption);

    private static string Describe(string path, Command command, List<Option> common)
    {
        var text = $"{(path.Contains(' ') ? "###" : "##")} {path}\n\n{Plain(command.Description)}.\n\n";
        var options = OptionsOf(command).ToLookup(option => common.Any(c => (c.Name, c.Description) == (option.Name, option.Description)));
        var rows = command.Arguments.Where(argument => !argument.Hidden)
            .Select(argument => (string[])[Code(argument.Name), Plain(argument.Description)]).Concat(options[false].Select(RowOf)).ToList();
        if (rows.Count > 0) text += Table(["Argument or option", "Description"], rows);
        if (options[true].Any())
            text += $"[Common options](#common-options): {string.Join(", ", options[true].Select(option => Code(option.Name)))}.\n\n";
        var examples = string.Concat(Examples.Of(command).Select(example => $"    actorbroker {example}\n"));
        return examples.Length == 0 ? text : $"{text}{examples}\n";
    }

    private static string[] RowOf(Option option)
    {
        var type = Nullable.GetUnderlyingType(option.ValueType) ?? option.ValueType;
        var value = type == typeof(bool) ? "" : " " + (option.HelpName ?? (type.IsEnum ? string.Join('|', Enum.GetNames(type)) : "VALUE"));
        var names = option.Aliases.Order(StringComparer.Ordinal).Select(Code).Prepend(Code(option.Name + value));
        var namesDefault = option.Description?.Contains("default", StringComparison.Ordinal) == true;
        var shownDefault = !namesDefault && type != typeof(bool) && option.HasDefaultValue && option.GetDefaultValue() is IConvertible given
            ? $" (default: {Code($"{given}")})"
            : "";
        return [string.Join(", ", names), Plain(option.Description) + shownDefault];
    }

    private static List<Instrument> InstrumentsOfClient()
    {
        // These classes create their instruments when they are first used.
        Type[] types =
        [
            typeof(ClientTelemetry), typeof(ProducerMetrics), typeof(ConsumerMetrics), typeof(LocalStore),
            typeof(ActorBroker.Streams.Running.StreamsMetrics),
        ];
        foreach (var type in types) RuntimeHelpers.RunClassConstructor(type.TypeHandle);
        List<Instrument> instruments = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name == ClientTelemetry.Name) instruments.Add(instrument);
        };
        listener.Start();
        return instruments;
    }

    [GeneratedRegex(@"^# HELP (\S+) (.*)\n# TYPE \S+ (\w+)$", RegexOptions.Multiline)]
    private static partial Regex Description();
}
