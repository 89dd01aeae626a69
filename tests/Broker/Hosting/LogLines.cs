using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Tests.Broker.Hosting;

/// <summary>Keeps the log lines of a broker from level Information on, and forwards them to <see cref="TestLogging"/>.</summary>
internal sealed class LogLines(int broker) : ILoggerFactory
{
    private readonly ConcurrentQueue<string> _lines = [];
    private readonly ILoggerFactory? _next = TestLogging.Of($"{broker}");

    /// <summary>The lines at level Warning or higher.</summary>
    public IEnumerable<string> Problems => _lines.Where(line => !line.StartsWith($"{LogLevel.Information} ", StringComparison.Ordinal));

    public bool Has(string text) => _lines.Any(line => line.Contains(text, StringComparison.Ordinal));

    /// <summary>Forgets the lines so far, so that those of an earlier process are not taken for those of the next one.</summary>
    public void Clear() => _lines.Clear();

    /// <summary>Waits until a line has this text, because a result may be visible before it is logged.</summary>
    public Task UntilAsync(string text) => UntilAnyAsync([this], text);

    /// <summary>Waits until a line of any broker has this text.</summary>
    public static Task UntilAnyAsync(IEnumerable<LogLines> logs, string text) =>
        Waiting.UntilAsync(
            () => logs.Any(log => log.Has(text)),
            () => $"No broker logs '{text}'. Last lines: {string.Join(" | ", logs.SelectMany(log => log._lines.TakeLast(20)))}");

    public ILogger CreateLogger(string categoryName) => new Logger(this, _next?.CreateLogger(categoryName));

    public void AddProvider(ILoggerProvider provider)
    {
    }

    public void Dispose()
    {
    }

    private sealed class Logger(LogLines lines, ILogger? next) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel)) lines._lines.Enqueue($"{logLevel} {formatter(state, exception)}");
            next?.Log(logLevel, eventId, state, exception, formatter);
        }
    }
}
