using System.Collections;
using System.Collections.Immutable;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Security;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Server.Commands;

/// <summary>Standard input and output of a command: the process's own, or a test's.</summary>
/// <param name="Out">The stream that gets only results, so that a script can read them.</param>
/// <param name="Error">The writer for errors, warnings and progress.</param>
internal sealed record CommandIo(Stream In, Stream Out, TextWriter Error, bool InIsTerminal, bool ErrorIsTerminal)
{
    /// <summary>The keystrokes that end terminal input, for use in prompts.</summary>
    public static string EndOfInputKeys => OperatingSystem.IsWindows() ? "Ctrl+Z and Enter on a new line" : "Ctrl+D";

    /// <summary>True if the user wants no colours (https://no-color.org), or the terminal may not support them.</summary>
    private static readonly bool _isPlain = Environment.GetEnvironmentVariable("NO_COLOR") is { Length: > 0 }
        || Environment.GetEnvironmentVariable("TERM") is null or "dumb";

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public bool OutIsTerminal { get; init; }

    /// <summary>The options for the broker in this process, or null if commands connect as their flags say.</summary>
    public ClientOptions? Broker { get; init; }

    /// <summary>The environment variables.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; init; } = ImmutableDictionary<string, string>.Empty;

    public bool OutHasColors => OutIsTerminal && !_isPlain;

    public static CommandIo OfProcess() => new(
        Console.OpenStandardInput(), OpenOutput(), Console.Error, !Console.IsInputRedirected, !Console.IsErrorRedirected)
    {
        OutIsTerminal = !Console.IsOutputRedirected,
        Variables = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .ToDictionary(v => (string)v.Key, v => (string?)v.Value ?? ""),
    };

    public void Warn(string message) => WriteError("warning:", "33", message);

    public void Fail(string message) => WriteError("error:", "31", message);

    /// <summary>.NET's stream of standard output does not report that the reader of a pipe has ended, so <c>consume | head</c> would never
    /// end.</summary>
    private static Stream OpenOutput()
    {
        if (!Console.IsOutputRedirected || OperatingSystem.IsWindows()) return Console.OpenStandardOutput();
        var stream = new FileStream(new SafeFileHandle(1, ownsHandle: false), FileAccess.Write, bufferSize: 0);
        // A file may also get standard error, and this stream would write both at the same position.
        return stream.CanSeek ? Console.OpenStandardOutput() : stream;
    }

    private void WriteError(string kind, string color, string message) =>
        Error.WriteLine($"{(ErrorIsTerminal && !_isPlain ? $"\e[{color}m{kind}\e[0m" : kind)} {PrintableText.Of(message, kept: "\n\t")}");
}
