using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.DeadLetters;
using ActorBroker.Groups;
using ActorBroker.Modules;
using ActorBroker.Shares.Handlers;

namespace ActorBroker.Shares;

/// <summary>Share groups (KIP-932).</summary>
internal sealed class SharesModule : IBrokerModule
{
    public const string ActorName = "shares";

    private readonly BrokerParts _parts;
    private readonly InternalTopicCreation _internalTopics;
    private readonly GroupGateway _groups;
    private readonly DeadLetterEnvironment _deadLetters;

    public SharesModule(BrokerParts parts, InternalTopicCreation internalTopics, GroupGateway groups, DeadLetterEnvironment deadLetters)
    {
        _parts = parts;
        _internalTopics = internalTopics;
        _groups = groups;
        _deadLetters = deadLetters;
        Shares = new(parts.Replicas.Lease);
        Offsets = new(Shares, groups, parts.Metadata);
    }

    public LocalShares Shares { get; }

    public ShareOffsets Offsets { get; }

    public SharesEnvironment EnvironmentOf(IBrokerActors actors) => new(
        _parts.Options.Id, _parts.Options.Settings, _parts.Replicas, _parts.Metadata, _parts.Appender, actors.PeersOf(ActorName),
        _deadLetters, _parts.Environment.Time, _parts.LogOf<ShareCoordinators>());

    public void Start(IBrokerActors actors)
    {
        var environment = EnvironmentOf(actors);
        Shares.Coordinators = actors.StartWithMetadata(ShareCoordinators.Props(environment), ActorName);
        Shares.Partitions = actors.StartWithMetadata(SharePartitions.Props(environment, Shares.Coordinators), "share-partitions");
    }

    public IEnumerable<IApiHandler> CreateHandlers() => ShareApis.All(_parts, Shares, _groups, _internalTopics, Offsets);
}
