using System.Collections.Immutable;
using ActorBroker.Coordinators;
using ActorBroker.Core.Retention;
using ActorBroker.Core.Shares;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Akka.Actor;
using Akka.Persistence;
using static ActorBroker.Retention.ConsumedMessages;
using static ActorBroker.Shares.ShareMessages;

namespace ActorBroker.Shares;

/// <summary>Stores the deliveries of the share groups of one partition of <c>__share_group_state</c> while this broker leads it. The
/// leaders of the topics' partitions read and write them.</summary>
internal sealed class ShareCoordinator(Leadership leadership, SharesEnvironment environment) : PersistentCoordinator(
    new(leadership, environment.Appender, environment.WriteTimeout, environment.Log, new(Decode, environment.LoadBufferBytes)))
{
    /// <summary>The batch must not exceed the topic's <c>max.message.bytes</c>.</summary>
    private const int TombstonesInBatch = 1000;

    private readonly Dictionary<ShareKey, StoredShare> _states = [];

    /// <summary>The changes that wait for the log, oldest first. The next change must be checked against them.</summary>
    private readonly Dictionary<ShareKey, List<StateStored>> _unstored = [];

    /// <summary>The requests that wait for the log.</summary>
    private readonly Dictionary<long, (IForGroup Request, IActorRef Asker)> _askers = [];
    private long _lastBatch;

    private long NowMs => environment.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The parent reports that these topics were deleted.</summary>
    public sealed record TopicsDeleted(ImmutableArray<TopicId> Topics);

    /// <summary>The event of a record. A tombstone has no state.</summary>
    private sealed record StateStored(ShareKey Key, StoredShare? State);

    public static Props Props(Leadership leadership, SharesEnvironment environment) =>
        Dispatched(Akka.Actor.Props.Create(() => new ShareCoordinator(leadership, environment)));

    protected override void PostStop()
    {
        foreach (var (request, asker) in _askers.Values) request.Refuse(ErrorCode.NotCoordinator, asker);
    }

    protected override void Recover(object message)
    {
        if (message is StateStored stored) Apply(stored);
        // The previous coordinator knew no newer topics than this broker, which became the leader after it.
        else if (message is RecoveryCompleted) DeleteWhere(key => environment.Metadata.Current.Topic(key.Topic) is null);
    }

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case ReadState read: Read(read); break;
            case WriteState write: Write(write); break;
            case ListStates list:
                Sender.Tell(new StatesListed(ErrorCode.None,
                [
                    .. _states.Where(each => each.Key.Group == list.Group).Select(each =>
                        new ListedState(each.Key.Topic, each.Key.Partition, each.Value.State.Start, each.Value.LeaderEpoch)),
                ]));
                break;
            case ReplaceStates { Starts.IsEmpty: true }: Sender.Tell(new StateWritten(ErrorCode.None)); break;
            case ReplaceStates replace:
                Store([.. replace.Starts.Select(start => Replaced(replace.Group, start))], replace, new StateWritten(ErrorCode.None));
                break;
            case TopicsDeleted(var topics): DeleteWhere(key => topics.Contains(key.Topic)); break;
            case FindConsumed find: Sender.Tell(new ConsumedFound(find.Check, ConsumedIn(find.Topics))); break;
        }
    }

    private static StateStored? Decode(in RecordView record, in RecordBatchHeader batch, bool isCommitted) =>
        ShareStateCodec.ReadKey(record.Key) is { } key
            ? new(key, record.HasValue ? ShareStateCodec.ReadValue(record.Value) with { StoredMs = record.TimestampMs } : null)
            : null;

    private void Apply(StateStored stored)
    {
        if (stored.State is null) _states.Remove(stored.Key);
        else _states[stored.Key] = stored.State;
    }

    private StoredShare? Newest(ShareKey key) =>
        _unstored.TryGetValue(key, out var changes) ? changes[^1].State : _states.GetValueOrDefault(key);

    private ImmutableArray<ConsumedTopic> ConsumedIn(ImmutableArray<TopicId> topics)
    {
        var consumed = new ConsumedOffsets();
        foreach (var topic in topics)
        {
            var partitions = environment.Metadata.Current.Topic(topic)?.Partitions.Length ?? 0;
            foreach (var group in _states.Where(each => each.Key.Topic == topic).GroupBy(each => each.Key.Group))
                consumed.Add(topic, partitions, group.Select(each => (each.Key.Partition, each.Value.State.Start)));
        }
        return consumed.All;
    }

    /// <summary>The leader's epoch is stored before the answer, so that the next coordinator refuses earlier leaders too.</summary>
    private void Read(ReadState read)
    {
        var stored = Newest(read.Key);
        if (stored is null) Sender.Tell(new StateRead(ErrorCode.None, null));
        else if (stored.LeaderEpoch > read.LeaderEpoch) Sender.Tell(new StateRead(ErrorCode.FencedLeaderEpoch, null));
        else
        {
            stored = stored.At(NowMs);
            Store([new(read.Key, stored with { LeaderEpoch = read.LeaderEpoch })], read, new StateRead(ErrorCode.None, stored));
        }
    }

    private void Write(WriteState write)
    {
        var (stored, next) = (Newest(write.Key), write.State);
        var error = stored is null
            ? write.IsNew ? ErrorCode.None : ErrorCode.FencedStateEpoch
            : next.LeaderEpoch < stored.LeaderEpoch ? ErrorCode.FencedLeaderEpoch
            // Another leader was new at the same time, and has written first.
            : next.Epoch != stored.Epoch || (write.IsNew && next.LeaderEpoch != stored.LeaderEpoch) ? ErrorCode.FencedStateEpoch
            : ErrorCode.None;
        if (error is ErrorCode.None) Store([new(write.Key, next)], write, new StateWritten(ErrorCode.None, write.Id));
        else Sender.Tell(new StateWritten(error, write.Id));
    }

    private StateStored Replaced(string group, NewStart start)
    {
        var key = new ShareKey(group, start.Topic, start.Partition);
        var stored = Newest(key);
        return new(key, start.Start.IsNone
            ? null
            : new((stored?.Epoch ?? 0) + 1, stored?.LeaderEpoch ?? Epoch.None, new ShareState(start.Start, [])));
    }

    private void DeleteWhere(Predicate<ShareKey> isDeleted)
    {
        foreach (var keys in _states.Keys.Union(_unstored.Keys).Where(key => isDeleted(key)).ToList().Chunk(TombstonesInBatch))
            Store([.. keys.Select(key => new StateStored(key, null))]);
    }

    /// <param name="answer">The sender of the request gets this answer when the log has the changes.</param>
    private void Store(StateStored[] changes, IForGroup? request = null, object? answer = null)
    {
        using var builder = new RecordBatchBuilder();
        var (nowMs, batch) = (NowMs, ++_lastBatch);
        foreach (ref var change in changes.AsSpan())
        {
            var (key, state) = change;
            if (state is not null) change = new(key, state with { StoredMs = nowMs });
            if (!_unstored.TryAdd(key, [change])) _unstored[key].Add(change);
            builder.Append(nowMs, ShareStateCodec.WriteKey(key), state is null ? OptionalBytes.Null : ShareStateCodec.WriteValue(state));
        }
        if (request is not null) _askers.Add(batch, (request, Sender));
        Persist(builder, error =>
        {
            foreach (var change in changes)
            {
                if (_unstored[change.Key].Count == 1) _unstored.Remove(change.Key);
                else _unstored[change.Key].RemoveAll(each => ReferenceEquals(each, change));
                if (error is ErrorCode.None) Apply(change);
            }
            if (!_askers.Remove(batch, out var waiting)) return;
            if (error is ErrorCode.None) waiting.Asker.Tell(answer);
            else waiting.Request.Refuse(ErrorCode.CoordinatorNotAvailable, waiting.Asker);
        });
    }
}
