using System.Collections.Concurrent;
using ActorBroker.Diagnostics;
using ActorBroker.Hosting;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Event;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace ActorBroker.Tests.Actors.Hosting;

public sealed class ActorLoggerTests : TestKit
{
    private const string Endpoint = "akka.tcp://s@here:1/system/endpointManager/writer-1/endpointWriter";
    private static readonly Levels Logged = new();

    public ActorLoggerTests() : base(ActorSystemSetup.Create(new LoggingSetup(Logged)))
    {
    }

    [Theory]
    [InlineData("remoting (akka://s)", typeof(DummyClassForStringSources), LogLevel.Debug)]
    [InlineData(Endpoint, typeof(ActorLoggerTests), LogLevel.Debug)]
    [InlineData("akka://s/user/controller", typeof(ActorLoggerTests), LogLevel.Warning)]
    public void Attempts_to_connect_to_a_node_are_logged_at_Debug(string source, Type type, LogLevel level) =>
        Assert.Equal(level, LevelOf(text => new Warning(null, source, type, text)));

    [Theory]
    [InlineData(typeof(OneForOneStrategy), LogLevel.Debug)]
    [InlineData(typeof(ActorLoggerTests), LogLevel.Error)]
    public void A_closed_connection_is_logged_at_Debug_and_a_failed_message_at_Error(Type type, LogLevel level) =>
        Assert.Equal(level, LevelOf(text => new Error(new IOException(), Endpoint, type, text)));

    private LogLevel LevelOf(Func<string, LogEvent> logged)
    {
        var text = Guid.NewGuid().ToString();
        Sys.ActorOf(Props.Create<ActorLogger>()).Tell(logged(text));
        AwaitCondition(() => Logged.Of(text) is not null, TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(20));
        return Logged.Of(text)!.Value;
    }

    /// <summary>Keeps the log lines with their levels.</summary>
    private sealed class Levels : ILoggerFactory, ILogger
    {
        private readonly ConcurrentQueue<(LogLevel Level, string Line)> _lines = [];

        public LogLevel? Of(string text) => _lines.Where(line => line.Line.Contains(text, StringComparison.Ordinal))
            .Select(line => (LogLevel?)line.Level).FirstOrDefault();

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider)
        {
        }

        public void Dispose()
        {
        }

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            _lines.Enqueue((logLevel, formatter(state, exception)));
    }
}
