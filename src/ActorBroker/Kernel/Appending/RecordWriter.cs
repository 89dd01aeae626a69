using System.Runtime.InteropServices;
using ActorBroker.Core;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Protocol.Records.Compression;
using ActorBroker.Replicas;
using Akka.Actor;

namespace ActorBroker.Appending;

/// <summary>
/// The broker's internal producer: it appends records to users' topics for an actor, with acks=all and subject to all topic rules. It
/// preserves order within each partition. If a topic rejects a batch, the writer bisects it to isolate the invalid records, and reports
/// only those. The owning actor passes each <see cref="Append"/> that it receives to <see cref="Answered"/>. Not thread-safe.
/// </summary>
/// <param name="timeout">How long a batch may wait for the ISR.</param>
/// <param name="refused">Gets each record that its topic does not accept, with the reason.</param>
internal sealed class RecordWriter(
    LogAppender appender, ICanTell owner, TimeProvider time, TimeSpan timeout, Action<string, RecordCopy, string> refused)
{
    /// <summary>The largest uncompressed size of a batch with several records.</summary>
    private const int MaxBatchBytes = 512 << 10;

    /// <summary>Limits the unanswered batches. A record that goes to many topics is in memory once until its batches are built.</summary>
    private const int MaxUnansweredBytes = 8 << 20;

    private readonly Dictionary<TopicPartition, Outgoing> _partitions = [];
    private readonly Queue<Outgoing> _ready = new();
    private readonly List<Outgoing> _failed = [];
    private (string Id, ProducerIdentity Producer)? _transaction;
    private long _unansweredBytes;
    private int _unfinished;

    /// <summary>What the owner must do after an answer.</summary>
    public enum Outcome
    {
        /// <summary>The owner does nothing: the writer continues, or <see cref="IsDone"/> is true.</summary>
        Progress,

        /// <summary>The error may be temporary. The owner calls <see cref="Retry"/> after a pause, or gives up.</summary>
        Retriable,

        /// <summary>The batch can't be appended by this producer.</summary>
        Failed,
    }

    /// <inheritdoc cref="AppendRequest.IsDeadLetter"/>
    public bool WritesDeadLetters { get; init; }

    /// <summary>The time of <see cref="Begin"/>, in milliseconds since 1970. A later timestamp counts as one in the future.</summary>
    public long BeganMs { get; private set; }

    /// <summary>True if each record is stored or was refused.</summary>
    public bool IsDone => _unfinished == 0;

    /// <summary>The records that are neither stored nor refused yet.</summary>
    public IEnumerable<RecordCopy> Unfinished =>
        _partitions.Values.SelectMany(each => each.Records.Skip(each.Next), (_, next) => next.Record);

    /// <summary>The partitions for which records were added since <see cref="Begin"/>.</summary>
    public IEnumerable<TopicPartition> Partitions => _partitions.Keys;

    /// <summary>Forgets the earlier records.</summary>
    /// <param name="transaction">The transaction of the next records. Each transaction has its own producer epoch (KIP-890). Null means no
    /// transaction, and then a retry may store the records twice.</param>
    public void Begin((string Id, ProducerIdentity Producer)? transaction = null)
    {
        _transaction = transaction;
        _unfinished = 0;
        BeganMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        _partitions.Clear();
    }

    /// <summary>Adds a record before <see cref="Send"/>. Its timestamp is compared with <see cref="BeganMs"/>.</summary>
    /// <param name="rules">The topic's rules as this broker knows them. They only save attempts: the partition's leader decides.</param>
    /// <param name="codec">The codec of the record's producer, because consumers may lack the libraries for others.</param>
    public void Add(TopicPartition partition, TopicRecordRules rules, RecordCopy record, CompressionCodec codec)
    {
        var view = record.View;
        if (rules.CheckRecord(view.HasKey, view.TimestampMs, BeganMs) is { IsNone: false } error)
        {
            refused(partition.Topic, record, error.Message!);
            return;
        }
        if (!_partitions.TryGetValue(partition, out var outgoing))
        {
            _partitions.Add(partition, outgoing = new(partition, Math.Min(rules.MaxBatchBytes, MaxBatchBytes)));
            _ready.Enqueue(outgoing);
            _unfinished++;
        }
        outgoing.Records.Add((record, codec));
    }

    /// <summary>Sends the next batch of each partition that has no batch in flight.</summary>
    public void Send()
    {
        while (_unansweredBytes < MaxUnansweredBytes && _ready.TryDequeue(out var outgoing))
        {
            var bytes = NextBatch(outgoing);
            var append = new Append(owner, outgoing, bytes)
            {
                Batch = MemoryMarshal.AsMemory(bytes.WrittenMemory),
                Acks = -1,
                Timeout = timeout,
                TransactionalId = _transaction?.Id,
                AddsPartition = true,
                IsDeadLetter = WritesDeadLetters,
            };
            _unansweredBytes += outgoing.SentBytes = append.Batch.Length;
            appender.Send(append, outgoing.Partition);
        }
    }

    /// <summary>Sends the batches again whose errors were <see cref="Outcome.Retriable"/>.</summary>
    public void Retry()
    {
        foreach (var outgoing in _failed) _ready.Enqueue(outgoing);
        _failed.Clear();
        Send();
    }

    public Outcome Answered(Append append)
    {
        var outgoing = append.Outgoing;
        _unansweredBytes -= outgoing.SentBytes;
        append.Bytes.Dispose();
        switch (append.Error)
        {
            case ErrorCode.None:
                outgoing.Sequence += outgoing.Count;
                Advance(outgoing);
                break;
            case ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge or ErrorCode.InvalidRecord or ErrorCode.InvalidTimestamp:
                // An earlier attempt may be in the log. The leader would then treat the next batch as a duplicate of this batch.
                if (outgoing.IsInDoubt && _transaction is not null) return Outcome.Failed;
                Halve(outgoing, append);
                break;
            case ErrorCode.NotLeaderOrFollower or ErrorCode.NotEnoughReplicas or ErrorCode.NotEnoughReplicasAfterAppend
                or ErrorCode.RequestTimedOut or ErrorCode.KafkaStorageError or ErrorCode.CorruptMessage or ErrorCode.PolicyViolation:
                outgoing.IsInDoubt |= append.Message != ISchemaValidator.Undecided.Message;
                _failed.Add(outgoing);
                Send();
                return Outcome.Retriable;
            default: return Outcome.Failed;
        }
        Send();
        return Outcome.Progress;
    }

    private void Halve(Outgoing outgoing, Append append)
    {
        if (outgoing.Count > 1)
        {
            outgoing.Count /= 2;
            _ready.Enqueue(outgoing);
            return;
        }
        refused(outgoing.Partition.Topic, outgoing.Records[outgoing.Next].Record, append.Message ?? $"{append.Error}");
        Advance(outgoing);
    }

    private void Advance(Outgoing outgoing)
    {
        outgoing.Next = outgoing.Next + outgoing.Count;
        outgoing.Count = 0;
        outgoing.IsInDoubt = false;
        if (outgoing.Next < outgoing.Records.Count) _ready.Enqueue(outgoing);
        else _unfinished--;
    }

    /// <summary>The buffer is pooled, because a new large array for each batch causes page faults and full collections.</summary>
    private PooledBuffer NextBatch(Outgoing outgoing)
    {
        if (outgoing.Count == 0) outgoing.Count = outgoing.CountFitting();
        var options = new RecordBatchOptions { Codec = outgoing.Records[outgoing.Next].Codec };
        if (_transaction is var (_, producer))
            options = options with
            {
                ProducerId = producer.Id,
                ProducerEpoch = producer.Epoch,
                BaseSequence = outgoing.Sequence,
                IsTransactional = true,
            };
        using var builder = new RecordBatchBuilder(options);
        for (var i = 0; i < outgoing.Count; i++) builder.Append(outgoing.Records[outgoing.Next + i].Record.View);
        var bytes = new PooledBuffer(initialBytes: builder.UncompressedBytes);
        builder.Build(bytes);
        return bytes;
    }

    /// <summary>The records for one partition. The batch that is being sent has <see cref="Count"/> of them, from <see cref="Next"/>
    /// on.</summary>
    internal sealed class Outgoing(TopicPartition partition, int maxBatchBytes)
    {
        public TopicPartition Partition => partition;

        public List<(RecordCopy Record, CompressionCodec Codec)> Records { get; } = [];

        public int Next { get; set; }

        public int Count { get; set; }

        public int SentBytes { get; set; }

        public int Sequence { get; set; }

        /// <summary>True if an attempt with this batch has failed, and it is unknown whether the log has the batch.</summary>
        public bool IsInDoubt { get; set; }

        public int CountFitting()
        {
            var count = 1;
            var bytes = (long)RecordBatchHeader.SizeBytes + Records[Next].Record.MaxBytes;
            while (Next + count < Records.Count && Records[Next + count].Codec == Records[Next].Codec
                && (bytes += Records[Next + count].Record.MaxBytes) <= maxBatchBytes) count++;
            return count;
        }
    }

    /// <summary>The owner receives this request as a message when it has its answer.</summary>
    internal sealed class Append(ICanTell owner, Outgoing outgoing, PooledBuffer bytes) : AppendRequest(AppendOrigin.Producer)
    {
        public Outgoing Outgoing => outgoing;

        public PooledBuffer Bytes => bytes;

        /// <summary>Describes the error for the broker's log.</summary>
        public string Problem => $"{outgoing.Partition} returned {Error}{(Message is null ? "" : ": ")}{Message}";

        protected override void Answered() => owner.Tell(this, ActorRefs.NoSender);
    }
}
