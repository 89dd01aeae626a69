using System.Text;
using ActorBroker.Client.Connections;
using ActorBroker.Server.Commands;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>Runs a command line of <c>actorbroker</c> that the dashboard has shown. So a person gets to know the command, and each change
/// has only one implementation.</summary>
internal sealed class CommandRunner(KafkaClient client)
{
    private static readonly HashSet<string> Verbs =
    [
        "topics create", "topics alter", "topics delete", "topics elect-leaders", "topics reassign", "groups reset-offsets",
        "groups delete",
    ];

    /// <summary>The allowed flags. None of them reads a file of the broker's machine, or connects to another machine.</summary>
    private static readonly HashSet<string> Flags =
    [
        "--partitions", "--replication-factor", "--config", "--delete-config", "--partition", "--election-type", "--replica-assignment",
        "--cancel", "--throttle",
        "--topic", "--all-topics", "--to-earliest", "--to-latest", "--to-current", "--to-offset", "--to-datetime", "--by-duration",
        "--shift-by", "--execute", "--dry-run",
    ];

    /// <summary>Why the dashboard must not run the command, or null if it may.</summary>
    public static string? Refuse(string[]? arguments)
    {
        if (arguments is not { Length: >= 2 } || !Verbs.Contains($"{arguments[0]} {arguments[1]}"))
            return "The dashboard can't run this command.";
        return Array.Find(
            arguments, a => a is null || a.StartsWith('@') || (a.StartsWith('-') && !IsNumber(a) && !Flags.Contains(a))) is { } wrong
            ? $"The dashboard can't run commands with {wrong}."
            : null;
    }

    public async Task<PageRows.CommandResult> RunAsync(string[] arguments, CancellationToken cancellation)
    {
        using var output = new MemoryStream();
        await using var errors = new StringWriter();
        var io = new CommandIo(Stream.Null, output, errors, InIsTerminal: false, ErrorIsTerminal: false) { Broker = client.Options };
        var exitCode = await Cli.RunAsync(arguments, io, cancellation);
        return new(exitCode, Encoding.UTF8.GetString(output.ToArray()), errors.ToString());
    }

    private static bool IsNumber(string text) => text.Length > 1 && text.AsSpan(1).IndexOfAnyExceptInRange('0', '9') < 0;
}
