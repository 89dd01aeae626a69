using ActorBroker.Protocol;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Faults;
using ActorBroker.Tests.Simulation.Simulator.Network;
using ActorBroker.Tests.Simulation.Simulator.World;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>The faults.</summary>
internal sealed partial class ClusterRun
{
    private const int MaxFreeBytes = 1500;

    /// <summary>The broker that neither starts nor continues, because its fault lasts.</summary>
    private SimulatedBroker? _broken;

    private void Inflict(Fault fault)
    {
        World.Trace?.Invoke($"### {fault}");
        var network = World.Network;
        switch (fault.Kind)
        {
            case FaultKind.Split:
                network.Split(fault.Hosts, fault.Others);
                break;
            case FaultKind.CutOneWay:
                foreach (var from in fault.Hosts)
                    foreach (var to in fault.Others) network.CutOneWay(from, to);
                break;
            case FaultKind.Heal:
                network.HealAll();
                break;
            case FaultKind.Reset:
                network.Reset(fault.Hosts[0], fault.Others[0]);
                break;
            case FaultKind.Slow:
                foreach (var other in fault.Others) Slow(fault.Hosts[0], other, fault.Seconds);
                break;
            case FaultKind.BlockedFetches:
                network.BlockPort(fault.Hosts[0], fault.Others[0], SimulatedListeners.Port);
                World.Schedule(
                    TimeSpan.FromSeconds(fault.Seconds),
                    () => network.UnblockPort(fault.Hosts[0], fault.Others[0], SimulatedListeners.Port));
                break;
            case FaultKind.PowerLoss:
                LosePower([.. fault.Hosts.Select(BrokerOf)], fault.Seconds);
                break;
            case FaultKind.Damage or FaultKind.Backup or FaultKind.BackupAfterStop or FaultKind.DiskHangs or FaultKind.DiskSlow:
                _storage.Inflict(fault, [.. fault.Hosts.Select(BrokerOf)]);
                break;
            case FaultKind.WrongClock:
                BrokerOf(fault.Hosts[0]).SetClockSkew(TimeSpan.FromSeconds(fault.Seconds));
                break;
            default:
                if (BrokerOf(fault.Hosts[0]) is { Node: { State: not NodeState.Ended } node } broker) Inflict(fault, broker, node);
                break;
        }
    }

    private void Inflict(Fault fault, SimulatedBroker broker, SimulatedNode node)
    {
        switch (fault.Kind)
        {
            case FaultKind.Crash:
                broker.Crash();
                StartAfter(broker, fault.Seconds);
                break;
            case FaultKind.Pause:
                World.Pause(node);
                World.Schedule(TimeSpan.FromSeconds(fault.Seconds), () =>
                {
                    if (broker != _broken) World.Resume(node);
                });
                break;
            case FaultKind.Stop:
                broker.Stop();
                break;
            case FaultKind.PowerLossWhileWriting:
                LosePowerAfter(broker, (int)(fault.Seconds * 100));
                break;
            case FaultKind.DiskFull or FaultKind.DiskFails or FaultKind.DiskReplaced:
                InflictOnDisk(fault, broker);
                break;
            case FaultKind.ClockJump:
                node.Time.ShiftTimeOfDay(TimeSpan.FromSeconds(fault.Seconds));
                break;
        }
    }

    private void LosePower(SimulatedBroker[] brokers, double seconds)
    {
        foreach (var broker in brokers)
        {
            _storage.CutPower(broker);
            StartAfter(broker, seconds);
            // Sometimes the power fails again during recovery.
            if (World.Random.Next(3) == 0) LosePowerAfter(broker, World.Random.Next(60));
        }
    }

    private void LosePowerAfter(SimulatedBroker broker, int changes)
    {
        broker.Disk.PowerFails = () =>
        {
            if (broker is not { IsRunning: true, Node: { } node } || changes-- > 0) return false;
            broker.Disk.PowerFails = null;
            World.Trace?.Invoke($"### {broker.Host} is about to lose power");
            _oracle.Observe();
            node.IsMute = true;
            World.Schedule(TimeSpan.Zero, () =>
            {
                _storage.CutPower(broker);
                StartAfter(broker, 1);
            });
            return true;
        };
    }

    private void StartAfter(SimulatedBroker broker, double seconds) => _startAt[broker] = World.Now + TimeSpan.FromSeconds(seconds);

    /// <summary>The broker with that host name, or the present controller or leader.</summary>
    private SimulatedBroker BrokerOf(string name)
    {
        if (name == FaultPlan.Controller)
            return Brokers.FirstOrDefault(b => b.RunsController) ?? Brokers[0];
        if (name == FaultPlan.Leader)
        {
            var leader = Brokers.MaxBy(b => b.Metadata.Version)!.Metadata.Partition(new(Topic, 0))?.Leader ?? BrokerId.None;
            return Brokers.FirstOrDefault(b => b.Id == leader) ?? Brokers[0];
        }
        return Brokers.First(b => b.Host == name);
    }

    private void Slow(string host, string other, double seconds)
    {
        var slow = new LinkSettings { MinDelay = TimeSpan.FromMilliseconds(50), MaxDelay = TimeSpan.FromSeconds(1) };
        World.Network.Configure(host, other, slow);
        World.Network.Configure(other, host, slow);
        World.Schedule(TimeSpan.FromSeconds(seconds), () =>
        {
            World.Network.Configure(host, other, null);
            World.Network.Configure(other, host, null);
        });
    }

    private void InflictOnDisk(Fault fault, SimulatedBroker broker)
    {
        var folder = broker.Folders[World.Random.Next(broker.Folders.Length)];
        switch (fault.Kind)
        {
            case FaultKind.DiskFull:
                broker.Disk.FreeBytes = World.Random.Next(MaxFreeBytes);
                RepairAfter(broker, fault.Seconds);
                break;
            case FaultKind.DiskFails:
                broker.Voter.Starts();
                broker.FailDisk(folder, onFlush: World.Random.Next(2) == 0);
                RepairAfter(broker, fault.Seconds);
                break;
            case FaultKind.DiskReplaced:
                foreach (var replaced in World.Random.Next(2) == 0 ? [folder] : broker.Folders) _storage.ReplaceDisk(broker, replaced);
                StartAfter(broker, fault.Seconds);
                break;
        }
    }

    private void RepairAfter(SimulatedBroker broker, double seconds)
    {
        var failedAt = World.Now;
        broker.DiskFailedAt = failedAt;
        World.Schedule(TimeSpan.FromSeconds(seconds), () =>
        {
            if (broker.DiskFailedAt == failedAt) Repair(broker);
        });
    }

    /// <summary>Repairs a broker's disks. If one has failed, the machine is switched off for that.</summary>
    private void Repair(SimulatedBroker broker)
    {
        World.Trace?.Invoke($"### {broker.Host} has its disks repaired");
        broker.RepairDisks();
        if (!broker.HasFailedDisk) return;
        _storage.CutPower(broker);
        StartAfter(broker, 1);
    }
}
