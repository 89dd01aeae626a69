using System.Collections.Immutable;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Groups.Consumers;

/// <summary>Persists a consumer group to the log, and holds back each response until the state that it reports has been stored.</summary>
/// <remarks>The journal appends one batch at a time. Changes that occur meanwhile go into the next batch, so many members that join at once
/// need few appends. It makes the records from the group's current state, so after a failure it simply writes them again.</remarks>
internal sealed class ConsumerJournal(GroupContext context, IReadOnlyDictionary<string, ConsumerMember> members)
{
    /// <summary>A larger subscription could not be written to the log, which would block the whole group.</summary>
    public const int MaxSubscriptionBytes = 768 << 10;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private static readonly ConsumerRecordKind[] MemberRecords =
        [ConsumerRecordKind.Member, ConsumerRecordKind.Target, ConsumerRecordKind.CurrentAssignment];

    private readonly HashSet<(ConsumerRecordKind Kind, string? MemberId)> _changed = [];
    private readonly List<(Ticket To, GroupReply Reply, Func<ErrorCode, GroupReply> Failed)> _replies = [];
    private ImmutableArray<OffsetsRecord> _first = [];
    private bool _isAppending;

    /// <summary>The most records in one batch. It is reduced when the log refuses a batch as too large.</summary>
    private int _maxRecords = int.MaxValue;

    /// <summary>True if the log has records of the group, or will have some.</summary>
    public bool IsStored { get; set; }

    /// <summary>True if the log has all changes, and no caller waits for an answer.</summary>
    public bool IsIdle => !_isAppending && HasAll && _replies.Count == 0;

    private bool HasAll => _changed.Count == 0 && _first.IsEmpty;

    public void Changed(ConsumerRecordKind kind, string? memberId = null) => _changed.Add((kind, memberId));

    /// <summary>Marks all records of the member as changed.</summary>
    public void Changed(string memberId)
    {
        foreach (var kind in MemberRecords) Changed(kind, memberId);
    }

    /// <summary>Returns the tombstones for all records of the group.</summary>
    public ImmutableArray<OffsetsRecord> Tombstones() =>
    [
        .. members.Keys.SelectMany(_ => MemberRecords, (id, kind) => new OffsetsRecord.ConsumerRecordDeleted(context.GroupId, kind, id)),
        new OffsetsRecord.ConsumerRecordDeleted(context.GroupId, ConsumerRecordKind.TargetEpoch, null),
        new OffsetsRecord.ConsumerRecordDeleted(context.GroupId, ConsumerRecordKind.Group, null),
    ];

    /// <summary>Adds a record that comes before the records of this group, in the same batch.</summary>
    public void Prepend(OffsetsRecord record) => _first = _first.Add(record);

    /// <summary>Sends the reply when the log has all changes so far.</summary>
    /// <param name="failed">Makes the reply for the case that the log refuses the changes.</param>
    public void Reply(Ticket to, GroupReply reply, Func<ErrorCode, GroupReply> failed) => _replies.Add((to, reply, failed));

    /// <summary>Appends the changes, or answers the callers if there are none. The group calls this method after each input.</summary>
    public void Flush()
    {
        if (_isAppending) return;
        if (HasAll) Answer(ErrorCode.None);
        else Append();
    }

    /// <summary>Answers all callers. An error means that the log may not have the changes.</summary>
    private void Answer(ErrorCode error)
    {
        foreach (var (to, reply, failed) in _replies) context.Reply(to, error is ErrorCode.None ? reply : failed(error));
        _replies.Clear();
    }

    private void Append()
    {
        // The epoch of the assignment comes last: if it is missing, the next coordinator assigns the partitions again.
        var batch = _changed.OrderBy(each => each.Kind is ConsumerRecordKind.TargetEpoch).Take(_maxRecords).ToList();
        var first = _first;
        var covered = batch.Count == _changed.Count ? _replies.Count : 0;
        _changed.ExceptWith(batch);
        _first = [];
        _isAppending = true;
        IsStored = true;
        context.AppendMembers([.. first, .. batch.Select(each => RecordOf(each.Kind, each.MemberId))], error =>
        {
            _isAppending = false;
            if (error is not ErrorCode.None)
            {
                _changed.UnionWith(batch);
                _first = [.. first, .. _first];
                AppendFailed(error, batch.Count);
                return;
            }
            foreach (var (to, reply, _) in _replies.Take(covered)) context.Reply(to, reply);
            _replies.RemoveRange(0, covered);
            Flush();
        }, tooLarge: ErrorCode.MessageTooLarge);
    }

    private void AppendFailed(ErrorCode error, int records)
    {
        if (error is ErrorCode.MessageTooLarge && records > 1)
        {
            _maxRecords = records / 2;
            Append();
            return;
        }
        Answer(error is ErrorCode.MessageTooLarge ? ErrorCode.UnknownServerError : error);
        context.Arm(new GroupTimer.Retry(), RetryDelay);
    }

    private OffsetsRecord RecordOf(ConsumerRecordKind kind, string? memberId)
    {
        var group = context.GroupId;
        if (memberId is null)
        {
            return kind is ConsumerRecordKind.Group
                ? new OffsetsRecord.ConsumerGroupStored(group, context.Generation)
                : new OffsetsRecord.TargetEpochStored(group, context.Generation);
        }
        if (!members.TryGetValue(memberId, out var member)) return new OffsetsRecord.ConsumerRecordDeleted(group, kind, memberId);
        return kind switch
        {
            ConsumerRecordKind.Member => new OffsetsRecord.ConsumerMemberStored(group, memberId, member.Metadata),
            ConsumerRecordKind.Target => new OffsetsRecord.TargetStored(group, memberId, member.Target.ToTopics()),
            _ => new OffsetsRecord.CurrentAssignmentStored(group, memberId, member.ToAssignment()),
        };
    }
}
