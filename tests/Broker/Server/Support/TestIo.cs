using System.Text;
using System.Text.Json;
using ActorBroker.Server.Commands;

namespace ActorBroker.Tests.Broker.Server.Support;

/// <summary>Runs a command line in this process and keeps its output.</summary>
internal sealed class TestIo
{
    private readonly MemoryStream _out = new();
    private readonly StringWriter _error = new();

    public string Out => Encoding.UTF8.GetString(_out.ToArray());

    /// <summary>Standard error, with LF in place of the system's line ending.</summary>
    public string Error => _error.ToString().Replace(Environment.NewLine, "\n", StringComparison.Ordinal);

    public JsonElement Json => JsonElement.Parse(Out);

    public string[] Lines => Out.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Splits a command line at spaces, except those in the paths of the temporary directory and the repository.</summary>
    public static string[] Split(string commandLine)
    {
        const char Placeholder = '\uE000';
        string[] roots = [Path.GetTempPath(), Paths.WithSlashes(Path.GetTempPath()), Repository.PathOf()];
        foreach (var root in roots.OrderByDescending(root => root.Length))
            commandLine = commandLine.Replace(root, root.Replace(' ', Placeholder), StringComparison.Ordinal);
        return [.. commandLine.Split(' ').Select(argument => argument.Replace(Placeholder, ' '))];
    }

    public static Task<(int Exit, TestIo Io)> RunAsync(string input, params string[] args) =>
        RunAsync(Encoding.UTF8.GetBytes(input), variables: [], args);

    public static async Task<(int Exit, TestIo Io)> RunAsync(byte[] input, Dictionary<string, string> variables, string[] args)
    {
        var io = new TestIo();
        using var stdin = new MemoryStream(input);
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(180));
        var exit = await Cli.RunAsync(
            args, new(stdin, io._out, io._error, InIsTerminal: false, ErrorIsTerminal: false) { Variables = variables }, limit.Token);
        return (exit, io);
    }
}
