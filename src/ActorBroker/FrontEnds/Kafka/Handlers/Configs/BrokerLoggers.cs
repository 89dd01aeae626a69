using ActorBroker.Core.Controller;
using ActorBroker.Diagnostics;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Kafka.Handlers.Configs;

/// <summary>The loggers of this broker as a config resource (BROKER_LOGGER, KIP-412) with a key for each logger, whose value is its level.
/// A restart resets the levels.</summary>
internal sealed class BrokerLoggers(BrokerId self, LoggerLevels levels)
{
    /// <summary>Kafka's names of the values of <see cref="LogLevel"/>. Clients can't set the last level.</summary>
    private static readonly string[] Names = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL", "OFF"];

    public Verdict Check(string broker) => broker == self.ToString()
        ? Verdict.Ok
        : new Verdict(ErrorCode.InvalidRequest, $"This is broker {self}; it does not have the loggers of broker '{broker}'.");

    public IEnumerable<DescribeConfigsResponse.Config> Describe() => levels.All.Select(logger => new DescribeConfigsResponse.Config
    {
        Name = logger.Name,
        Value = Names[(int)logger.Level],
        ConfigSource = ConfigSource.DynamicBrokerLoggerConfig,
        Synonyms = [],
    });

    /// <summary>Checks whether all levels of the request can be changed.</summary>
    public Verdict Check(IncrementalAlterConfigsRequest.Resource resource)
    {
        var verdict = Check(resource.ResourceName);
        foreach (var edit in resource.Configs)
            if (verdict.IsOk) verdict = Check(edit);
        return verdict;
    }

    /// <summary>Changes the levels of a request that <see cref="Check(IncrementalAlterConfigsRequest.Resource)"/> has accepted.</summary>
    public void Change(IncrementalAlterConfigsRequest.Resource resource)
    {
        foreach (var edit in resource.Configs)
            levels.Set(edit.Name, edit.ConfigOperation == ConfigOperation.Set ? LevelOf(edit.Value) : null);
    }

    private Verdict Check(IncrementalAlterConfigsRequest.Config edit)
    {
        if (!levels.Exists(edit.Name)) return new Verdict(ErrorCode.InvalidConfig, $"There is no logger '{edit.Name}'.");
        return edit.ConfigOperation switch
        {
            ConfigOperation.Set when LevelOf(edit.Value) is null => new Verdict(
                ErrorCode.InvalidConfig,
                $"Invalid level '{edit.Value}' for the logger {edit.Name}: allowed is one of {string.Join(", ", Names[..^1])}."),
            ConfigOperation.Delete when edit.Name == LoggerLevels.RootName =>
                new Verdict(ErrorCode.InvalidRequest, "The root logger must have a level."),
            ConfigOperation.Set or ConfigOperation.Delete => Verdict.Ok,
            _ => new Verdict(
                ErrorCode.InvalidRequest, $"The level of the logger {edit.Name} is not a list: it can only be set and deleted."),
        };
    }

    private static LogLevel? LevelOf(string? name) =>
        Array.IndexOf(Names, name, 0, Names.Length - 1) is >= 0 and var level ? (LogLevel)level : null;
}
