using ActorBroker.Tests.Simulation.Simulator.World;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Tests.Simulation.Simulator.Brokers;

/// <summary>Writes the broker's log to the world's trace, and passes entries about leaders and voters to the checks.</summary>
internal sealed class SimulatedLogging(SimulatedNode node, LeaderLog leaders, VoterLog voter) : ILoggerFactory
{
    private const string ReplicaCategory = "ReplicaActor";
    private const string VoterCategory = "QuorumVoterActor";

    public ILogger CreateLogger(string categoryName)
    {
        var name = categoryName[(categoryName.LastIndexOf('.') + 1)..];
        return new Entry(node, name, name == ReplicaCategory ? leaders : null, name == VoterCategory ? voter : null);
    }

    public void AddProvider(ILoggerProvider provider)
    {
    }

    public void Dispose()
    {
    }

    private sealed class Entry(SimulatedNode node, string name, LeaderLog? leaders, VoterLog? voter) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) =>
            logLevel >= (node.World.Trace is not null || leaders is not null || voter is not null ? LogLevel.Debug : LogLevel.None);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (leaders is not null && eventId.Name == LeaderLog.LeadsEntry && state is IReadOnlyList<KeyValuePair<string, object?>> values)
                leaders.Leads(node, values);
            voter?.Logs(eventId.Name);
            if (node.World.Trace is { } trace)
                trace($"{node.World.Now.TotalSeconds,12:F6} {node.Name} {logLevel} {name}: {formatter(state, exception)} {exception}");
        }
    }
}
