using ActorBroker.Diagnostics;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Gateway;

/// <summary>Limits the log of a library that faces clients. Akka.Remote logs each connection that breaks, and Kestrel each connection that
/// it refuses, so an attacker could fill the log. Each level has one line in ten seconds. The level Debug has no limit, because an operator
/// switches it on to see everything.</summary>
internal sealed class ThrottledLogging(ILoggerFactory inner, TimeProvider time) : ILoggerFactory
{
    private readonly RepeatedEvent[] _byLevel = Array.ConvertAll(Enum.GetValues<LogLevel>(), _ => new RepeatedEvent(time));

    public ILogger CreateLogger(string categoryName) => new Logger(inner.CreateLogger(categoryName), _byLevel);

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    /// <summary>Does nothing, because the broker owns the wrapped factory.</summary>
    public void Dispose()
    {
    }

    private sealed class Logger(ILogger inner, RepeatedEvent[] byLevel) : ILogger
    {
        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (logLevel <= LogLevel.Debug || byLevel[(int)logLevel].Occurred(out _))
                inner.Log(logLevel, eventId, state, exception, formatter);
        }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);
    }
}
