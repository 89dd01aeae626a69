using ActorBroker.Tests.Simulation.Simulator.Storage;

namespace ActorBroker.Tests.Simulation.Simulator.Brokers;

/// <summary>A process on each Windows machine that keeps random files of the running broker open, typically for a few seconds.</summary>
internal sealed class BackupTool(IReadOnlyList<SimulatedBroker> brokers, Random random)
{
    private bool _isRunning;

    public void Start() => _isRunning = true;

    public void Stop()
    {
        _isRunning = false;
        foreach (var broker in brokers) broker.WindowsFiles?.ReleaseAll();
    }

    /// <summary>Runs twice per simulated second.</summary>
    public void Step()
    {
        if (!_isRunning) return;
        foreach (var broker in brokers)
        {
            if (broker is not { IsRunning: true, HasStarted: true, WindowsFiles: { } files }) continue;
            if (random.Next(6) == 0) files.ReleaseAll();
            if (random.Next(8) != 0) continue;
            foreach (var path in FilesOf(broker))
                if (random.Next(8) == 0) files.Hold(path);
        }
    }

    public static IEnumerable<string> FilesOf(SimulatedBroker broker) => broker.Folders.SelectMany(broker.Disk.FilesUnder);
}
