using Akka.Actor;
using Akka.Event;
using Microsoft.Extensions.Logging;
using AkkaLevel = Akka.Event.LogLevel;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace ActorBroker.Client.Hosting;

/// <summary>Writes the client's log to that of an actor system, for programs without a host.</summary>
internal sealed class SystemLogging(ActorSystem system) : ILoggerFactory
{
    /// <summary>Returns a logger that writes to the log of an actor.</summary>
    public static ILogger Wrap(ILoggingAdapter log) => new SystemLogger(log);

    public ILogger CreateLogger(string categoryName) => new SystemLogger(Logging.GetLogger(system, categoryName));

    /// <exception cref="NotSupportedException">The method always throws, because <c>akka.loggers</c> decides where the log
    /// goes.</exception>
    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("Set akka.loggers");

    public void Dispose()
    {
    }

    private sealed class SystemLogger(ILoggingAdapter log) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel != LogLevel.None && log.IsEnabled(LevelOf(logLevel));

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel)) log.Log(LevelOf(logLevel), exception, "{0}", formatter(state, exception));
        }

        private static AkkaLevel LevelOf(LogLevel level) => level switch
        {
            LogLevel.Trace or LogLevel.Debug => AkkaLevel.DebugLevel,
            LogLevel.Information => AkkaLevel.InfoLevel,
            LogLevel.Warning => AkkaLevel.WarningLevel,
            _ => AkkaLevel.ErrorLevel,
        };
    }
}
