using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Groups.Consumers;

/// <summary>A group as <c>ConsumerGroupDescribe</c> shows it (KIP-848).</summary>
/// <param name="Epoch">The number of the last assignment.</param>
/// <param name="Assignor">The assignor of the next assignment.</param>
internal sealed record ConsumerGroupDescription(string Group, GroupState State, int Epoch, string Assignor,
    ImmutableArray<ConsumerDescription> Members);

/// <param name="Epoch">The epoch to which the member has caught up.</param>
/// <param name="Assigned">The partitions that the member has.</param>
/// <param name="Target">The partitions that the member should have.</param>
/// <param name="IsClassic">True if the member uses the classic protocol.</param>
internal sealed record ConsumerDescription(
    string MemberId, string? InstanceId, string? RackId, int Epoch, string ClientId, string ClientHost,
    ImmutableArray<string> Topics, string? TopicRegex, ImmutableArray<TopicPartition> Assigned, ImmutableArray<TopicPartition> Target,
    bool IsClassic);
