using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Coordinators;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Akka.Actor;
using Akka.Persistence;
using static ActorBroker.Coordinators.ConsumedMessages;

namespace ActorBroker.Groups;

/// <summary>
/// Coordinates the groups of one partition of <c>__consumer_offsets</c> while this broker leads it: recovers the groups from the log, and
/// starts a <see cref="GroupActor"/> for each.
/// </summary>
internal sealed class OffsetsCoordinator(Leadership leadership, GroupsEnvironment environment) : PersistentCoordinator(new(
    leadership, environment.Appender, environment.CommitTimeout, environment.Log,
    new(Decode, environment.LoadBufferBytes, ServesUncommitted: true)))
{
    private readonly Dictionary<string, IActorRef> _groups = [];
    private readonly Dictionary<string, GroupListing> _listings = [];

    /// <summary>Groups whose members are stored above the high watermark, so that another leader may know other members.</summary>
    private readonly Dictionary<string, StoredGroup> _unstable = [];

    /// <summary>The groups with offsets in the open transaction of each producer.</summary>
    private readonly Dictionary<long, HashSet<string>> _transactions = [];
    private StoredGroups _recovered = new();
    private long _lastGroup;

    /// <summary>False while the recovered state has records above the high watermark, which may even have deleted a group.</summary>
    private bool _isCommitted;

    /// <summary>The event of a record.</summary>
    /// <param name="ProducerId">The producer whose transaction contains the record, or null outside of a transaction.</param>
    private sealed record RecordStored(OffsetsRecord Record, long? ProducerId, bool IsCommitted);

    public static Props Props(Leadership leadership, GroupsEnvironment environment) =>
        Dispatched(Akka.Actor.Props.Create(() => new OffsetsCoordinator(leadership, environment)));

    /// <summary>A group fails when it breaks an invariant. Then only the log has its true state.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate);

    protected override void Recover(object message)
    {
        switch (message)
        {
            case RecordStored(OffsetsRecord.OffsetCommitted offset, { } producer, _): _recovered.ApplyPending(offset, producer); break;
            case RecordStored(var record, _, var isCommitted): _recovered.Apply(record, isCommitted); break;
            case JournalReplay.TransactionEnded ended: _recovered.EndTransaction(ended.ProducerId, ended.Commits, ended.IsCommitted); break;
            case GroupInput.LogCommitted:
                _isCommitted = true;
                _recovered.MarkCommitted();
                break;
            case RecoveryCompleted:
                foreach (var (producer, groups) in _recovered.Transactions) _transactions.Add(producer, groups);
                foreach (var stored in _recovered.Groups)
                {
                    if (stored.IsMetadataUnstable) _unstable.Add(stored.Group, stored);
                    else RestoreGroup(stored);
                }
                _recovered = new();
                break;
        }
    }

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case GroupRequest request: Route(request); break;
            case GroupInput.TransactionEnded ended: EndTransaction(ended); break;
            case GroupInput.LogCommitted committed:
                _isCommitted = true;
                foreach (var stored in _unstable.Values) RestoreGroup(stored);
                _unstable.Clear();
                TellAll(committed);
                break;
            case GroupInput input: TellAll(input); break;
            case GroupActor.JoinedTransaction(var producer, var group):
                if (!_transactions.TryAdd(producer, [group])) _transactions[producer].Add(group);
                break;
            case ListGroupsQuery query: query.Complete(_listings.Values); break;
            case FindConsumed find when _isCommitted:
                ConsumedQuery.Send(find, Sender, environment.Metadata.Current, _groups);
                break;
            case FindNeeded find: Route(new RedriveQuery(find, Sender, environment.Metadata.Current)); break;
            case GroupActor.Changed(var listing) when IsCurrent(listing.Group): _listings[listing.Group] = listing; break;
            case GroupActor.Removed(var group) when IsCurrent(group):
                _groups.Remove(group);
                _listings.Remove(group);
                Context.Unwatch(Sender).Tell(PoisonPill.Instance);
                break;
            case Terminated: Context.Stop(Self); break; // A group has stopped, because it is unknown whether the log has its last write.
        }
    }

    private static RecordStored? Decode(in RecordView record, in RecordBatchHeader batch, bool isCommitted) =>
        OffsetsRecordCodec.Read(record.Key, record.Value, record.HasValue) is { } known
            ? new(known, batch.Attributes.IsTransactional ? batch.ProducerId : null, isCommitted)
            : null;

    /// <summary>Ends a transaction in the groups. Its marker is in the log, and the groups have received the answers to all appends before
    /// it.</summary>
    private void EndTransaction(GroupInput.TransactionEnded ended)
    {
        foreach (var stored in _unstable.Values) stored.EndTransaction(ended.ProducerId, ended.Commits, isCommitted: true);
        // All groups get an abort, because a group may be appending offsets of the transaction before this actor knows of them.
        if (!ended.Commits) TellAll(ended);
        if (!_transactions.Remove(ended.ProducerId, out var groups) || !ended.Commits) return;
        foreach (var name in groups)
            if (_groups.TryGetValue(name, out var group)) group.Tell(ended);
    }

    private void Route(GroupRequest request)
    {
        if (_unstable.ContainsKey(request.Group)) request.Refuse(ErrorCode.CoordinatorLoadInProgress);
        else if (request is GroupQuery query && !_groups.ContainsKey(query.Group)) query.Read(null);
        else GroupOf(request.Group).Tell(request);
    }

    private void TellAll(GroupInput input)
    {
        foreach (var group in _groups.Values) group.Tell(input);
    }

    private IActorRef GroupOf(string id) =>
        _groups.TryGetValue(id, out var group) ? group : StartGroup(new Group(id, environment.Settings, environment.Memory), []);

    private void RestoreGroup(StoredGroup stored)
    {
        var (group, start) = Group.Restore(
            stored, environment.Settings, environment.Metadata.Clock.Timestamp(environment.Time.GetUtcNow()), environment.Metadata.Current,
            environment.Memory);
        if (!group.IsUnknown) _listings[group.Id] = group.List(); // The group's actor reports its listing only later.
        StartGroup(group, start);
    }

    private IActorRef StartGroup(Group group, ImmutableArray<GroupEffect> start)
    {
        // The name has a number, because the previous actor of this group may still be stopping.
        var name = string.Create(CultureInfo.InvariantCulture, $"{Uri.EscapeDataString(group.Id)}-{++_lastGroup}");
        var actor = Context.Watch(Context.ActorOf(GroupActor.Props(group, start, Leadership, environment), name));
        _groups.Add(group.Id, actor);
        return actor;
    }

    private bool IsCurrent(string group) => _groups.TryGetValue(group, out var actor) && actor.Equals(Sender);
}
