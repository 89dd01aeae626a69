using System.CommandLine;
using ActorBroker.Hosting;
using ActorBroker.Journal.Files;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Commands;

/// <summary><c>log downgrade</c> runs <see cref="OfflineDowngrade"/>. It needs no broker.</summary>
internal static class LogDowngrade
{
    public static Command Create(CommandIo io)
    {
        var command = new Verb("downgrade",
            "Convert a stopped broker's data directories back to the format of 0.2.0, to roll back an upgrade that is not finalized");
        var data = command.Flag<string>(
            "--data, -d", "Comma-separated data directories (log.dirs) of the broker, or a local store's directory", "DIR", required: true);
        return command.Runs(() =>
        {
            var directories = data.Value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
            if (directories.Length == 0) throw new UsageException($"Specify the broker's data directories with {data.Name}");
            var hasChanged = OfflineDowngrade.Run(PhysicalFileSystem.Instance, directories, TimeProvider.System, new Progress(io));
            new Output(io, json: false).Line(hasChanged
                ? "Downgraded. Start the earlier release now; this one would convert the data again."
                : "Nothing was changed, because the data already has the format of 0.2.0.");
            return ExitCode.Ok;
        });
    }

    /// <summary>Prints what the conversion logs, from any of its threads.</summary>
    private sealed class Progress(CommandIo io) : ILogger
    {
        private readonly Lock _gate = new();

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            lock (_gate)
            {
                if (logLevel >= LogLevel.Warning) io.Warn(formatter(state, exception));
                else if (IsEnabled(logLevel)) io.Error.WriteLine(formatter(state, exception));
            }
        }
    }
}
