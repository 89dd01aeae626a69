using ActorBroker.Protocol;
using Akka.Configuration;

namespace ActorBroker.Persistence.Topics;

/// <summary>The topic of a plugin, from the plugin's section of the configuration. hocon/persistence.conf explains the keys.</summary>
/// <param name="Configs">The entries of <c>topic-configs</c>, one on each line.</param>
internal sealed record PluginTopic(string Name, int Partitions, short ReplicationFactor, TopicKind Kind, string Configs)
{
    /// <summary>The configs without which the plugin would lose events or accept two writers.</summary>
    public Dictionary<string, string> Required => new()
    {
        ["key.index.enable"] = "true",
        ["cleanup.policy"] = "compact",
        ["compaction.strategy"] = Kind == TopicKind.Journal ? "sequence" : "offset",
    };

    /// <exception cref="ConfigurationException">A value is not allowed.</exception>
    public static PluginTopic OfJournal(Config plugin) => From(plugin, ActorBrokerPersistence.JournalId, TopicKind.Journal);

    /// <inheritdoc cref="OfJournal"/>
    public static PluginTopic OfSnapshots(Config plugin) => From(plugin, ActorBrokerPersistence.SnapshotStoreId, TopicKind.Snapshots);

    /// <summary>All configs of a new topic.</summary>
    public Dictionary<string, string> ConfigsFor(int replicas)
    {
        var all = new Dictionary<string, string> { ["flush.messages"] = "1", ["retention.ms"] = "-1" };
        if (replicas >= 3) all["min.insync.replicas"] = "2";
        foreach (var config in Configs.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            if (config.Split('=', 2, StringSplitOptions.TrimEntries) is [var name, var value]) all[name] = value;
        foreach (var (name, value) in Required) all.TryAdd(name, value);
        return all;
    }

    private static PluginTopic From(Config plugin, string defaults, TopicKind kind)
    {
        plugin = plugin.WithFallback(ActorBrokerPersistence.DefaultConfiguration.GetConfig(defaults));
        var (partitions, replicas) = (plugin.GetInt("partitions"), plugin.GetInt("replication-factor"));
        if (partitions < 1 || replicas is < 0 or > short.MaxValue)
            throw new ConfigurationException($"{defaults}: partitions must be 1 or more, and replication-factor 0 or more.");
        var configs = plugin.GetStringList("topic-configs");
        var options = new PluginTopic(plugin.GetString("topic"), partitions, (short)replicas, kind, string.Join('\n', configs));
        if (configs.Any(config => !config.Contains('=', StringComparison.Ordinal)) || options.Required.Except(options.ConfigsFor(1)).Any())
            throw new ConfigurationException(
                $"{defaults}: topic-configs is a list of \"NAME=VALUE\", and can't change {string.Join(", ", options.Required.Keys)}.");
        return options;
    }
}
