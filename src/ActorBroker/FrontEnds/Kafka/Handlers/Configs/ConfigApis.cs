using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Diagnostics;
using ActorBroker.Modules;

namespace ActorBroker.Kafka.Handlers.Configs;

/// <summary>Creates the handlers of the APIs that describe and change configs.</summary>
internal static class ConfigApis
{
    public static IApiHandler[] All(BrokerParts parts, IController controller)
    {
        var loggers = BrokerLoggers.Create(parts.Options.Id, LoggerLevels.Of(parts.Environment.Logging));
        return
        [
            new DescribeConfigsHandler(parts.Metadata, parts.Options, loggers),
            new ListConfigResourcesHandler(parts.Metadata),
            new AlterConfigsHandler(controller),
            new IncrementalAlterConfigsHandler(controller, loggers),
        ];
    }
}
