using ActorBroker.Controller;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Handlers.Appending;
using ActorBroker.Kafka.Handlers.Configs;
using ActorBroker.Kafka.Handlers.Connections;
using ActorBroker.Kafka.Handlers.Controller;
using ActorBroker.Kafka.Handlers.Logs;
using ActorBroker.Kafka.Handlers.Metadata;
using ActorBroker.Kafka.Handlers.Reading;
using ActorBroker.Kafka.Handlers.Replicas;
using ActorBroker.Kafka.Handlers.Security;
using ActorBroker.Modules;
using ActorBroker.Scheduling;
using ActorBroker.Security;
using ActorBroker.Security.Acls;
using ActorBroker.Sockets;

namespace ActorBroker.Hosting;

/// <summary>Collects the handlers of the kernel and of all modules. A new API needs no line here.</summary>
internal static class KafkaHandlers
{
    public static ApiHandlers Of(
        BrokerParts parts, BrokerEnvironment environment, IController controller, BrokerModules modules, WaitingRecords waiting)
    {
        var connections = new ConnectionRegistry();
        return new ApiHandlers(
            new ProduceHandler(parts.Replicas, parts.Appender, environment.ProduceFailure),
            [
                new ListConnectionsHandler(connections),
                new CloseConnectionHandler(connections),
                .. ConfigApis.All(parts, controller),
                .. ControllerApis.All(parts, controller),
                .. LogApis.All(parts, waiting),
                .. MetadataApis.All(parts, controller),
                .. ReadingApis.All(parts),
                .. ReplicaApis.All(parts.Replicas),
                .. SecurityApis.All(parts, controller),
                .. modules.All.SelectMany(module => module.CreateHandlers()),
            ])
        {
            Authorizer = Authorizer.From(parts.Options.Settings, parts.Metadata, environment.Time),
            Rejections = new DenialLogLimiter(environment.ClientTime),
            Audit = environment.Logging.CreateLogger(AuditLog.Category),
            Quotas = parts.ClientQuotas,
            Memory = parts.Memory,
            Connections = connections,
        };
    }
}
