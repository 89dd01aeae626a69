using System.Diagnostics.Metrics;
using ActorBroker.Apis;
using ActorBroker.Backups;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Controller;
using ActorBroker.Groups;
using ActorBroker.Mirroring.Handlers;
using ActorBroker.Modules;
using ActorBroker.Positions;
using Akka.Actor;

namespace ActorBroker.Mirroring;

/// <summary>Mirrors, which copy the topics of another cluster or of a backup with their offsets.</summary>
/// <param name="connector">Returns the function that connects to a source's brokers.</param>
internal sealed class MirroringModule(
    BrokerParts parts, IController controller, InternalTopicCreation internalTopics, GroupGateway groups, PositionStore positions,
    BackupEnvironment backups, Func<ClientSettings, Connect> connector) : IBrokerModule
{
    private readonly MirrorEnvironment _environment = new(parts, controller, backups, connector, parts.LogOf<MirrorRunner>());
    private volatile IActorRef _runner = ActorRefs.Nobody;

    public void Start(IBrokerActors actors)
    {
        var offsets = new MirroredOffsets(_environment, groups, internalTopics, actors.PeersOf(MirrorCoordinator.Name));
        _runner = actors.StartWithMetadata(MirrorRunner.Props(_environment), "mirrored-partitions");
        actors.StartWithMetadata(MirrorCoordinator.Props(_environment, offsets, positions), MirrorCoordinator.Name);
    }

    public IEnumerable<IApiHandler> CreateHandlers() =>
    [
        new AlterMirrorHandler(_environment), new DescribeMirrorsHandler(new(_environment)),
        new VerifyMirrorHandler(_environment, () => _runner), new RestoreBackupHandler(_environment),
        new ExportRoutesHandler(_environment.Parts.Metadata), new ExportPositionsHandler(positions),
    ];

    public void AddMetrics(Meter meter) => new MirrorStatus(_environment).AddTo(meter);
}
