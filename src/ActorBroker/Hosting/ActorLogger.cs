using System.Collections.Concurrent;
using ActorBroker.Diagnostics;
using Akka.Actor;
using Akka.Event;
using Microsoft.Extensions.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace ActorBroker.Hosting;

/// <summary>Forwards the log of the actor system to Microsoft.Extensions.Logging, with the logging class as category. It is configured in
/// reference.conf.</summary>
internal sealed class ActorLogger : ReceiveActor
{
    /// <summary>The prefixes of the lines that Akka.Remote logs every few seconds about a node that is paused or cut off.</summary>
    private static readonly string[] OfSilentNode = ["No response from remote", "Half-close failed"];

    private readonly ConcurrentDictionary<Type, ILogger> _loggers = new();

    public ActorLogger()
    {
        var factory = Context.System.Settings.Setup.Get<LoggingSetup>();
        Receive<InitializeLogger>(_ => Sender.Tell(new LoggerInitialized()));
        Receive<LogEvent>(logged =>
        {
            if (!factory.HasValue) return;
            // Some sources log with a name instead of a class.
            var type = logged.LogClass is null || logged.LogClass == typeof(DummyClassForStringSources)
                ? typeof(ActorSystem) : logged.LogClass;
            var logger = _loggers.GetOrAdd(type, static (type, factory) => factory.CreateLogger(type), factory.Value.Factory);
            Write(logger, IsConnectionAttempt(logged) ? LogLevel.Debug : LevelOf(logged.LogLevel()), logged);
        });
    }

    /// <summary>
    /// Remoting logs several lines for each attempt to reach a node, and there are several attempts a second while a node is
    /// lost. The controller logs the loss itself. Errors other than a closed connection, which a
    /// supervisor logs, concern messages and stay errors.
    /// </summary>
    private static bool IsConnectionAttempt(LogEvent logged) =>
        ((logged is not Error || logged.LogClass == typeof(OneForOneStrategy))
            && (logged.LogSource.StartsWith("remoting ", StringComparison.Ordinal)
                || logged.LogSource.Contains("/system/endpointManager/", StringComparison.Ordinal)))
        || (logged.Message?.ToString() is { } text
        && Array.Exists(OfSilentNode, start => text.StartsWith(start, StringComparison.Ordinal)));

    private static LogLevel LevelOf(Akka.Event.LogLevel level) => level switch
    {
        Akka.Event.LogLevel.DebugLevel => LogLevel.Debug,
        Akka.Event.LogLevel.InfoLevel => LogLevel.Information,
        Akka.Event.LogLevel.WarningLevel => LogLevel.Warning,
        _ => LogLevel.Error,
    };

    private static void Write(ILogger logger, LogLevel level, LogEvent logged)
    {
        if (logger.IsEnabled(level))
            ActorSystemLog.Logged(logger, level, logged.Cause, logged.Message?.ToString() ?? "", logged.LogSource);
    }
}

internal static partial class ActorSystemLog
{
    [LoggerMessage(EventId = 15001, Message = "{Message} [{Source}]")]
    public static partial void Logged(ILogger log, LogLevel level, Exception? cause, string message, string source);
}
