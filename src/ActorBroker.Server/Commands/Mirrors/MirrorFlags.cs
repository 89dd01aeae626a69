using System.Globalization;
using ActorBroker.Core.Mirroring;

namespace ActorBroker.Server.Commands;

/// <summary>The flags that set a mirror's options, shared by <c>mirror create</c> and <c>mirror update</c>.</summary>
internal sealed class MirrorFlags(Verb command)
{
    private readonly Flag<string?> _from = command.Flag<string?>("--from", "Bootstrap brokers of the source cluster", "HOST:PORT,...");

    private readonly Flag<string?> _file = command.Flag<string?>(
        "--from-command-config", "Client properties file with the TLS and SASL settings for the source cluster", "FILE");

    private readonly Flag<string?> _topics = command.Flag<string?>(
        "--topics", "Regular expression for the topics to copy; it must match the whole name", "PATTERN");

    private readonly Flag<string?> _excludedTopics = command.Flag<string?>(
        "--exclude-topics", "Regular expression for topics to leave out", "PATTERN");

    private readonly Flag<string?> _groups = command.Flag<string?>(
        "--groups", "Regular expression for the groups whose offsets are copied; default: all", "PATTERN");

    private readonly Flag<string?> _excludedGroups = command.Flag<string?>(
        "--exclude-groups", "Regular expression for groups to leave out", "PATTERN");

    private readonly Flag<bool?> _acls = command.Flag<bool?>(
        "--acls", "Also copy the ACLs of topics, groups and transactional IDs, and of subjects if _schemas is mirrored");

    private readonly Flag<int?> _replicas = command.Flag<int?>(
        "--replication-factor", "Number of replicas for new topics; default: the same as the source");

    private readonly Flag<long?> _throttle = command.Flag<long?>(
        "--throttle", "Maximum bytes per second that each broker fetches from the source; default: no limit", "BYTES");

    private readonly Flag<int?> _refresh = command.Flag<int?>(
        "--refresh-interval-ms",
        "How often topics, configs, group offsets and ACLs are copied, and how long the source must be idle before a promotion; "
            + "default: 5000",
        "MS");

    /// <summary>True if the command line has a file with settings for the connection.</summary>
    public bool HasFile => _file.Value is not null;

    /// <summary>Returns the options that the command line sets.</summary>
    /// <exception cref="UsageException">The file, or a certificate that it names, can't be used.</exception>
    public Dictionary<string, string> Options()
    {
        var options = _file.Value is { } file ? SourceProperties.Read(file) : [];
        Set(MirrorSettings.BootstrapServersKey, _from.Value);
        Set(MirrorSettings.TopicsKey.Name, _topics.Value);
        Set(MirrorSettings.ExcludedTopicsKey.Name, _excludedTopics.Value);
        Set(MirrorSettings.GroupsKey.Name, _groups.Value);
        Set(MirrorSettings.ExcludedGroupsKey.Name, _excludedGroups.Value);
        if (_acls.Value is { } copiesAcls) Set(MirrorSettings.SyncsAclsKey.Name, copiesAcls ? "true" : "false");
        Set(MirrorSettings.ReplicationFactorKey.Name, _replicas.Value?.ToString(CultureInfo.InvariantCulture));
        Set(MirrorSettings.ThrottleKey.Name, _throttle.Value?.ToString(CultureInfo.InvariantCulture));
        Set(MirrorSettings.RefreshIntervalKey.Name, _refresh.Value?.ToString(CultureInfo.InvariantCulture));
        return options;

        void Set(string key, string? value)
        {
            if (value is not null) options[key] = value;
        }
    }
}
