using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Tests.Broker.Client.Support;

/// <summary>The log of a client.</summary>
internal sealed class LogLines : ILoggerFactory, ILogger
{
    private readonly ConcurrentQueue<(LogLevel Level, string Text)> _lines = [];

    public int Count(LogLevel level) => _lines.Count(line => line.Level == level);

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _lines.Enqueue((logLevel, formatter(state, exception)));

    public bool IsEnabled(LogLevel logLevel) => true;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider)
    {
        // It has no providers.
    }

    public void Dispose()
    {
        // Nothing to release.
    }
}
