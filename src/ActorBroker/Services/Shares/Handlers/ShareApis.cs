using ActorBroker.Core.Configs;
using ActorBroker.Exchanges;
using ActorBroker.Hosting;
using ActorBroker.Kafka;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Shares.Handlers;

/// <summary>Creates the handlers of the APIs of share groups (KIP-932).</summary>
internal static class ShareApis
{
    public static IApiHandler[] All(BrokerParts parts, CoordinatorGateways gateways, ShareOffsets offsets)
    {
        var (settings, environment, metadata) = (parts.Options.Settings, parts.Environment, parts.Metadata);
        var sessions = new ShareSessions(parts.Shares, metadata, BrokerConfigs.GroupShareMaxShareSessions.Of(settings));
        var acknowledgements = new ShareAcknowledgements(parts.Shares, metadata, settings, environment.Pool);
        var log = environment.Logging.CreateLogger<ShareGroupHeartbeatHandler>();
        return
        [
            new ShareGroupHeartbeatHandler(gateways.Groups, gateways.InternalTopics, metadata, settings, log),
            new ShareGroupDescribeHandler(gateways.Groups),
            new ShareFetchHandler(
                sessions, acknowledgements, parts.Shares, metadata, BrokerConfigs.FetchMaxBytes.Of(settings), environment.ClientTime,
                environment.Pool),
            new ShareAcknowledgeHandler(sessions, acknowledgements),
            new DescribeShareGroupOffsetsHandler(offsets),
            new AlterShareGroupOffsetsHandler(offsets, gateways.InternalTopics),
            new DeleteShareGroupOffsetsHandler(offsets),
        ];
    }
}
