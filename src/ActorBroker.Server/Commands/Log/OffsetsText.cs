using System.Collections.Immutable;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Server.Commands.Dumping;

/// <summary>Keys and values of <c>__consumer_offsets</c> as text.</summary>
internal static class OffsetsText
{
    private const string Tombstone = "<DELETE>";

    public static (string Key, string? Value) Of(in RecordView record)
    {
        try
        {
            return OffsetsRecordCodec.Read(record.Key, record.Value, record.HasValue) switch
            {
                OffsetsRecord.OffsetCommitted it => (KeyOf(it.Group, it.Partition.ToString()), TextOf(it.Offset)),
                OffsetsRecord.OffsetDeleted it => (KeyOf(it.Group, it.Partition.ToString()), Tombstone),
                OffsetsRecord.GroupStored it => (KeyOf(it.Group), TextOf(it.Metadata)),
                OffsetsRecord.GroupDeleted it => (KeyOf(it.Group), Tombstone),
                OffsetsRecord.ConsumerGroupStored it => (KeyOf(it.Group, ConsumerRecordKind.Group), TextOf(it.Epoch)),
                OffsetsRecord.ConsumerMemberStored it => (KeyOf(it.Group, ConsumerRecordKind.Member, it.MemberId), TextOf(it.Metadata)),
                OffsetsRecord.TargetEpochStored it => (KeyOf(it.Group, ConsumerRecordKind.TargetEpoch), TextOf(it.Epoch)),
                OffsetsRecord.TargetStored it => (KeyOf(it.Group, ConsumerRecordKind.Target, it.MemberId), TextOf(it.Partitions)),
                OffsetsRecord.CurrentAssignmentStored it =>
                    (KeyOf(it.Group, ConsumerRecordKind.CurrentAssignment, it.MemberId), TextOf(it.Assignment)),
                OffsetsRecord.HistoryStored it => (HistoryKeyOf(it.Group), TextOf(it.Rebalances)),
                OffsetsRecord.HistoryDeleted it => (HistoryKeyOf(it.Group), Tombstone),
                OffsetsRecord.ConsumerRecordDeleted it => (KeyOf(it.Group, it.Kind, it.MemberId), Tombstone),
                _ => ($"unknown::{Convert.ToHexString(record.Key)}", Convert.ToHexString(record.Value)),
            };
        }
        catch (WireException e)
        {
            return ($"undecodable: {e.Message}", null);
        }
    }

    private static string KeyOf(string group, string partition) => $"offset_commit::group={group},partition={partition}";

    private static string KeyOf(string group) => $"group_metadata::group={group}";

    private static string HistoryKeyOf(string group) => $"group_history::group={group}";

    private static string KeyOf(string group, ConsumerRecordKind kind, string? member = null)
    {
        var name = kind switch
        {
            ConsumerRecordKind.Group => "consumer_group",
            ConsumerRecordKind.Member => "consumer_group_member",
            ConsumerRecordKind.TargetEpoch => "consumer_group_target_epoch",
            ConsumerRecordKind.Target => "consumer_group_target",
            _ => "consumer_group_current_assignment",
        };
        return member is null ? $"{name}::group={group}" : $"{name}::group={group},member={member}";
    }

    private static string TextOf(CommittedOffset offset) =>
        $"offset={offset.Offset},leaderEpoch={offset.LeaderEpoch},metadata={offset.Metadata},committed={offset.CommittedAt:O}";

    private static string TextOf(GroupMetadata group)
    {
        var members = string.Join(',', group.Members.Select(m => m.MemberId));
        return $"protocolType={group.ProtocolType},generation={group.Generation},protocol={group.Protocol},members=[{members}]";
    }

    private static string TextOf(ImmutableArray<Rebalance> rebalances) => string.Join(',', rebalances.Select(each =>
        $"[at={each.At:O},generation={each.Generation},members={each.Members},reasons=[{string.Join("; ", each.Reasons)}]]"));

    private static string TextOf(int epoch) => $"epoch={epoch}";

    private static string TextOf(ConsumerMemberMetadata member) =>
        $"instance={member.InstanceId},rack={member.RackId},clientId={member.ClientId},clientHost={member.ClientHost}"
        + $",topics=[{string.Join(',', member.Topics)}],regex={member.TopicRegex},assignor={member.Assignor}"
        + $",rebalanceTimeoutMs={member.RebalanceTimeout.TotalMilliseconds}"
        + $",classicProtocols=[{string.Join(',', member.Classic?.Protocols.Select(each => each.Name) ?? [])}]";

    private static string TextOf(CurrentAssignment current) =>
        $"epoch={current.MemberEpoch},previousEpoch={current.PreviousMemberEpoch},state={current.State}"
        + $",assigned={TextOf(current.Assigned)},revoking={TextOf(current.Revoking)}";

    private static string TextOf(ImmutableArray<TopicPartitions> topics) =>
        $"[{string.Join(',', topics.Select(each => $"{each.Topic}:{string.Join('+', each.Partitions)}"))}]";
}
