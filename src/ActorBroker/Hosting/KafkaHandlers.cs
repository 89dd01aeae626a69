using ActorBroker.Appending.Handlers;
using ActorBroker.Configs.Handlers;
using ActorBroker.Controller;
using ActorBroker.Controller.Handlers;
using ActorBroker.Core.Configs;
using ActorBroker.Exchanges;
using ActorBroker.Groups.Handlers;
using ActorBroker.Kafka;
using ActorBroker.Logs.Handlers;
using ActorBroker.Metadata.Handlers;
using ActorBroker.Protocol;
using ActorBroker.Reading.Handlers;
using ActorBroker.Replicas.Handlers;
using ActorBroker.Security;
using ActorBroker.Security.Acls;
using ActorBroker.Security.Handlers;
using ActorBroker.Shares.Handlers;
using ActorBroker.Transactions.Handlers;

namespace ActorBroker.Hosting;

/// <summary>Collects the handlers of all features. A new API needs no line here.</summary>
internal static class KafkaHandlers
{
    /// <summary>Creates the gateways that the handlers share with the exchanges.</summary>
    public static CoordinatorGateways GatewaysOf(BrokerParts parts, IController controller)
    {
        var (options, environment, _, metadata, _, groups, _) = parts;
        return new(
            new(options.Id, metadata, parts.Transactions, environment.Pool), new(options.Id, metadata, groups, environment.Pool),
            new(controller, options.Id, environment.Pool), new(metadata, controller, new TopicIds(environment.NewId), options),
            Timeout: new[] { TimeSpan.FromMinutes(1), BrokerConfigs.TransactionMaxTimeout.Of(options.Settings) }.Min());
    }

    public static ApiHandlers Of(BrokerParts parts, IController controller, CoordinatorGateways gateways)
    {
        var (options, environment, _, metadata, replicas, _, _) = parts;
        var shareOffsets = new ShareOffsets(parts.Shares, gateways.Groups, metadata);
        return new ApiHandlers(
            new ProduceHandler(replicas, parts.Appender, environment.ProduceFailure),
            [
                .. ConfigApis.All(parts, controller),
                .. ControllerApis.All(parts, controller),
                .. GroupApis.All(gateways.Groups, metadata, gateways.InternalTopics, shareOffsets, () => ToGuid(environment.NewId())),
                .. LogApis.All(parts),
                .. MetadataApis.All(parts, controller),
                .. ReadingApis.All(parts),
                .. ReplicaApis.All(replicas),
                .. SecurityApis.All(parts, controller),
                .. ShareApis.All(parts, gateways, shareOffsets),
                .. TransactionApis.All(parts, gateways),
            ])
        {
            Authorizer = Authorizer.From(options.Settings, metadata),
            Refusals = new RefusalLines(environment.ClientTime),
            Audit = environment.Logging.CreateLogger(AuditLog.Category),
            Quotas = parts.ClientQuotas,
        };
    }

    private static Guid ToGuid(UInt128 id)
    {
        Span<byte> bytes = stackalloc byte[16];
        new TopicId(id).Write(bytes);
        return new Guid(bytes, bigEndian: true);
    }
}
