using System.CommandLine;
using System.CommandLine.Parsing;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>The commands and flags that the dashboard may run. Anything that is not listed is rejected, so a new flag that reads a file of
/// the broker's machine, or connects to another machine, is safe by default.</summary>
internal static class DashboardCommands
{
    private const string DeadLetterOptions = "--vhost --origin --group --reason --key --since --until --offsets --cause";
    private const string OffsetTargets = "--topic --to-earliest --to-latest --to-offset --to-datetime --shift-by --execute";
    private const string AclResources = "--topic --group --transactional-id --subject --cluster";
    private const string AclEntries = $"{AclResources} --resource-pattern-type --operation "
        + "--allow-principal --deny-principal --allow-host --deny-host";
    private const string QuotaEntities = "--user --user-defaults --client-id --client-defaults --ip --ip-defaults";

    /// <summary>The commands that change nothing with any of their listed flags.</summary>
    private static readonly Dictionary<string, string> Queries = new()
    {
        ["acls check"] = $"{AclResources} --principal --operation --host",
        ["acls denials"] = "--principal",
        ["acls list"] = "",
        ["backup status"] = "",
        ["cluster voters"] = "",
        ["configs describe"] = "--all",
        ["connections list"] = "--protocol --user",
        ["dlq show"] = $"{DeadLetterOptions} --pending --values --max-messages",
        ["dlq summary"] = "--vhost",
        ["mirror status"] = "",
        ["queues describe"] = "--vhost",
        ["queues peek"] = "--vhost --max-messages",
        ["quotas describe"] = "",
        ["schemas describe"] = "--deleted",
        ["schemas diff"] = "--from --to",
        ["schemas get"] = "",
        ["schemas list"] = "--details --filter --skip --limit",
        ["sinks describe"] = "",
        ["sinks list"] = "",
        ["streams describe"] = "",
        ["streams list"] = "",
        ["topics reassign"] = "--list", // Without another flag, the command can only list.
        ["users list"] = "",
    };

    private static readonly Dictionary<string, string> Changes = new()
    {
        ["acls add"] = AclEntries,
        ["acls remove"] = AclEntries,
        ["cluster add-voter"] = "",
        ["cluster decommission"] = "--cancel",
        ["cluster remove-voter"] = "",
        ["configs alter"] = "--add --delete",
        ["connections close"] = "--reason",
        ["dlq discard"] = $"{DeadLetterOptions} --all --dry-run",
        ["dlq redrive"] = $"{DeadLetterOptions} --to --edit --dry-run",
        ["exchanges reset-offsets"] = OffsetTargets,
        ["groups delete"] = "",
        ["groups reset-offsets"] = $"{OffsetTargets} --all-topics --dry-run",
        ["log accept-loss"] = "--all --partition --execute",
        ["mirror delete"] = "",
        ["mirror pause"] = "",
        ["mirror promote"] = "--topic --force",
        ["mirror resume"] = "",
        ["mirror verify"] = "", // It changes nothing, but takes longer than a query may.
        ["produce"] = "--input-format --partition",
        ["queues declare"] = "--vhost --argument",
        ["queues delete"] = "--vhost",
        ["queues move"] = "--vhost --max-messages",
        ["queues publish"] = "--vhost --header",
        ["queues purge"] = "--vhost",
        ["quotas alter"] = $"{QuotaEntities} --add --delete",
        ["sinks delete"] = "",
        ["sinks reset-offsets"] = OffsetTargets,
        ["streams reset"] = "--step --execute",
        ["topics alter"] = "--partitions --replication-factor",
        ["topics create"] = "--partitions --replication-factor --config",
        ["topics delete"] = "",
        ["topics delete-records"] = "--partition --all --before-offset --before-time --execute",
        ["topics elect-leaders"] = "--partition",
        ["topics reassign"] = "--partition --replica-assignment --cancel",
        ["users delete"] = "",
        ["users set"] = "",
    };

    /// <summary>All commands with their flags.</summary>
    public static IEnumerable<(string Command, string[] Flags)> All =>
        Queries.Concat(Changes).Select(each => (each.Key, each.Value.Split(' ', StringSplitOptions.RemoveEmptyEntries)));

    /// <summary>Checks what the parser has understood and not the words, so that no alias or spelling gets past the list.</summary>
    /// <param name="isQuery">True if the command must change nothing.</param>
    /// <returns>Why the dashboard must not run the command, or null if it may.</returns>
    public static string? ProblemWith(ParseResult parsed, bool isQuery)
    {
        var name = string.Join(' ', Commands.Cli.Verbs(parsed.CommandResult));
        var given = OptionsOf(parsed.RootCommandResult).ToList();
        var commands = isQuery && !IsPreview(name, given, parsed) ? Queries : Changes;
        if (!commands.TryGetValue(name, out var flags) || parsed.Tokens.Any(token => token.Type is TokenType.Directive))
            return "The dashboard can't run this command.";
        string[] allowed = [.. flags.Split(' '), "--json"];
        return given.Find(option => !allowed.Contains(option.Name)) is { } other
            ? $"The dashboard can't run '{name}' with {other.Name}."
            : null;
    }

    /// <summary>True if a change only shows what it would do: it needs <c>--execute</c> and lacks it, or it has <c>--dry-run</c>.</summary>
    private static bool IsPreview(string name, List<Option> given, ParseResult parsed) =>
        parsed.Errors.Count == 0 && Changes.TryGetValue(name, out var flags) && !given.Exists(option => option.Name == "--execute")
        && (flags.Contains("--execute", StringComparison.Ordinal)
            || (given.Find(option => option.Name == "--dry-run") is Option<bool> dryRun && parsed.GetValue(dryRun)));

    private static IEnumerable<Option> OptionsOf(CommandResult command) => command.Children.SelectMany(child => child switch
    {
        OptionResult { Implicit: false } given => [given.Option],
        CommandResult inner => OptionsOf(inner),
        _ => [],
    });
}
