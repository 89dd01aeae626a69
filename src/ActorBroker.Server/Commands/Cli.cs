using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Protocol.Configs;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Server.Commands;

/// <summary>Parses the command line, runs the command, and turns its errors into messages and exit codes.</summary>
internal static class Cli
{
    /// <summary>The error EPIPE, which means that the reader of the output has ended.</summary>
    private const int BrokenPipe = 32;

    public static async Task<int> RunAsync(string[] args, CommandIo io, CancellationToken cancellation)
    {
        args = KafkaScripts.Normalize(args);
        // A broker starts a little faster without the other commands.
        var root = args is ["serve", ..] ? Root(ServeCommand.Create(io)) : Commands(io);
        var parsed = Parse(root, args);
        // A shell asks for completions of an unfinished command line.
        var isSuggest = args is [var first, ..] && first.StartsWith("[suggest", StringComparison.Ordinal);
        // `actorbroker` and `actorbroker topics` do nothing by themselves: show their help.
        if (args is not ["--version"] && !isSuggest
            && parsed is { CommandResult.Command: { Action: null, Subcommands.Count: > 0 }, UnmatchedTokens.Count: 0 })
            parsed = Parse(root, [.. args, "--help"]);
        return await RunAsync(parsed, io, cancellation, ignoresErrors: isSuggest);
    }

    /// <summary>Parses without response files, because the name of a group or a queue may begin with @.</summary>
    public static ParseResult Parse(RootCommand root, string[] args) => root.Parse(args, new() { ResponseFileTokenReplacer = null });

    /// <summary>Runs a command line that was parsed by the <see cref="Commands"/> of the same <paramref name="io"/>.</summary>
    public static async Task<int> RunAsync(ParseResult parsed, CommandIo io, CancellationToken cancellation, bool ignoresErrors = false)
    {
        var unknown = UnknownWordOf(parsed);
        if ((parsed.Errors.Count > 0 || unknown is not null) && !ignoresErrors)
        {
            if (unknown is not null) io.Fail(ErrorOfUnknown(parsed.CommandResult.Command, unknown));
            else foreach (var error in parsed.Errors) io.Fail(error.Message);
            io.Error.WriteLine($"Try: {string.Join(' ', ["actorbroker", .. Verbs(parsed.CommandResult), "--help"])}");
            return ExitCode.Usage;
        }
        try
        {
            using var helpText = new StringWriter();
            var exit = await parsed.InvokeAsync(
                new()
                {
                    EnableDefaultExceptionHandler = false,
                    ProcessTerminationTimeout = null,
                    Output = helpText,
                    Error = io.Error,
                },
                cancellation);
            if (parsed.Action is HelpAction) Examples.Write(helpText, parsed.CommandResult.Command);
            // System.CommandLine uses the system's line ending, and a CR would become part of each shell completion.
            if (helpText.ToString() is { Length: > 0 } text) io.Out.Write(Encoding.UTF8.GetBytes(text.ReplaceLineEndings("\n")));
            return exit;
        }
        catch (IOException e) when (e.HResult == BrokenPipe)
        {
            return ExitCode.Failed; // The command prints no message, like other commands in front of `head`.
        }
        catch (Exception e) when (e is UsageException or ClientConfigException)
        {
            io.Fail(e.Message);
            return ExitCode.Usage;
        }
        catch (Exception e) when (e is KafkaException or TopicNotFoundException or InvalidDataException
            or RecordFormatException or IOException or TimeoutException or UnauthorizedAccessException)
        {
            io.Fail(e.Message);
            return ExitCode.Failed;
        }
        catch (OperationCanceledException)
        {
            io.Error.WriteLine("stopped");
            return ExitCode.Failed;
        }
    }

    public static RootCommand Commands(CommandIo io) => Root(
        ServeCommand.Create(io),
        new("topics", "Create, list, describe, alter, reassign, copy and delete topics")
        {
            TopicsCreate.Create(io), TopicsCommands.List(io), TopicsDescribe.Create(io), TopicsCommands.Alter(io),
            TopicsReassign.Create(io), TopicsElectLeaders.Create(io), TopicsCopy.Create(io), TopicsKind.Set(io), TopicsKind.Remove(io),
            TopicsDeleteRecords.Create(io), TopicsCommands.Delete(io),
        },
        ProduceCommand.Create(io),
        ConsumeCommand.Create(io),
        SearchCommand.Create(io),
        new("schemas", "Register, check, compare and import schemas in the schema registry")
        {
            SchemaQueries.List(io), SchemaQueries.Describe(io), SchemaQueries.Get(io), SchemaQueries.Diff(io), SchemaChanges.Register(io),
            SchemasCheck.Create(io), SchemaSettings.Config(io), SchemaSettings.Mode(io), SchemaChanges.Delete(io), SchemaChanges.Import(io),
        },
        new("groups", "Manage consumer groups and share groups, and show their rebalance history")
        {
            GroupsList.Create(io), GroupsDescribe.Create(io), GroupsCommands.History(io), GroupsCommands.Alter(io),
            GroupsResetOffsets.Create(io), GroupsDeleteOffsets.Create(io), GroupsCommands.Delete(io),
        },
        new("dlq", "Inspect, redrive and discard dead letters")
        {
            DlqList.Create(io), DlqSummary.Create(io), DlqShow.Create(io), DlqRedrive.Create(io), DlqDiscard.Create(io),
        },
        new("exchanges", "Create, list, bind and delete exchanges, which route records to topics")
        {
            ExchangesCommands.Create(io), ExchangesCommands.List(io), ExchangesCommands.Bind(io), ExchangesCommands.Unbind(io),
            ExchangesCommands.ResetOffsets(io), ExchangesCommands.Delete(io),
        },
        new("queues", "Manage AMQP queues, and publish, inspect and move messages")
        {
            QueuesCommands.Declare(io), QueuesCommands.List(io), QueuesCommands.Describe(io), MessageCommands.Publish(io),
            MessageCommands.Peek(io), MessageCommands.Move(io), QueuesCommands.Purge(io), QueuesCommands.Delete(io),
        },
        new("policies", "Set limits and dead-lettering for all queues that match a pattern")
        {
            PoliciesCommands.List(io), PoliciesCommands.Set(io), PoliciesCommands.Delete(io),
        },
        new("connections", "List and close client connections") { ConnectionsCommands.List(io), ConnectionsCommands.Close(io) },
        new("definitions", "Export and import queues, exchanges, bindings and policies in RabbitMQ's format")
        {
            DefinitionsCommands.Export(io), DefinitionsCommands.Import(io),
        },
        new("sinks", "Manage sinks, which export records to HTTP endpoints or files")
        {
            SinksCommands.Create(io), SinksCommands.List(io), SinksCommands.Describe(io), SinksCommands.Alter(io),
            SinksCommands.ResetOffsets(io), SinksCommands.Delete(io),
        },
        new("backup", "Back up the cluster continuously, and restore topics or the whole cluster to a point in time")
        {
            BackupCommands.Create(io), BackupCommands.Update(io), BackupCommands.Status(io), RecoveryCommands.List(io),
            RecoveryCommands.Verify(io), RecoveryCommands.Restore(io), BackupCommands.Delete(io),
        },
        new("mirror", "Copy topics from another cluster at their original offsets, for migration or disaster recovery")
        {
            MirrorCommands.Create(io), MirrorCommands.Update(io), MirrorStatusCommand.Create(io), MirrorCommands.Pause(io),
            MirrorCommands.Resume(io), MirrorVerifyCommand.Create(io), MirrorCommands.Promote(io), MirrorCommands.Delete(io),
        },
        new("streams", "List, describe and reset applications that use ActorBroker.Streams")
        {
            StreamsCommands.List(io), StreamsCommands.Describe(io), StreamsCommands.Reset(io),
        },
        new("positions", "Show the read positions of queues, exchanges and sinks") { PositionsCommands.List(io) },
        new("configs",
            "Describe and alter topic, broker and group configs") { ConfigsDescribe.Create(io), ConfigsAlter.Create(io) },
        new("acls", "List, add and remove ACLs, and explain why a request was denied")
        {
            AclsCommands.List(io), AclsCommands.Add(io), AclsCommands.Remove(io), AclsExplain.Check(io), AclsExplain.Denials(io),
        },
        new("quotas", "Describe and alter client quotas") { QuotasCommands.Describe(io), QuotasCommands.Alter(io) },
        new("transactions", "Inspect transactions, and find and abort hanging ones")
        {
            TransactionsList.Create(io), TransactionsDescribe.Create(io), TransactionsDescribe.Producers(io), TransactionsHanging.Find(io),
            TransactionsHanging.Abort(io),
        },
        new("users", "List, create and delete users that authenticate with a password")
        {
            UsersCommands.List(io), UsersCommands.Set(io), UsersCommands.Delete(io), UsersCommands.Configs(io),
        },
        new("cluster", "Check cluster health, rebalance replicas and manage brokers")
        {
            ClusterStatus.Create(io), BrokerCommands.List(io), BrokerCommands.Ids(io), BrokerCommands.Decommission(io),
            ClusterFeatures.Describe(io), ClusterFeatures.Upgrade(io),
            ClusterVoters.List(io), ClusterVoters.Add(io), ClusterVoters.Remove(io), ClusterRecover.Create(io),
            BrokerCommands.Unregister(io), ClusterBalance.Create(io), BrokerCommands.ClusterId(io), ClusterProblemsCommand.Create(io),
            RegistryShell.Create(io),
        },
        TopCommand.Create(io),
        HistoryCommand.Create(io),
        LogDirsCommand.Create(io),
        LogCommand.Create(io),
        new("profiles", "Save cluster addresses and credentials as named profiles")
        {
            ProfilesCommands.Set(io), ProfilesCommands.List(io), ProfilesCommands.Use(io), ProfilesCommands.Delete(io),
        },
        CompletionCommand.Create(io));

    private static RootCommand Root(params Command[] commands)
    {
        var root = new RootCommand("ActorBroker: a distributed log broker that speaks the Kafka protocol");
        foreach (var command in commands) root.Add(command);
        // Shell completion would offer these aliases.
        foreach (var alias in (string[])["-?", "/?", "/h"]) root.Options.OfType<HelpOption>().Single().Aliases.Remove(alias);
        return root;
    }

    /// <summary>The error message for a word that is neither an option nor a command, with a suggestion if it is mistyped.</summary>
    private static string ErrorOfUnknown(Command command, string word)
    {
        var isOption = word.StartsWith('-');
        var name = isOption ? word.Split('=')[0] : word;
        var known = isOption
            ? command.Options.SelectMany(o => o.Aliases.Prepend(o.Name)).Where(n => n.StartsWith("--", StringComparison.Ordinal))
            : command.Subcommands.Select(c => c.Name);
        var error = $"Unknown {(isOption ? "option" : "command")} '{name}'";
        return SimilarNames.Suggest(name, known) is { } suggestion ? $"{error}. {suggestion}" : error;
    }

    /// <returns>The first word that should be an option or a command but is not, or null.</returns>
    private static string? UnknownWordOf(ParseResult parsed)
    {
        if (parsed.Action is HelpAction) return null;
        // System.CommandLine treats an unknown option as an operand. A name that begins with a hyphen can follow "--".
        var operands = parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(operand => operand.Tokens).ToList();
        var option = parsed.Tokens.TakeWhile(token => token.Type is not TokenType.DoubleDash)
            .FirstOrDefault(token => token.Value is ['-', not (>= '0' and <= '9'), ..] && operands.Contains(token));
        if (option is not null) return option.Value;
        return parsed is { Errors.Count: > 0, UnmatchedTokens: [var word, ..] }
            && (parsed.CommandResult.Command.Subcommands.Count > 0 || word.StartsWith('-')) ? word : null;
    }

    /// <summary>The commands that were recognized, such as <c>topics create</c>.</summary>
    public static IEnumerable<string> Verbs(CommandResult command) =>
        command.Parent is CommandResult parent ? Verbs(parent).Append(command.Command.Name) : [];
}

/// <summary>Exit codes of the process.</summary>
internal static class ExitCode
{
    public const int Ok = 0;
    public const int Failed = 1;
    public const int Usage = 2;
}

/// <summary>The command line or the broker's configuration is wrong. Ends the process with <see cref="ExitCode.Usage"/>.</summary>
internal sealed class UsageException(string message) : Exception(message);
