using ActorBroker.Protocol;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.World;

namespace ActorBroker.Tests.Simulation.Simulator.Mirrors;

/// <summary>The only broker of the source cluster. It crashes, pauses and becomes unreachable, but never loses a record.</summary>
internal sealed class SourceBroker(SimulatedWorld world, Features features) : IDisposable
{
    public const string Host = "source";

    private readonly Random _random = Features.RandomOf(world.Seed, nameof(Features.Mirror));

    private readonly SimulatedBroker _broker = new(world, 1, brokers: 1, Features.None with { PowerMayFail = false }, new LeaderLog())
    {
        Host = Host,
        Options = SimulatedOptions.OfSingleBroker(Host, features.Flushes),
    };

    /// <summary>No fault begins after this time.</summary>
    private TimeSpan _faultsEnd;

    public bool IsRunning => _broker.IsRunning;

    public string? Violation => _broker.EndedByItself > 0 ? $"the source has exited unexpectedly: {_broker.StartFailed}" : null;

    public void Start() => _broker.Start();

    public void Stop() => _broker.Stop();

    public void EndFaults() => _faultsEnd = world.Now;

    public void Dispose() => _broker.Dispose();

    public CommittedLog LogOf(TopicPartition partition) => new(_broker, partition);

    /// <summary>Injects one fault at a time, for a while. Afterward, the broker is running.</summary>
    /// <param name="time">The clock of a process that has no faults.</param>
    public async Task InjectFaultsAsync(TimeProvider time, TimeSpan duration)
    {
        _faultsEnd = world.Now + duration;
        while (true)
        {
            await Task.Delay(TimeSpan.FromSeconds(1 + (_random.NextDouble() * duration.TotalSeconds / 3)), time);
            if (world.Now >= _faultsEnd) return;
            var heal = Inject();
            await Task.Delay(TimeSpan.FromSeconds(0.5 + (_random.NextDouble() * _random.NextDouble() * 12)), time);
            heal();
        }
    }

    /// <returns>The action that ends the fault.</returns>
    private Action Inject()
    {
        var node = _broker.Node!;
        var target = ClusterRun.Hosts[_random.Next(ClusterRun.Hosts.Length)];
        switch (_random.Next(6))
        {
            case < 2:
                _broker.Crash();
                return _broker.Start;
            case 2:
                world.Pause(node);
                return () => world.Resume(node);
            case 3:
                world.Network.Reset(Host, target);
                return Reconnect;
            default:
                string[] targets = _random.Next(2) == 0 ? [target] : [.. ClusterRun.Hosts];
                world.Network.Split([Host], targets);
                return Reconnect;
        }
    }

    private void Reconnect()
    {
        foreach (var target in ClusterRun.Hosts)
        {
            world.Network.HealOneWay(Host, target);
            world.Network.HealOneWay(target, Host);
        }
    }
}
