using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using static ActorBroker.Core.Configs.BrokerConfigs;

namespace ActorBroker.Core.Configs;

/// <summary>The values of a group's configs: its own, or the broker's defaults.</summary>
/// <param name="AssignsPartitions">True if <c>group.assignment</c> is broker: the coordinator then assigns the partitions if it knows the
/// classic protocol that the members chose. Otherwise a client always assigns them.</param>
/// <param name="SessionTimeout">The session timeout for the consumer protocol (KIP-848). <paramref name="HeartbeatInterval"/> is also for
/// that protocol.</param>
/// <param name="AssignmentInterval">The least time between two assignments in the consumer protocol (KIP-1263). Members that start together
/// then need few assignments.</param>
internal sealed record GroupConfigValues(
    bool AssignsPartitions, TimeSpan SessionTimeout, TimeSpan HeartbeatInterval, TimeSpan AssignmentInterval)
{
    /// <summary>The values of groups without configs of their own.</summary>
    public static GroupConfigValues OfBroker(BrokerSettings settings) => From(ImmutableDictionary<string, string>.Empty, settings);

    /// <summary>Returns the values of one group, with this record as the defaults.</summary>
    public GroupConfigValues Of(string group, MetadataImage image) =>
        image.ConfigsOf(ConfigResource.Group(group)) is not { IsEmpty: false } own ? this : new(
            GroupAssignment.Of(own, AssignsPartitions ? "broker" : "client") == "broker",
            GroupConsumerSessionTimeout.Of(own, SessionTimeout), GroupConsumerHeartbeatInterval.Of(own, HeartbeatInterval),
            GroupConsumerAssignmentInterval.Of(own, AssignmentInterval));

    /// <summary>Finds a config that is outside of the broker's limits. The default of such a key is the broker's config
    /// <c>group.KEY</c>.</summary>
    public (string Key, string Why)? ProblemWith(BrokerSettings settings) =>
        Outside(GroupConsumerSessionTimeout, SessionTimeout, GroupConsumerMinSessionTimeout, GroupConsumerMaxSessionTimeout, settings)
        ?? Outside(
            GroupConsumerHeartbeatInterval, HeartbeatInterval, GroupConsumerMinHeartbeatInterval, GroupConsumerMaxHeartbeatInterval,
            settings)
        ?? Outside(
            GroupConsumerAssignmentInterval, AssignmentInterval, GroupConsumerMinAssignmentInterval, GroupConsumerMaxAssignmentInterval,
            settings)
        ?? (SessionTimeout > HeartbeatInterval ? null : (GroupConsumerSessionTimeout.Name, "must be longer than the heartbeat interval."));

    internal static GroupConfigValues From(IReadOnlyDictionary<string, string> own, BrokerSettings settings) => new(
        GroupAssignment.Of(own, settings) == "broker", GroupConsumerSessionTimeout.Of(own, settings),
        GroupConsumerHeartbeatInterval.Of(own, settings), GroupConsumerAssignmentInterval.Of(own, settings));

    internal static (string Key, string Why)? Outside(
        string key, TimeSpan value, BrokerKey<TimeSpan> min, BrokerKey<TimeSpan> max, BrokerSettings settings) =>
        value >= min.Of(settings) && value <= max.Of(settings)
            ? null
            : (key, $"must be at least {settings[min]} ({min}) and at most {settings[max]} ({max}).");
}
