using System.Collections.Immutable;
using ActorBroker.Core.Groups.Records;

namespace ActorBroker.Core.Groups;

/// <summary>The members of one KIP-848 group, as its records describe them.</summary>
internal sealed class StoredConsumers
{
    private readonly Dictionary<string, Member> _members = [];

    /// <summary>The group's epoch, or null after the tombstone of its record.</summary>
    private int? _epoch;

    public int Epoch => _epoch ?? 0;

    /// <summary>The epoch of the last assignment that the log has completely.</summary>
    public int TargetEpoch { get; private set; }

    public IReadOnlyDictionary<string, Member> Members => _members;

    internal bool IsEmpty => _epoch is null && _members.Count == 0;

    /// <param name="Metadata">The member's metadata, or null if the log has only other records of the member.</param>
    /// <param name="Target">The partitions that the member should have, or null before its first assignment.</param>
    public sealed record Member(ConsumerMemberMetadata? Metadata, ImmutableArray<TopicPartitions>? Target, CurrentAssignment? Assignment)
    {
        internal static readonly Member None = new(null, null, null);
    }

    internal void Apply(OffsetsRecord record)
    {
        switch (record)
        {
            case OffsetsRecord.ConsumerGroupStored stored: _epoch = stored.Epoch; break;
            case OffsetsRecord.TargetEpochStored stored: TargetEpoch = stored.Epoch; break;
            case OffsetsRecord.ConsumerMemberStored stored:
                Set(stored.MemberId, Find(stored.MemberId) with { Metadata = stored.Metadata });
                break;
            case OffsetsRecord.TargetStored stored: Set(stored.MemberId, Find(stored.MemberId) with { Target = stored.Partitions }); break;
            case OffsetsRecord.CurrentAssignmentStored stored:
                Set(stored.MemberId, Find(stored.MemberId) with { Assignment = stored.Assignment });
                break;
            case OffsetsRecord.ConsumerRecordDeleted deleted: Delete(deleted); break;
        }
    }

    private void Delete(OffsetsRecord.ConsumerRecordDeleted deleted)
    {
        if (deleted.Kind is ConsumerRecordKind.Group) _epoch = null;
        if (deleted.MemberId is not { } id) return;
        var member = Find(id);
        Set(id, deleted.Kind switch
        {
            ConsumerRecordKind.Member => member with { Metadata = null },
            ConsumerRecordKind.Target => member with { Target = null },
            _ => member with { Assignment = null },
        });
    }

    private Member Find(string id) => _members.GetValueOrDefault(id, Member.None);

    private void Set(string id, Member member)
    {
        if (member == Member.None) _members.Remove(id);
        else _members[id] = member;
    }
}
