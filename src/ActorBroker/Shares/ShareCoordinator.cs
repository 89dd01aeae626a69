using System.Collections.Immutable;
using ActorBroker.Coordinators;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Shares;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Akka.Actor;
using static ActorBroker.Retention.ConsumedMessages;
using static ActorBroker.Shares.ShareMessages;

namespace ActorBroker.Shares;

/// <summary>Stores the deliveries of the share groups of one partition of <c>__share_group_state</c> while this broker leads it. The leaders of
/// the topics' partitions read and write them.</summary>
internal sealed class ShareCoordinator(int partition, SharesEnvironment environment)
    : PartitionCoordinator(partition, environment.LoadBufferBytes, environment.Log)
{
    /// <summary>The batch must not exceed the topic's <c>max.message.bytes</c>.</summary>
    private const int TombstonesInBatch = 1000;

    private Dictionary<ShareKey, StoredShare> _states = [];

    private long NowMs => environment.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>From the parent.</summary>
    public sealed record TopicsDeleted(ImmutableArray<TopicId> Topics);

    /// <summary>From itself: the log has refused what an administrator has changed.</summary>
    private sealed record NotReplaced
    {
        public static readonly NotReplaced Instance = new();
    }

    public static Props Props(int partition, SharesEnvironment environment) =>
        Akka.Actor.Props.Create(() => new ShareCoordinator(partition, environment));

    /// <summary>The answer to a request that the coordinator can't serve.</summary>
    public static object Refusal(IForGroup request, ErrorCode error) => request switch
    {
        ReadState => new StateRead(error, null),
        ListStates => new StatesListed(error, []),
        WriteState write => new StateWritten(error, write.Id),
        _ => new StateWritten(error),
    };

    protected override ILoadedState NewState() => new LoadedShares();

    protected override void Loaded(ILoadedState state, long records)
    {
        _states = ((LoadedShares)state).States;
        if (records > 0) Log.Loaded(environment.Log, _states.Count, records, Partition);
        // The last coordinator knew no newer topics than this broker, which became the leader after it.
        DeleteWhere(key => environment.Metadata.Current.Topic(key.Topic) is null);
    }

    protected override void Clear() => _states = [];

    protected override void Refuse(ErrorCode why) => Receive<IForGroup>(request => Sender.Tell(Refusal(request, why)));

    protected override void Serve()
    {
        Receive<ReadState>(Read);
        Receive<WriteState>(Write);
        Receive<ListStates>(list => Sender.Tell(new StatesListed(ErrorCode.None,
        [
            .. _states.Where(each => each.Key.Group == list.Group)
                .Select(each => new ListedState(each.Key.Topic, each.Key.Partition, each.Value.State.Start, each.Value.LeaderEpoch)),
        ])));
        Receive<ReplaceStates>(replace =>
        {
            var self = Self;
            if (replace.Starts.IsEmpty) Sender.Tell(new StateWritten(ErrorCode.None));
            else Append([.. replace.Starts.Select(start => Replaced(replace.Group, start))], Sender, error =>
            {
                if (error is not ErrorCode.None) self.Tell(NotReplaced.Instance, ActorRefs.NoSender);
                return new StateWritten(error);
            });
        });
        Receive<NotReplaced>(_ => LoadAgain()); // Then the administrator's next attempt finds the states that the log still has.
        Receive<TopicsDeleted>(deleted => DeleteWhere(key => deleted.Topics.Contains(key.Topic)));
        Receive<FindConsumed>(find => Sender.Tell(new ConsumedFound(find.Check, ConsumedIn(find.Topics))));
    }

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
        var stored = _states.GetValueOrDefault(read.Key);
        if (stored is null) Sender.Tell(new StateRead(ErrorCode.None, null));
        else if (stored.LeaderEpoch > read.LeaderEpoch) Sender.Tell(new StateRead(ErrorCode.FencedLeaderEpoch, null));
        else
        {
            stored = stored.At(NowMs);
            Append([(read.Key, stored with { LeaderEpoch = read.LeaderEpoch })], Sender,
                error => new StateRead(error, error is ErrorCode.None ? stored : null));
        }
    }

    private void Write(WriteState write)
    {
        var (stored, next) = (_states.GetValueOrDefault(write.Key), write.State);
        var error = stored is null
            ? write.IsNew ? ErrorCode.None : ErrorCode.FencedStateEpoch
            : next.LeaderEpoch < stored.LeaderEpoch ? ErrorCode.FencedLeaderEpoch
            // Another leader was new at the same time, and has written first.
            : next.Epoch != stored.Epoch || (write.IsNew && next.LeaderEpoch != stored.LeaderEpoch) ? ErrorCode.FencedStateEpoch
            : ErrorCode.None;
        if (error is ErrorCode.None) Append([(write.Key, next)], Sender, written => new StateWritten(written, write.Id));
        else Sender.Tell(new StateWritten(error, write.Id));
    }

    private (ShareKey, StoredShare?) Replaced(string group, NewStart start)
    {
        var key = new ShareKey(group, start.Topic, start.Partition);
        var stored = _states.GetValueOrDefault(key);
        return (key, start.Start.IsNone
            ? null
            : new((stored?.Epoch ?? 0) + 1, stored?.LeaderEpoch ?? Epoch.None, new ShareState(start.Start, [])));
    }

    private void DeleteWhere(Predicate<ShareKey> isDeleted)
    {
        foreach (var keys in _states.Keys.Where(key => isDeleted(key)).ToList().Chunk(TombstonesInBatch))
            Append([.. keys.Select(key => (key, (StoredShare?)null))], ActorRefs.Nobody, static error => new StateWritten(error));
    }

    /// <summary>Changes the states at once, so that they have the same order as the log. If the log refuses the change, the next one of this
    /// state includes it.</summary>
    /// <param name="answer">The answer to the asker when the log has the change, or has refused it.</param>
    private void Append(ImmutableArray<(ShareKey Key, StoredShare? State)> states, IActorRef asker, Func<ErrorCode, object> answer)
    {
        using var builder = new RecordBatchBuilder();
        var nowMs = NowMs;
        foreach (var (key, state) in states)
        {
            if (state is null) _states.Remove(key);
            else _states[key] = state with { StoredMs = nowMs };
            builder.Append(nowMs, ShareStateCodec.WriteKey(key), state is null ? OptionalBytes.Null : ShareStateCodec.WriteValue(state));
        }
        environment.Appender.Append(
            new CoordinatorAppend(Leadership!, builder.Build(), environment.WriteTimeout, error =>
                asker.Tell(answer(error is ErrorCode.None ? ErrorCode.None : ErrorCode.CoordinatorNotAvailable), ActorRefs.NoSender)),
            Leadership!.Log);
    }
}
