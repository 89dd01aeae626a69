using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Groups;

/// <summary>What the parts of a <see cref="Group"/> share: the time and the metadata at the current input, the effects that it has so
/// far, and what happens when an append ends.</summary>
internal sealed class GroupContext(string groupId, GroupSettings settings)
{
    /// <summary>Members get this error, as from Kafka, if their records are too large for one batch.</summary>
    public const ErrorCode TooLarge = ErrorCode.UnknownServerError;

    private readonly List<GroupEffect> _effects = [];
    private readonly Dictionary<long, Action<ErrorCode>> _appends = [];
    private long _lastAppend;

    public string GroupId { get; } = groupId;

    public GroupSettings Settings { get; } = settings;

    /// <summary>The configs of this group. They can change at any time.</summary>
    public GroupConfigValues Configs => Settings.Defaults.Of(GroupId, Metadata);

    /// <inheritdoc cref="Configs"/>
    public ShareConfigValues ShareConfigs => ShareConfigValues.Of(GroupId, Metadata, Settings.Broker);

    public DateTimeOffset Now { get; set; }

    public MetadataImage Metadata { get; set; } = MetadataImage.Empty;

    /// <summary>The number of the last rebalance, or 0 before the first rebalance.</summary>
    public int Generation { get; set; }

    public GroupHistory History { get; } = new();

    public bool IsAppending => _appends.Count > 0;

    /// <summary>Returns the principal that a member must keep for <see cref="Describable"/>, or null if there are no ACLs.</summary>
    public KafkaPrincipal? ForAcls(KafkaPrincipal principal) => Settings.Consumers.Acls is null ? null : principal;

    /// <summary>Leaves out the topics that a member may not describe. An assignment would reveal them, and the member could not read
    /// them.</summary>
    /// <param name="principal">The member's user, or null if the member was stored without a user. It then keeps its topics until it joins
    /// again.</param>
    /// <returns>Each topic once, however often the subscription names it.</returns>
    public HashSet<string> Describable(IEnumerable<string> topics, KafkaPrincipal? principal, string clientHost)
    {
        if (Settings.Consumers.Acls is not { } policy || principal is not { } user) return [.. topics];
        var permissions = new ClientPermissions(policy, user, clientHost.TrimStart('/'), () => Metadata.Acls);
        return [.. topics.Where(topic => permissions.Has(new(AclOperation.Describe, AclResourceType.Topic), topic))];
    }

    /// <param name="members">How many members the group has now.</param>
    public void StartGeneration(int members) => History.Add(Now, ++Generation, members);

    /// <summary>Notes topics that have changed as reasons of the next rebalance.</summary>
    public void BecauseOf(IEnumerable<string> topics)
    {
        foreach (var name in topics)
        {
            History.Because($"topic {name}", Metadata.Topic(name)?.Partitions.Length switch
            {
                null => "was deleted",
                1 => "now has 1 partition",
                var count => $"now has {count} partitions",
            });
        }
    }

    public void Reply(Ticket to, GroupReply message)
    {
        Invariant.Holds(!to.IsNone);
        _effects.Add(new GroupEffect.Reply(to, message));
    }

    public void Arm(GroupTimer timer, TimeSpan delay) => _effects.Add(new GroupEffect.ArmTimer(timer, delay));

    public void Cancel(GroupTimer timer) => _effects.Add(new GroupEffect.CancelTimer(timer));

    public void JoinTransaction(long producerId) => _effects.Add(new GroupEffect.JoinedTransaction(producerId));

    public void Remove() => _effects.Add(new GroupEffect.Removed());

    public void ReportUnusableSubscription(string clientId) => _effects.Add(new GroupEffect.ReportUnusableSubscription(clientId));

    /// <param name="then">The callback that runs once, when the log has the records or has refused them.</param>
    /// <param name="tooLarge">The error if the records are too large for one batch.</param>
    /// <param name="transaction">The transaction whose commit makes the records count, or null if they count at once.</param>
    public void Append(
        ImmutableArray<OffsetsRecord> records, Action<ErrorCode> then, ErrorCode tooLarge = TooLarge, OffsetTransaction? transaction = null)
    {
        _appends.Add(++_lastAppend, error => then(CoordinatorErrors.Of(error, tooLarge)));
        _effects.Add(new GroupEffect.Append(_lastAppend, records, transaction));
    }

    /// <summary>Appends records of the members, with the history if it has changed.</summary>
    /// <inheritdoc cref="Append"/>
    public void AppendMembers(
        ImmutableArray<OffsetsRecord> records, Action<ErrorCode> then, ErrorCode tooLarge = ErrorCode.UnknownServerError)
    {
        var withHistory = History.HasChanged;
        if (withHistory) records = [new OffsetsRecord.HistoryStored(GroupId, History.Rebalances), .. records];
        History.HasChanged = false;
        Append(records, error =>
        {
            if (error is not ErrorCode.None) History.HasChanged |= withHistory;
            then(error);
        }, tooLarge);
    }

    public void Appended(long id, ErrorCode error)
    {
        if (_appends.Remove(id, out var then)) then(error);
    }

    public ImmutableArray<GroupEffect> TakeEffects()
    {
        ImmutableArray<GroupEffect> effects = [.. _effects];
        _effects.Clear();
        return effects;
    }
}
