using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Reading;
using ActorBroker.Replicas;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Coordinators;

/// <summary>The state that the records of a coordinator's partition describe. A <see cref="LogLoader"/> fills it, then it belongs to the coordinator.</summary>
internal interface ILoadedState
{
    /// <summary>The coordinator serves requests before the records are committed, if the ISR is too small to commit them.</summary>
    bool ServesUncommitted { get; }

    /// <summary>Applies the next record, in the order of the log.</summary>
    /// <param name="isCommitted">The record is below the high watermark.</param>
    /// <exception cref="WireException">The record is malformed.</exception>
    void Apply(in RecordView record, in RecordBatchHeader batch, bool isCommitted);

    /// <summary>A transaction with records in this partition has ended.</summary>
    void EndTransaction(long producerId, bool commits, bool isCommitted);

    /// <summary>The high watermark has passed all applied records.</summary>
    void MarkCommitted();
}

/// <summary>Reads a coordinator's partition to its end, sends the loaded state to the parent, and stops. Reading blocks, so the loader runs
/// on <c>log-dispatcher</c>.</summary>
/// <remarks>A new leader does not know its high watermark yet, so the loader also reads the records above it. It waits until the high
/// watermark has passed them: otherwise clients could see a state that another leader does not have. Below <c>min.insync.replicas</c> the
/// high watermark may never do so. Then the loader may send the state at once (<see cref="ILoadedState.ServesUncommitted"/>), with the unstable
/// records marked, and <see cref="Committed"/> later.</remarks>
internal sealed class LogLoader : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(20);

    /// <summary>Longer, because the coordinator serves already.</summary>
    private static readonly TimeSpan CommitRetryDelay = TimeSpan.FromMilliseconds(200);

    private readonly LocalReplica _log;
    private readonly ILoadedState _state;
    private readonly ILogger _logger;
    private readonly LogReader _reader;
    private long _records;
    private bool _isLoaded;

    /// <summary>To the parent.</summary>
    public sealed record Loaded(ILoadedState State, long Records);

    /// <summary>To the parent, after <see cref="Loaded"/> with records that were not committed.</summary>
    public sealed record Committed
    {
        public static readonly Committed Instance = new();
    }

    /// <summary>To the parent.</summary>
    public sealed record Failed(ErrorCode Error, Exception? Cause);

    /// <param name="state">Empty.</param>
    /// <param name="bufferBytes">Bytes that are read at a time.</param>
    public static Props Props(Leadership partition, ILoadedState state, int bufferBytes, ILogger logger) =>
        Akka.Actor.Props.Create(() => new LogLoader(partition, state, bufferBytes, logger)).WithDispatcher(ReplicaDispatchers.Log);

    public LogLoader(Leadership partition, ILoadedState state, int bufferBytes, ILogger logger)
    {
        (_log, _state, _logger) = (partition.Log, state, logger);
        _reader = new(partition, Self, logger) { MaxBytes = bufferBytes, ToLogEnd = true };
        Receive<LogReader.Request>(request =>
        {
            if (!_reader.IsReady(request)) return;
            if (_isLoaded) AwaitCommit(_reader.Answer);
            else Load(_reader.Answer);
        });
        Receive<Retry>(_ => _reader.Read(_reader.Position));
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private sealed record Retry
    {
        public static readonly Retry Instance = new();
    }

    protected override void PreStart() => _reader.Read(Offset.Zero);

    protected override void PostStop() => _reader.Dispose();

    private void Load(ReadRequest read)
    {
        try
        {
            if (read.Range is not null)
            {
                foreach (var batch in _reader.Batches) Apply(batch);
                _reader.Read(_reader.Position);
                return;
            }
            if (read.Error is ErrorCode.None && read.HighWatermark < _reader.Position)
            {
                _isLoaded = !read.CanCommit && _state.ServesUncommitted;
                if (_isLoaded) Context.Parent.Tell(new Loaded(_state, _records));
                Timers.StartSingleTimer(Retry.Instance, Retry.Instance, RetryDelay);
                return;
            }
            _state.MarkCommitted();
            Context.Parent.Tell(read.Error is ErrorCode.None ? new Loaded(_state, _records) : new Failed(read.Error, null));
        }
        catch (Exception e) // The disk and the records cause exceptions of many types. The coordinator logs them and loads again later.
        {
            Context.Parent.Tell(new Failed(ErrorCode.KafkaStorageError, e));
        }
        Context.Stop(Self);
    }

    private void AwaitCommit(ReadRequest read)
    {
        read.Release(); // The coordinator has appended these records itself.
        if (read.Error is not ErrorCode.None || read.HighWatermark < _reader.Position)
        {
            Timers.StartSingleTimer(Retry.Instance, Retry.Instance, CommitRetryDelay);
            return;
        }
        Context.Parent.Tell(Committed.Instance);
        Context.Stop(Self);
    }

    private void Apply(RecordBatchSlice batch)
    {
        if (batch.Header.Attributes.IsControl)
        {
            if (ControlRecord.Of(batch.Bytes) is { } marker)
                _state.EndTransaction(
                    batch.Header.ProducerId, marker.Type is ControlRecordType.Commit,
                    batch.Header.LastOffset < _reader.Answer.HighWatermark);
            return;
        }
        using var records = RecordBatchReader.Open(batch.Bytes, maxDecompressedBytes: int.MaxValue);
        foreach (var record in records)
        {
            _records++;
            try
            {
                _state.Apply(record, batch.Header, isCommitted: record.Offset < _reader.Answer.HighWatermark);
            }
            catch (WireException e)
            {
                // The batch has the right checksum, so the record was written like this. The others can still be served.
                Log.UnreadableRecord(_logger, e, _log.Partition, record.Offset);
            }
        }
    }
}
