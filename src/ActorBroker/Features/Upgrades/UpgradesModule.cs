using ActorBroker.Controller;
using ActorBroker.Exchanges;
using ActorBroker.Groups;
using ActorBroker.Modules;
using ActorBroker.Positions;

namespace ActorBroker.Upgrades;

/// <summary>Migrates the data of earlier releases. Only hosting knows this folder: <see cref="JournalUpgrade"/> converts the metadata,
/// <see cref="OldPosition.IsPending"/> makes queues, exchanges and sinks wait, and this module moves their positions.</summary>
internal sealed class UpgradesModule(BrokerParts parts, IController controller, PositionStore positions, GroupGateway groups)
    : IBrokerModule
{
    public void Start(IBrokerActors actors)
    {
        var mover = new PositionMover(parts.Options.Id, positions, groups, new(actors.PeersOf(ExchangesModule.CallsName)));
        actors.Start(PositionMigration.Props(parts, controller, mover), "position-migration");
    }
}
