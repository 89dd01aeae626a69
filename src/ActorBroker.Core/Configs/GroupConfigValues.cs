using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using static ActorBroker.Core.Configs.BrokerConfigs;

namespace ActorBroker.Core.Configs;

/// <summary>The values of a group's configs: its own, or the broker's defaults.</summary>
/// <param name="AssignsPartitions"><c>group.assignment</c>: the coordinator assigns partitions if it knows the classic protocol that
/// the members chose. Otherwise always a client does.</param>
/// <param name="SessionTimeout">Of members with the consumer protocol (KIP-848), like <paramref name="HeartbeatInterval"/>.</param>
/// <param name="AssignmentInterval">The least time between two assignments of such a group (KIP-1263). Members that start together then
/// need few of them.</param>
internal sealed record GroupConfigValues(
    bool AssignsPartitions, TimeSpan SessionTimeout, TimeSpan HeartbeatInterval, TimeSpan AssignmentInterval)
{
    /// <summary>The values of groups without configs of their own.</summary>
    public static GroupConfigValues OfBroker(BrokerSettings settings) => From(ImmutableDictionary<string, string>.Empty, settings);

    /// <summary>The values of one group. These are the defaults.</summary>
    public GroupConfigValues Of(string group, MetadataImage image) =>
        image.ConfigsOf(ConfigResource.Group(group)) is not { IsEmpty: false } own ? this : new(
            GroupAssignment.Of(own, AssignsPartitions ? "broker" : "client") == "broker",
            GroupConsumerSessionTimeout.Of(own, SessionTimeout), GroupConsumerHeartbeatInterval.Of(own, HeartbeatInterval),
            GroupConsumerAssignmentInterval.Of(own, AssignmentInterval));

    /// <summary>Finds a config that is outside of the broker's limits. Its default is the broker's config <c>group.KEY</c>.</summary>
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
