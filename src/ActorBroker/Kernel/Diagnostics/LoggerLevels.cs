using System.Collections.Concurrent;
using ActorBroker.Core.Security;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Diagnostics;

/// <summary>Gives loggers levels that Kafka's admin clients can change while the broker runs (KIP-412).</summary>
/// <remarks>As in Log4j, a logger without its own level has that of its parent: <c>A.B</c> is the parent of <c>A.B.C</c>. A filter of the
/// wrapped factory still applies. All log lines of a broker pass these loggers, so the loggers also escape the names that clients have
/// chosen.</remarks>
internal sealed class LoggerLevels : ILoggerFactory
{
    /// <summary>The name of the root, whose level applies to all loggers without their own.</summary>
    public const string RootName = "root";

    private readonly ConcurrentDictionary<string, LeveledLogger> _loggers = new(StringComparer.Ordinal);
    private readonly ILoggerFactory _inner;
    private readonly LeveledLogger _root;

    /// <param name="root">The level of the root. With null, only the wrapped factory filters.</param>
    public LoggerLevels(ILoggerFactory inner, LogLevel? root = null)
    {
        _inner = inner;
        _root = new LeveledLogger(inner.CreateLogger(RootName), parent: null) { Own = root };
        _loggers[RootName] = _root;
    }

    /// <summary>The levels of all loggers that exist so far, by name.</summary>
    internal IEnumerable<(string Name, LogLevel Level)> All =>
        _loggers.OrderBy(l => l.Key, StringComparer.Ordinal).Select(l => (l.Key, l.Value.Level));

    /// <summary>Wraps a factory, or returns the factory itself if it has levels already.</summary>
    internal static LoggerLevels Of(ILoggerFactory factory) => factory as LoggerLevels ?? new LoggerLevels(factory);

    public ILogger CreateLogger(string categoryName) => GetOrCreate(categoryName);

    public void AddProvider(ILoggerProvider provider) => _inner.AddProvider(provider);

    public void Dispose() => _inner.Dispose();

    internal bool Exists(string name) => _loggers.ContainsKey(name);

    /// <summary>Gives a logger a second name. Both names have the same level.</summary>
    internal void AddAlias(string alias, string name) => _loggers.TryAdd(alias, GetOrCreate(name));

    /// <param name="level">The level, or null to use the parent's level.</param>
    internal void Set(string name, LogLevel? level) => _loggers[name].Own = level;

    private LeveledLogger GetOrCreate(string name) => _loggers.GetOrAdd(
        name, static (name, levels) => new LeveledLogger(levels._inner.CreateLogger(name), levels.ParentOf(name)), this);

    private LeveledLogger ParentOf(string name) => name.LastIndexOf('.') is > 0 and var dot ? GetOrCreate(name[..dot]) : _root;

    private sealed class LeveledLogger(ILogger inner, LeveledLogger? parent) : ILogger
    {
        private const int None = -1;

        private volatile int _own = None;

        public LogLevel? Own
        {
            get => _own is not None and var level ? (LogLevel)level : null;
            set => _own = value is { } level ? (int)level : None;
        }

        public LogLevel Level
        {
            get
            {
                if (Effective is { } set) return set;
                var level = LogLevel.Trace;
                while (level < LogLevel.None && !inner.IsEnabled(level)) level++;
                return level;
            }
        }

        private LogLevel? Effective => Own ?? parent?.Effective;

        public bool IsEnabled(LogLevel logLevel) => Allows(logLevel) && inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!Allows(logLevel)) return;
            inner.Log(
                logLevel, eventId, state, EscapedException.Of(exception), (values, cause) => PrintableText.Of(formatter(values, cause)));
        }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        private bool Allows(LogLevel level) => Effective is not { } lowest || level >= lowest;
    }

    /// <summary>Stands in for an exception whose message has control characters, because log providers print exceptions
    /// themselves.</summary>
    private sealed class EscapedException(Exception cause) : Exception(PrintableText.Of(cause.Message))
    {
        public static Exception? Of(Exception? cause) =>
            cause is null || Escape(cause) == cause.ToString() ? cause : new EscapedException(cause);

        public override string ToString() => Escape(cause);

        private static string Escape(Exception cause) => PrintableText.Of(cause.ToString(), kept: Environment.NewLine);
    }
}
