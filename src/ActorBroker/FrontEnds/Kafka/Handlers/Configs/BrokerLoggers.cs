using ActorBroker.Core.Controller;
using ActorBroker.Diagnostics;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Kafka.Handlers.Configs;

/// <summary>The loggers of this broker as a config resource (BROKER_LOGGER, KIP-412) with a key for each logger, whose value is its level.
/// A restart resets the levels.</summary>
internal sealed class BrokerLoggers(BrokerId self, LoggerLevels levels)
{
    /// <summary>Kafka's names of the values of <see cref="LogLevel"/>. Clients can't set the last level.</summary>
    private static readonly string[] Names = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL", "OFF"];

    /// <summary>The loggers that Kafka's documentation and its log4j2.yaml name, and their counterparts. Kafka's tool changes only
    /// loggers that the broker lists.</summary>
    private static readonly (string Kafka, string Own)[] Aliases =
    [
        ("kafka", "ActorBroker"), ("kafka.server", "ActorBroker"), ("org.apache.kafka", "ActorBroker"),
        ("kafka.network", "ActorBroker.Kafka"), ("kafka.request.logger", "ActorBroker.Kafka"),
        ("kafka.server.KafkaApis", "ActorBroker.Kafka"),
        ("kafka.controller", "ActorBroker.Controller"), ("org.apache.kafka.controller", "ActorBroker.Controller"),
        ("kafka.log", "ActorBroker.Logs"), ("kafka.log.LogCleaner", "ActorBroker.Logs"),
        ("org.apache.kafka.storage.internals.log.LogCleaner", "ActorBroker.Logs"),
        ("state.change.logger", "ActorBroker.Replicas"), ("kafka.server.ReplicaManager", "ActorBroker.Replicas"),
        ("kafka.coordinator.group", "ActorBroker.Groups"), ("org.apache.kafka.coordinator.group", "ActorBroker.Groups"),
        ("kafka.coordinator.transaction", "ActorBroker.Transactions"), ("kafka.authorizer.logger", AuditLog.Category),
    ];

    /// <summary>Makes the loggers available under Kafka's names too.</summary>
    public static BrokerLoggers Create(BrokerId self, LoggerLevels levels)
    {
        foreach (var (kafka, own) in Aliases) levels.AddAlias(kafka, own);
        return new(self, levels);
    }

    public ApiResult Check(string broker) => broker == self.ToString()
        ? ApiResult.Ok
        : new ApiResult(ErrorCode.InvalidRequest,
            $"Broker {self} can't access the loggers of broker '{broker}'. Send the request to that broker.");

    public IEnumerable<DescribeConfigsResponse.Config> Describe() => levels.All.Select(logger => new DescribeConfigsResponse.Config
    {
        Name = logger.Name,
        Value = Names[(int)logger.Level],
        ConfigSource = ConfigSource.DynamicBrokerLoggerConfig,
        Synonyms = [],
    });

    /// <summary>Checks whether all levels of the request can be changed.</summary>
    public ApiResult Check(IncrementalAlterConfigsRequest.Resource resource)
    {
        var result = Check(resource.ResourceName);
        foreach (var edit in resource.Configs)
            if (result.IsOk) result = Check(edit);
        return result;
    }

    /// <summary>Changes the levels of a request that <see cref="Check(IncrementalAlterConfigsRequest.Resource)"/> has accepted.</summary>
    public void Change(IncrementalAlterConfigsRequest.Resource resource)
    {
        foreach (var edit in resource.Configs)
            levels.Set(edit.Name, edit.ConfigOperation == ConfigOperation.Set ? LevelOf(edit.Value) : null);
    }

    private ApiResult Check(IncrementalAlterConfigsRequest.Config edit)
    {
        if (!levels.Exists(edit.Name))
            return new ApiResult(
                ErrorCode.InvalidConfig, $"Logger '{edit.Name}' does not exist. See 'actorbroker configs describe broker-logger {self}'.");
        return edit.ConfigOperation switch
        {
            ConfigOperation.Set when LevelOf(edit.Value) is null => new ApiResult(
                ErrorCode.InvalidConfig,
                $"Invalid level '{edit.Value}' for logger '{edit.Name}'. Expected one of {string.Join(", ", Names[..^1])}."),
            ConfigOperation.Delete when edit.Name == LoggerLevels.RootName =>
                new ApiResult(ErrorCode.InvalidRequest, "The root logger must have a level."),
            ConfigOperation.Set or ConfigOperation.Delete => ApiResult.Ok,
            _ => new ApiResult(
                ErrorCode.InvalidRequest, $"The level of logger '{edit.Name}' is not a list; it can only be set or deleted."),
        };
    }

    private static LogLevel? LevelOf(string? name) =>
        Array.IndexOf(Names, name, 0, Names.Length - 1) is >= 0 and var level ? (LogLevel)level : null;
}
