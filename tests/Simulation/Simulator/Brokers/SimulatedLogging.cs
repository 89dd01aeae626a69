using ActorBroker.Tests.Simulation.Simulator.World;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Tests.Simulation.Simulator.Brokers;

/// <summary>Writes the broker's log to the world's trace, and passes entries about leaders, voters, mirrors and backups to the
/// checks.</summary>
internal sealed class SimulatedLogging(
    SimulatedNode node, LeaderLog leaders, VoterLog voter, List<string> mirrorErrors, List<string> backupErrors) : ILoggerFactory
{
    private const string ReplicaCategory = "ReplicaActor";
    private const string VoterCategory = "QuorumVoterActor";
    private const string ControllerCategory = "ControllerActor";
    private const string NodeCategory = "ControllerNode";
    private const string MirrorCategory = "MirrorRunner";
    private const string BackupCategory = "BackupCoordinator";

    public ILogger CreateLogger(string categoryName)
    {
        var name = categoryName[(categoryName.LastIndexOf('.') + 1)..];
        return new Entry(
            node, name, name == ReplicaCategory ? leaders : null,
            name is VoterCategory or ControllerCategory or NodeCategory ? voter : null,
            name == MirrorCategory ? mirrorErrors : name == BackupCategory ? backupErrors : null);
    }

    public void AddProvider(ILoggerProvider provider)
    {
    }

    public void Dispose()
    {
    }

    private sealed class Entry(SimulatedNode node, string name, LeaderLog? leaders, VoterLog? voter, List<string>? errors) : ILogger
    {
        private bool IsChecked => leaders is not null || voter is not null || errors is not null;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) =>
            logLevel >= (node.World.Trace is not null || IsChecked ? LogLevel.Debug : LogLevel.None);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (leaders is not null && eventId.Name == LeaderLog.LeadsEntry && state is IReadOnlyList<KeyValuePair<string, object?>> values)
                leaders.Leads(node, values);
            voter?.Logs(eventId.Name);
            if (logLevel >= LogLevel.Error || exception is not null) errors?.Add($"{formatter(state, exception)} {exception}");
            if (node.World.Trace is { } trace)
                trace($"{node.World.Now.TotalSeconds,12:F6} {node.Name} {logLevel} {name}: {formatter(state, exception)} {exception}");
        }
    }
}
