using System.Collections.Immutable;
using ActorBroker.Coordinators;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Core.Quotas;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Partitioning;
using ActorBroker.Protocol.Records;
using Akka.Actor;
using Akka.Persistence;
using static ActorBroker.Coordinators.ConsumedMessages;
using static ActorBroker.Positions.PositionMessages;

namespace ActorBroker.Positions;

/// <summary>Runs the <see cref="PositionTable"/> of one partition of <c>__share_group_state</c> while this broker leads it.</summary>
internal sealed class PositionCoordinator(Leadership leadership, PositionsEnvironment environment) : PersistentCoordinator(
    new(leadership, environment.Appender, environment.WriteTimeout, environment.Log, new(Decode, environment.LoadBufferBytes)))
{
    private static readonly TimeSpan OrphanRetryDelay = TimeSpan.FromSeconds(1);

    private readonly PositionTable _table = new();
    private readonly StateAccount _memory = environment.Memory.Open();

    /// <summary>The memory of the new positions whose batches are in flight.</summary>
    private long _admittedBytes;

    /// <summary>The keys that have a batch in flight.</summary>
    private readonly HashSet<PositionKey> _busy = [];

    /// <summary>The requests whose batches are in flight, with their senders.</summary>
    private readonly Dictionary<long, (object Request, IActorRef Sender)> _persisting = [];

    /// <summary>The requests that wait for a busy key, oldest first. No batch is in flight for longer than the write timeout.</summary>
    private List<(object Request, IActorRef Sender)> _waiting = [];

    private long _lastBatch;

    /// <summary>The parent reports that these topics were deleted, or have lost an owner of positions.</summary>
    public sealed record OwnersRemoved(ImmutableHashSet<TopicId> Topics);

    private sealed record DeleteOrphan(PositionKey Key);

    /// <param name="ProducerId">The producer whose transaction contains the record, or null outside of a transaction.</param>
    private sealed record RecordStored(PositionRecord Record, long StoredMs, long? ProducerId);

    private long NowMs => environment.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private MetadataImage Image => environment.Metadata.Current;

    public static Props Props(Leadership leadership, PositionsEnvironment environment) =>
        Dispatched(Akka.Actor.Props.Create(() => new PositionCoordinator(leadership, environment)));

    protected override void PostStop()
    {
        foreach (var (request, sender) in _persisting.Values.Concat(_waiting))
            (request as IRequest)?.Refuse(ErrorCode.NotCoordinator, sender);
        _memory.Dispose();
    }

    protected override void Recover(object message)
    {
        switch (message)
        {
            case RecordStored stored: _table.Apply(stored.Record, stored.StoredMs, stored.ProducerId); break;
            case JournalReplay.TransactionEnded ended: _table.EndTransaction(ended.ProducerId, ended.Commits); break;
            // The previous coordinator knew no newer owners than this broker, which became the leader after it.
            case RecoveryCompleted: DeleteOrphans(_table.Keys); break;
        }
        CountMemory();
    }

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case ListGroupPositions list: Sender.Tell(PositionsOf(list.Group)); break;
            case ExportPositions export: Sender.Tell(Export(export)); break;
            case IRequest or DeleteOrphan: Handle(message, Sender); break;
            case PositionsQuery query: query.Complete(_table.Positions); break;
            case GroupInput.TransactionEnded ended: _table.EndTransaction(ended.ProducerId, ended.Commits); break;
            case OwnersRemoved(var topics): DeleteOrphans(_table.Keys.Union(_busy).Where(key => topics.Contains(key.Topic))); break;
            case FindConsumed find: Sender.Tell(Find(find)); break;
            case GroupInput.RecordsLost lost: Rewind(lost); break;
            case FindNeeded find: Sender.Tell(PositionNeeds.Find(find, _table, Image, Leadership.Log.Partition.Partition)); break;
        }
    }

    private static RecordStored? Decode(in RecordView record, in RecordBatchHeader batch, bool isCommitted) =>
        PositionRecordCodec.Read(record.Key, record.Value, record.HasValue) is { } known
            ? new(known, record.TimestampMs, batch.Attributes.IsTransactional ? batch.ProducerId : null)
            : null;

    private static PositionKey KeyOf(string group, NewStart start) => new(OwnerKind.ShareGroup, group, start.Topic, start.Partition);

    /// <summary>The owner retries after all errors except those that say that its transaction has ended. A size limit keeps its own
    /// error, because the owner's warning must name a cause that only an operator can remove.</summary>
    private static ErrorCode ErrorOf(ErrorCode logError) => logError switch
    {
        ErrorCode.InvalidProducerEpoch or ErrorCode.InvalidTxnState or ErrorCode.InvalidProducerIdMapping
            or ErrorCode.TransactionAbortable => ErrorCode.ProducerFenced,
        ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge => logError,
        _ => ErrorCode.CoordinatorNotAvailable,
    };

    private GroupPositionsListed PositionsOf(string groupId)
    {
        var own = _table.Positions.Where(each => each.Key.Kind is OwnerKind.ShareGroup && each.Key.Owner == groupId).ToList();
        var positions = own.Select(each => new GroupPosition(each.Key.Topic, each.Key.Partition, each.Value.Start, each.Value.LeaderEpoch));
        return new(ErrorCode.None, [.. positions]) { Finished = [.. own.Select(each => each.Value.CountFinished())] };
    }

    private PositionsExported Export(ExportPositions export)
    {
        var pages = PositionExport.Read(_table, export.Group, new(export.Topic, export.Partition), export.From, NowMs, out var hasMore);
        var records = pages.Select(PositionRecordCodec.Write).Select(record => new ExportedPage(record.Key, record.Value));
        return new(ErrorCode.None, [.. records], hasMore);
    }

    private ConsumedFound Find(FindConsumed find)
    {
        var found = new ConsumedFound(find.Check, ConsumedIn(find.Topics, withQueues: true)) { Epochs = EpochsIn([.. find.Topics]) };
        return found with { Queues = ProgressOfQueues(find.Topics) };
    }

    /// <summary>A share group is left out, because its administrator may set a start beyond the epoch of its last leader.</summary>
    private ImmutableArray<PositionEpoch> EpochsIn(HashSet<TopicId> topics) =>
    [
        .. from each in _table.Positions
           let epoch = each.Value.Last.LeaderEpoch
           where topics.Contains(each.Key.Topic) && each.Key.Kind is not OwnerKind.ShareGroup && !epoch.IsNone
               && PositionOwners.Exists(Image, each.Key)
           select new PositionEpoch(each.Key.Topic, each.Key.Partition, epoch),
    ];

    /// <summary>The queues share the ranges that fit into one message between brokers.</summary>
    private ImmutableArray<QueueProgress> ProgressOfQueues(ImmutableArray<TopicId> topics)
    {
        ImmutableArray<TopicId> pinned = [.. topics.Where(topic => PositionOfQueue(topic) is { HasRanges: true })];
        if (pinned.IsEmpty) return [];
        var readers = ConsumedIn(pinned, withQueues: false).ToDictionary(static each => each.Topic, static each => each.Partitions);
        return
        [
            .. from topic in pinned
               let position = PositionOfQueue(topic)!
               let ranges = position.LongestFinished(Math.Max(PositionTable.PageRanges / pinned.Length, 1))
               where !ranges.IsEmpty
               select new QueueProgress(topic, position.Last.LeaderEpoch, position.Start, ranges, readers.GetValueOrDefault(topic, [])),
        ];
    }

    private Position? PositionOfQueue(TopicId topic) => _table.Positions.GetValueOrDefault(new(OwnerKind.Queue, "", topic, 0));

    /// <summary>An owner that has not stored a position yet still needs all records.</summary>
    private ImmutableArray<ConsumedTopic> ConsumedIn(ImmutableArray<TopicId> topics, bool withQueues)
    {
        var consumed = new ConsumedOffsets();
        var byTopic = _table.Positions.Where(each => PositionOwners.Exists(Image, each.Key)).ToLookup(each => each.Key.Topic);
        var coordinators = Image.Topic(TopicImage.ShareGroupState)?.Partitions.Length ?? 1;
        foreach (var topic in topics.Select(Image.Topic).OfType<TopicImage>())
        {
            var byOwner = byTopic[topic.Id]
                .ToLookup(each => each.Key with { Partition = 0 }, each => (each.Key.Partition, each.Value.Start));
            foreach (var owner in byOwner)
                if (withQueues || owner.Key.Kind is not OwnerKind.Queue) consumed.Add(topic.Id, topic.Partitions.Length, owner);
            foreach (var owner in PositionOwners.Of(Image, topic))
            {
                var isOwn = JavaStringHash.PartitionOf(owner.Key.CoordinatorKey(), coordinators) == Leadership.Log.Partition.Partition;
                if (isOwn && !byOwner.Contains(owner.Key)) consumed.Add(topic.Id, topic.Partitions.Length, [(0, Offset.Zero)]);
            }
        }
        return consumed.All;
    }

    /// <summary>Other owners rewind themselves, but a share group's leader loads its position only for a member. The report is repeated,
    /// so a busy key needs no retry here.</summary>
    private void Rewind(GroupInput.RecordsLost lost)
    {
        var rewinds =
            from each in _table.Positions
            where each.Key.Kind is OwnerKind.ShareGroup && !_busy.Contains(each.Key)
            from end in lost.Ends[new(each.Key.Topic, each.Key.Partition)].Where(end => each.Value.IsLost(end, NowMs)).Take(1)
            select new ReplaceGroupPositions(each.Key.Owner, [new(each.Key.Topic, each.Key.Partition, end.ResumeAt)]);
        foreach (var rewind in rewinds.ToList()) Handle(rewind, ActorRefs.Nobody);
    }

    private void DeleteOrphans(IEnumerable<PositionKey> candidates)
    {
        foreach (var key in candidates.ToList()) Handle(new DeleteOrphan(key), ActorRefs.Nobody);
    }

    private void Handle(object request, IActorRef sender)
    {
        switch (request)
        {
            case IKeyedRequest keyed when !_busy.Contains(keyed.KeyOf()): Decide(keyed, sender); break;
            case ReplaceGroupPositions replace when !replace.Starts.Any(start => _busy.Contains(KeyOf(replace.Group, start))):
                var records = replace.Starts.SelectMany(start => Replace(replace.Group, start));
                Store([.. records], request, sender, new PositionWritten(ErrorCode.None));
                break;
            case DeleteOrphan(var key) when !_busy.Contains(key):
                if (!PositionOwners.Exists(Image, key)) Store([.. _table.Delete(key)], request, sender, response: null);
                break;
            default: _waiting.Add((request, sender)); break;
        }
    }

    private IEnumerable<PositionRecord> Replace(string group, NewStart start) => start.Start.IsNone
        ? _table.Delete(KeyOf(group, start))
        : [WithKnownPartitions(_table.Reset(KeyOf(group, start), start.Start, Epoch.None)).Record!];

    /// <summary>Notes which partitions exist when a share group gets a position, so that those added later can be recognized.</summary>
    private PositionDecision WithKnownPartitions(PositionDecision decision)
    {
        if (decision.Record is not PositionRecord.Snapshot { Key.Kind: OwnerKind.ShareGroup } snapshot) return decision;
        var count = environment.Metadata.Newest.Topic(snapshot.Key.Topic)?.Partitions.Length ?? 0;
        return new(snapshot with { KnownPartitions = count });
    }

    private void Decide(IKeyedRequest request, IActorRef sender)
    {
        var key = request.KeyOf();
        // A position is created only for an owner that this broker knows. Otherwise it could be deleted as an orphan while it is in use.
        if (key.Kind is not OwnerKind.ShareGroup && !_table.Positions.ContainsKey(key) && !PositionOwners.Exists(Image, key))
        {
            request.Refuse(ErrorCode.UnknownTopicId, sender);
            return;
        }
        var (decision, response) = request switch
        {
            ReadPosition read => Read(read),
            SeedPosition seed => (_table.Seed(key, seed.State, seed.LeaderEpoch), new PositionWritten(default)),
            UpdatePosition update => (
                _table.Update(key, update.Update, update.Transaction is not null, NowMs),
                new PositionWritten(default, update.Update.Sequence)),
            CreateGroupPosition create => (WithKnownPartitions(_table.Create(key, create.Position)), new PositionWritten(default)),
            ResetPosition reset => (_table.Reset(key, reset.Start, reset.LeaderEpoch), new PositionWritten(default)),
            ImportPosition import => (WithKnownPartitions(Import(import)), new PositionWritten(default)),
            _ => throw new InvalidOperationException($"Unexpected request type {request.GetType().Name}."),
        };
        if (decision.Error is not ErrorCode.None) request.Refuse(decision.Error, sender);
        else Store(decision.Record is null ? [] : [decision.Record], request, sender, response);
    }

    private PositionDecision Import(ImportPosition import)
    {
        var image = environment.Metadata.Newest;
        var key = import.Key;
        return image.Mirrors.Topic(key.Topic) is { IsFollowing: true } topic && topic.Phase == import.Phase
            && image.Topic(key.Topic)!.Partitions.ElementAtOrDefault(key.Partition) is { } partition
            ? _table.Import(key, import.Page(), import.IsFirst, partition.LeaderEpoch, NowMs)
            : new(ErrorCode.InvalidUpdateVersion);
    }

    private (PositionDecision, IPositionMessage) Read(ReadPosition read)
    {
        if (!_table.Positions.ContainsKey(read.KeyOf()) && environment.AwaitsSeed(Image, read.KeyOf()))
            return (new(ErrorCode.CoordinatorLoadInProgress), new PositionRead(ErrorCode.CoordinatorLoadInProgress, null));
        var decision = read.Page.IsNone
            ? _table.Read(read.KeyOf(), read.LeaderEpoch, read.InitialStart, NowMs, out var found)
            : _table.ReadPage(read.KeyOf(), read.LeaderEpoch, read.Page, NowMs, out found);
        var hasMore = read.Kind is OwnerKind.Queue && found?.Stored.State.Ranges.Length >= PositionTable.PageRanges;
        var last = found?.Last == LastUpdate.None ? null : found?.Last;
        var response = new PositionRead(ErrorCode.None, found?.Stored) { Last = last, Page = read.Page, HasMore = hasMore };
        return (decision, response with { IsAddedPartition = found is null && _table.IsAddedPartition(read.KeyOf()) });
    }

    /// <param name="response">The sender gets this message when the log has committed the records.</param>
    private void Store(PositionRecord[] records, object request, IActorRef sender, IPositionMessage? response)
    {
        if (records.Length == 0)
        {
            sender.Tell(response);
            return;
        }
        var growth = _table.GrowthOf(records);
        if (!_memory.Admits(growth))
        {
            ((IRequest)request).Refuse(ErrorCode.PolicyViolation, sender); // The deletion of an orphan adds nothing.
            return;
        }
        _admittedBytes += growth;
        CountMemory();
        var transaction = (request as UpdatePosition)?.Transaction;
        var nowMs = NowMs;
        var number = ++_lastBatch;
        using var batch = BatchOf(records, nowMs, transaction);
        foreach (var record in records) _busy.Add(record.Key);
        _persisting.Add(number, (request, sender));
        Persist(batch, Persisted, transaction);

        void Persisted(ErrorCode error)
        {
            _persisting.Remove(number);
            foreach (var record in records)
            {
                _busy.Remove(record.Key);
                if (error is ErrorCode.None) _table.Apply(record, nowMs, transaction?.Producer.Id);
            }
            _admittedBytes -= growth;
            CountMemory();
            if (error is ErrorCode.None && response is not null) sender.Tell(response);
            else if (request is IRequest rejected) rejected.Refuse(ErrorOf(error), sender);
            else if (error is not ErrorCode.None) Timers.StartSingleTimer(request, request, OrphanRetryDelay);
            HandleWaiting();
        }
    }

    private void CountMemory() => _memory.Set(_table.SizeBytes + _admittedBytes);

    private RecordBatchBuilder BatchOf(PositionRecord[] records, long nowMs, OffsetTransaction? transaction)
    {
        var batch = new RecordBatchBuilder(
            transaction is { Producer: var producer }
                ? new() { ProducerId = producer.Id, ProducerEpoch = producer.Epoch, IsTransactional = true }
                : null);
        foreach (var record in records)
        {
            var (key, value) = PositionRecordCodec.Write(record);
            batch.Append(nowMs, key, value is null ? OptionalBytes.Null : value);
        }
        if (batch.UncompressedBytes > Leadership.Log.Rules.MaxBatchBytes)
            batch.Options = batch.Options with { Codec = CompressionCodec.Zstd };
        return batch;
    }

    private void HandleWaiting()
    {
        if (_waiting.Count == 0) return;
        var waiting = _waiting;
        _waiting = [];
        foreach (var (request, sender) in waiting) Handle(request, sender);
    }
}
