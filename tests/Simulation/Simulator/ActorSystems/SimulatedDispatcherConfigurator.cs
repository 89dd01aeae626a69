using ActorBroker.Controller.Quorum;
using ActorBroker.Replicas;
using ActorBroker.Tests.Simulation.Simulator.World;
using Akka.Configuration;
using Akka.Dispatch;

namespace ActorBroker.Tests.Simulation.Simulator.ActorSystems;

/// <summary>The <c>type</c> of all dispatchers, which runs mailboxes as steps of the world.</summary>
internal sealed class SimulatedDispatcherConfigurator : MessageDispatcherConfigurator
{
    private readonly MessageDispatcher _dispatcher;

    public SimulatedDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites)
        : base(config, prerequisites) => _dispatcher = new SimulatedDispatcher(this);

    public override MessageDispatcher Dispatcher() => _dispatcher;

    private sealed class SimulatedDispatcher : MessageDispatcher
    {
        private readonly SimulatedNode _node = SimulatedNode.Current!;

        public SimulatedDispatcher(MessageDispatcherConfigurator configurator)
            : base(configurator)
        {
            Id = configurator.Config.GetString("id");
            Throughput = 1; // Allows any order of the messages to several actors.
        }

        protected override void ExecuteTask(IRunnable run)
        {
            if (_node.DiskDelay is { } disks && Id == ReplicaDispatchers.Log && run is not Mailbox) disks.ScheduleLogWork(_node, run);
            else if (_node.DiskDelay is { } journal && Id == QuorumVoterActor.Dispatcher) journal.ScheduleVoter(_node, run);
            else _node.World.Add(_node, run);
        }

        protected override void Shutdown()
        {
        }
    }
}
