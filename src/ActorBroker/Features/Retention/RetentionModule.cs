using ActorBroker.Groups;
using ActorBroker.Modules;
using ActorBroker.Positions;

namespace ActorBroker.Retention;

/// <summary>Deletes the records that all groups have consumed (<c>retention.consumed</c>).</summary>
internal sealed class RetentionModule(BrokerParts parts) : IBrokerModule
{
    public void Start(IBrokerActors actors) => actors.Start(
        ConsumedRecords.Props(parts, actors.PeersOf(GroupsModule.ActorName), actors.PeersOf(PositionsModule.ActorName)),
        "consumed-records");
}
