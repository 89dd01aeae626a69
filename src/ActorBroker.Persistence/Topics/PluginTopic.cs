using System.Globalization;
using ActorBroker.Protocol;
using Akka.Configuration;

namespace ActorBroker.Persistence.Topics;

/// <summary>What opening a plugin's topic may do to it.</summary>
internal enum TopicAccess
{
    /// <summary>Creates a missing topic, and changes the configs of an existing one to match the settings.</summary>
    Configure,

    /// <summary>Creates a missing topic, and leaves the configs of an existing one.</summary>
    Create,

    /// <summary>Requires an existing topic, and changes nothing.</summary>
    Read,
}

/// <summary>The topic of a plugin, from the plugin's section of the configuration. hocon/persistence.conf explains the keys.</summary>
/// <param name="Configs">The entries of <c>topic-configs</c>, one on each line.</param>
internal sealed record PluginTopic(string Name, int Partitions, short ReplicationFactor, TopicKind Kind, string Configs)
{
    public const string MinInSyncReplicas = "min.insync.replicas";

    /// <summary>The key for <see cref="Access"/>. Only a migration sets it, in its copy of a plugin's section.</summary>
    public const string AccessKey = "migration-topic-access";

    private const string FlushMessages = "flush.messages";

    public TopicAccess Access { get; private init; }

    /// <summary>The configs without which the plugin would lose events or accept two writers.</summary>
    public Dictionary<string, string> Required => new()
    {
        ["key.index.enable"] = "true",
        ["cleanup.policy"] = "compact",
        ["compaction.strategy"] = Kind == TopicKind.Journal ? "sequence" : "offset",
    };

    /// <summary>The entries of <c>topic-configs</c> by name.</summary>
    public Dictionary<string, string> Explicit => Configs.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        .Select(config => config.Split('=', 2, StringSplitOptions.TrimEntries)).ToDictionary(pair => pair[0], pair => pair[1]);

    /// <exception cref="ConfigurationException">A value is not allowed.</exception>
    public static PluginTopic OfJournal(Config plugin) => From(plugin, ActorBrokerPersistence.JournalId, TopicKind.Journal);

    /// <inheritdoc cref="OfJournal"/>
    public static PluginTopic OfSnapshots(Config plugin) => From(plugin, ActorBrokerPersistence.SnapshotStoreId, TopicKind.Snapshots);

    /// <summary>An application that only runs queries and has no <c>topic-configs</c> must not undo the writer's settings.</summary>
    public PluginTopic ForQueries() =>
        Access == TopicAccess.Configure && Configs.Length == 0 ? this with { Access = TopicAccess.Create } : this;

    /// <summary>All configs of a new topic.</summary>
    public Dictionary<string, string> ConfigsFor(int replicas)
    {
        var all = new Dictionary<string, string> { [FlushMessages] = "1", ["retention.ms"] = "-1" };
        if (replicas >= 3) all[MinInSyncReplicas] = "2";
        foreach (var (name, value) in Explicit) all[name] = value;
        foreach (var (name, value) in Required) all.TryAdd(name, value);
        return all;
    }

    /// <summary>Returns the changes that make an existing topic match these settings. A null value restores the broker's default. Other
    /// configs belong to the operator, and stay unless they make the topic less durable than a new one.</summary>
    /// <param name="actual">The topic's effective configs.</param>
    /// <param name="own">The names of the configs that are set on the topic itself.</param>
    /// <param name="applied">The names that <c>topic-configs</c> had when it was last applied.</param>
    public Dictionary<string, string?> ChangesFor(
        int replicas, IReadOnlyDictionary<string, string?> actual, IEnumerable<string> own, IEnumerable<string> applied)
    {
        var configured = Explicit;
        var wanted = ConfigsFor(replicas);
        var changes = new Dictionary<string, string?>();
        // An operator may have made the change already, for a user who lacks the permission.
        foreach (var removed in applied.Except(configured.Keys).Intersect(own))
        {
            var value = wanted.GetValueOrDefault(removed);
            if (value is null || !AreEqual(value, actual.GetValueOrDefault(removed))) changes[removed] = value;
        }
        foreach (var (name, value) in wanted)
        {
            var current = actual.GetValueOrDefault(name);
            if (configured.ContainsKey(name) ? !AreEqual(value, current) : IsLessDurable(name, value, current)) changes[name] = value;
        }
        return changes;
    }

    /// <summary>Whether the plugin may start with these numbers of replicas. During a reassignment, a partition lists both its old and its
    /// new replicas.</summary>
    /// <param name="isReassigning">Null if the user may not list reassignments.</param>
    public bool AcceptsReplicas(IReadOnlyList<int> counts, bool? isReassigning) =>
        ReplicationFactor == 0
        || counts.All(count => count == ReplicationFactor || (count > ReplicationFactor && isReassigning != false));

    /// <summary>Whether these numbers of replicas will stay, so that <see cref="MinInSyncReplicas"/> may be derived from them.</summary>
    /// <inheritdoc cref="AcceptsReplicas" path="/param"/>
    public bool AreReplicasSettled(IReadOnlyList<int> counts, bool? isReassigning) =>
        isReassigning is { } known ? !known : counts.All(count => count == ReplicationFactor);

    private static bool AreEqual(string wanted, string? actual) =>
        string.Equals(wanted, actual, StringComparison.OrdinalIgnoreCase) || (NumberOf(wanted) is { } number && number == NumberOf(actual));

    private static bool IsLessDurable(string name, string wanted, string? actual) => name switch
    {
        FlushMessages => NumberOf(actual) > NumberOf(wanted),
        MinInSyncReplicas => NumberOf(actual) < NumberOf(wanted),
        _ => false,
    };

    private static decimal? NumberOf(string? text) =>
        decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static PluginTopic From(Config plugin, string defaults, TopicKind kind)
    {
        plugin = plugin.WithFallback(ActorBrokerPersistence.DefaultConfiguration.GetConfig(defaults));
        var partitions = plugin.GetInt("partitions");
        var replicas = plugin.GetInt("replication-factor");
        if (partitions < 1 || replicas is < 0 or > short.MaxValue)
            throw new ConfigurationException($"{defaults}: partitions must be at least 1, and replication-factor must not be negative.");
        var configs = plugin.GetStringList("topic-configs");
        var names = configs.Select(config => config.Split('=', 2, StringSplitOptions.TrimEntries)[0]);
        var isList = plugin.GetValue("topic-configs").GetString() is null or "";
        if (!isList || configs.Any(config => !config.Contains('=', StringComparison.Ordinal)) || names.Distinct().Count() < configs.Count)
            throw new ConfigurationException($"{defaults}: topic-configs must be a list of \"NAME=VALUE\" with distinct names.");
        var options = new PluginTopic(plugin.GetString("topic"), partitions, (short)replicas, kind, string.Join('\n', configs))
        {
            Access = Enum.Parse<TopicAccess>(plugin.GetString(AccessKey, nameof(TopicAccess.Configure))),
        };
        if (options.Required.Except(options.ConfigsFor(1)).Any())
            throw new ConfigurationException($"{defaults}: topic-configs can't change {string.Join(", ", options.Required.Keys)}.");
        foreach (var (name, value) in options.Explicit)
            if (name is "retention.ms" or "retention.bytes" && value != "-1")
                throw new ConfigurationException(
                    $"{defaults}: {name} has no effect on a compacted topic. Delete events and snapshots through their actor, and set "
                    + "max.compaction.lag.ms if they must be erased from disk by a deadline.");
        return options;
    }
}
