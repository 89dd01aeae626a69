using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Coordinators;
using ActorBroker.Core.Groups;
using ActorBroker.Protocol;
using ActorBroker.Retention;
using Akka.Actor;
using static ActorBroker.Retention.ConsumedMessages;

namespace ActorBroker.Groups;

/// <summary>
/// Coordinates the groups of one partition of <c>__consumer_offsets</c> while this broker leads it: loads the groups from the log, and starts
/// a <see cref="GroupActor"/> for each. Requests wait for a short load; otherwise they are refused until the groups are loaded.
/// </summary>
internal sealed class OffsetsCoordinator(int partition, GroupsEnvironment environment)
    : PartitionCoordinator(partition, environment.LoadBufferBytes, environment.Log)
{
    /// <summary>Most loads take milliseconds, while librdkafka waits for up to three seconds before it repeats a refused
    /// JoinGroup.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, IActorRef> _groups = [];
    private readonly Dictionary<string, GroupListing> _listings = [];

    /// <summary>Groups whose members are stored above the high watermark, so that another leader may know other members.</summary>
    private readonly Dictionary<string, StoredGroup> _unstable = [];

    /// <summary>Groups that are stopping, and may still append records.</summary>
    private readonly HashSet<IActorRef> _stopping = [];
    private readonly List<GroupRequest> _waiting = [];

    /// <summary>The groups with offsets in the open transaction of each producer.</summary>
    private readonly Dictionary<long, HashSet<string>> _transactions = [];

    /// <summary>Ends of transactions during the load. The loader may have read the log before their markers.</summary>
    private readonly List<GroupInput.TransactionEnded> _ended = [];
    private long _lastGroup;

    private sealed record LoadIsLong
    {
        public static readonly LoadIsLong Instance = new();
    }

    public static Props Props(int partition, GroupsEnvironment environment) =>
        Akka.Actor.Props.Create(() => new OffsetsCoordinator(partition, environment));

    protected override void PostStop() => RefuseWaiting(ErrorCode.NotCoordinator);

    /// <summary>A group fails when it breaks an invariant. Then the coordinator restarts and loads all groups again, because only the
    /// log has their true state.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate);

    /// <summary>The loader must read all records that groups append while they stop.</summary>
    protected override bool CanLoad => _stopping.Count == 0;

    protected override ILoadedState NewState() => new LoadedOffsets();

    protected override void Stopped(IActorRef actor)
    {
        _stopping.Remove(actor);
        Load();
    }

    protected override void Refuse(ErrorCode why)
    {
        var isLoading = Leadership is not null;
        Receive<GroupRequest>(Wait, _ => isLoading);
        Receive<GroupRequest>(request => request.Refuse(why));
        Receive<LoadIsLong>(_ => RefuseWaiting(why));
        Receive<GroupInput.TransactionEnded>(_ended.Add, _ => isLoading);
        Receive<ListGroupsQuery>(query => query.Complete([]), _ => why is ErrorCode.NotCoordinator);
        Receive<ListGroupsQuery>(query => query.Refuse(why));
    }

    protected override void Serve()
    {
        Receive<GroupRequest>(Route);
        Receive<LogLoader.Committed>(
            _ =>
            {
                foreach (var stored in _unstable.Values) RestoreGroup(stored);
                _unstable.Clear();
                TellAll(new GroupInput.LogCommitted());
            },
            _ => Sender.Equals(Loader));
        Receive<GroupInput.TransactionEnded>(EndTransaction);
        Receive<GroupInput>(TellAll);
        Receive<GroupActor.JoinedTransaction>(joined =>
        {
            if (!_transactions.TryGetValue(joined.ProducerId, out var groups)) _transactions.Add(joined.ProducerId, groups = []);
            groups.Add(joined.Group);
        });
        Receive<ListGroupsQuery>(query => query.Complete(_listings.Values));
        Receive<FindConsumed>(find => ConsumedQuery.Send(find, Sender, environment.Metadata.Current, _groups), _ => _unstable.Count == 0);
        Receive<GroupActor.Changed>(
            changed => _listings[changed.Listing.Group] = changed.Listing,
            changed => IsCurrent(changed.Listing.Group));
        Receive<GroupActor.Removed>(
            removed =>
            {
                _groups.Remove(removed.Group);
                _listings.Remove(removed.Group);
                Sender.Tell(PoisonPill.Instance);
            },
            removed => IsCurrent(removed.Group));
    }

    protected override void Loaded(ILoadedState state, long records)
    {
        var loaded = (LoadedOffsets)state;
        foreach (var (producer, groups) in loaded.Groups.Transactions) _transactions.Add(producer, groups);
        foreach (var stored in loaded.Groups.Groups)
        {
            if (stored.IsMetadataUnstable) _unstable.Add(stored.Group, stored);
            else RestoreGroup(stored);
        }
        if (records > 0) Log.Loaded(environment.Log, _groups.Count, records, Partition);
        Timers.Cancel(LoadIsLong.Instance);
        foreach (var ended in _ended) EndTransaction(ended);
        _ended.Clear();
        foreach (var request in _waiting) Route(request); // Later requests may be in the mailbox already, so these must not go there.
        _waiting.Clear();
    }

    protected override void Clear()
    {
        foreach (var group in _groups.Values)
        {
            _stopping.Add(Context.Watch(group));
            group.Tell(new GroupInput.Resign());
            group.Tell(PoisonPill.Instance);
        }
        _groups.Clear();
        _listings.Clear();
        _unstable.Clear();
        _transactions.Clear();
        _ended.Clear();
        RefuseWaiting(ErrorCode.NotCoordinator);
    }

    /// <summary>The marker is in the log, and the groups have received the answers to all appends before it.</summary>
    private void EndTransaction(GroupInput.TransactionEnded ended)
    {
        foreach (var stored in _unstable.Values) stored.EndTransaction(ended.ProducerId, ended.Commits, isCommitted: true);
        // The coordinator may abort a transaction while a group appends offsets, before it is known here.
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

    private void Wait(GroupRequest request)
    {
        if (_waiting.Count == 0) Timers.StartSingleTimer(LoadIsLong.Instance, LoadIsLong.Instance, LongestWait);
        _waiting.Add(request);
    }

    private void RefuseWaiting(ErrorCode error)
    {
        foreach (var request in _waiting) request.Refuse(error);
        _waiting.Clear();
    }

    private IActorRef GroupOf(string id) =>
        _groups.TryGetValue(id, out var group) ? group : StartGroup(new Group(id, environment.Settings), []);

    private void RestoreGroup(StoredGroup stored)
    {
        var (group, start) = Group.Restore(
            stored, environment.Settings, environment.Time.GetUtcNow(), environment.Metadata.Current);
        StartGroup(group, start);
    }

    private IActorRef StartGroup(Group group, ImmutableArray<GroupEffect> start)
    {
        // Numbered, because the last actor of this group may still be stopping.
        var name = string.Create(CultureInfo.InvariantCulture, $"{Uri.EscapeDataString(group.Id)}-{++_lastGroup}");
        var actor = Context.ActorOf(GroupActor.Props(group, start, Leadership!, environment), name);
        _groups.Add(group.Id, actor);
        return actor;
    }

    private bool IsCurrent(string group) => _groups.TryGetValue(group, out var actor) && actor.Equals(Sender);
}
