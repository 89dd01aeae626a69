using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Reading;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Queues;

/// <summary>Reads the committed records of a durable queue at three places: it reloads returned messages, loads the next messages, and
/// counts those after them. Each place has its own reader, so none delays another.</summary>
internal sealed class QueueReads(
    QueueImage queue, QueueCursor cursor, Backlog backlog, Leadership leadership, LocalQueues queues, IActorRef owner) : IDisposable
{
    private const int ReadBytes = 1 << 20;

    /// <summary>A queue without consumers loads this much, because it needs only the expiry of its first message.</summary>
    private const int IdleBytes = 64 << 10;

    /// <summary>A request waits for this many reads. The rest of a longer backlog is estimated by its offsets.</summary>
    private const int ReadsOfCount = 16;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly LogReader _reloader = new(leadership, owner, queues.Log) { MaxBytes = IdleBytes };
    private readonly LogReader _loader = new(leadership, owner, queues.Log) { MaxBytes = ReadBytes, OnlyCommitted = true };
    private readonly LogReader _counter = new(leadership, owner, queues.Log) { MaxBytes = ReadBytes, OnlyCommitted = true };
    private readonly Alarm _retry = new(queues.Parts.Environment.ClientTime, owner);
    private bool _isReloading, _isLoading, _isCounting, _isPaused;
    private int _readsLeft;

    public QueueCursor Cursor => cursor;

    /// <summary>The end of the committed records at the last count.</summary>
    public Offset End { get; private set; }

    /// <inheritdoc cref="IQueueStorage.Undecided"/>
    public long Undecided { get; private set; }

    public bool IsCounted => _readsLeft == 0;

    public void BeginCount()
    {
        _counter.Dispose();
        (_readsLeft, _isCounting) = (ReadsOfCount, false);
    }

    public void Purge() => cursor.SkipTo(End);

    public void Receive(object message)
    {
        if (_retry.Rings(message)) _isPaused = false;
        if (message is not LogReader.Request request) return;
        if (Has(_reloader, request, ref _isReloading)) Reload();
        else if (Has(_loader, request, ref _isLoading)) Load(_loader);
        else if (Has(_counter, request, ref _isCounting)) Count();
    }

    public void Continue(bool hasConsumers)
    {
        if (_isPaused) return;
        _loader.MaxBytes = hasConsumers ? ReadBytes : IdleBytes;
        if (!backlog.Missing.IsNone) Begin(_reloader, ref _isReloading, backlog.Missing, waits: false);
        if (WantsRecords) Begin(_loader, ref _isLoading, cursor.Next, waits: true);
        if (!IsCounted || queue.Settings is { MaxLength: >= 0, RejectsPublish: false })
            Begin(_counter, ref _isCounting, cursor.Counted, waits: IsCounted);
    }

    public void Dispose()
    {
        _reloader.Dispose();
        _loader.Dispose();
        _counter.Dispose();
        _retry.Dispose();
    }

    private bool WantsRecords => backlog.NewBytes < _loader.MaxBytes / 2 && cursor.HasRoom;

    private static void Begin(LogReader reader, ref bool isReading, Offset from, bool waits)
    {
        if (!isReading) reader.Read(from, waits);
        isReading = true;
    }

    /// <returns>True if the request is the successful answer to this reader.</returns>
    private bool Has(LogReader reader, LogReader.Request request, ref bool isReading)
    {
        if (!reader.IsReady(request)) return false;
        isReading = false;
        if (request.Range is not null || reader.IsAtEnd)
        {
            cursor.LogStartsAt(request.LogStart);
            return true;
        }

        // The leader changes, or the broker is short of file handles.
        _isPaused = true;
        _retry.RingWithin(RetryDelay);
        return false;
    }

    private void Load(LogReader reader)
    {
        var (first, bytes, isComplete) = (cursor.Next, backlog.NewBytes, true);
        foreach (var batch in reader.Batches)
            if (!batch.Header.Attributes.IsControl && batch.Header.NextOffset > cursor.Next && !(isComplete = TryLoad(batch))) break;
        leadership.Log.Traffic.Consumed(cursor.Next - first, (int)(backlog.NewBytes - bytes));
        if (isComplete) cursor.SkipTo(reader.Position);
    }

    private bool TryLoad(in RecordBatchSlice batch)
    {
        try
        {
            using var records = Open(batch);
            return cursor.TryLoad(records, PartOf(batch, 2 * _loader.MaxBytes));
        }
        catch (RecordFormatException e)
        {
            Log.Unreadable(queues.Log, queue.Name, batch.Header.BaseOffset, e.Message);
            return true;
        }
    }

    private void Count()
    {
        End = _counter.Answer.LastStable;
        Undecided = _counter.Answer.HighWatermark - End;
        // Loading also counts, and lets the new messages expire or reach their consumers before the request is answered.
        if (cursor.Next == cursor.Counted && _counter.Position <= cursor.Next && WantsRecords) Load(_counter);
        // A read that began after the counted records is useless: a deletion has reset the count meanwhile.
        else if (_counter.Position <= cursor.Counted || _counter.LostOffsets is not null)
        {
            foreach (var batch in _counter.Batches) cursor.Count(batch.Header);
            cursor.CountedTo(_counter.Position);
        }

        _counter.Dispose();
        _readsLeft = cursor.Counted >= End ? 0 : Math.Max(_readsLeft - 1, 0);
    }

    private void Reload()
    {
        var (missing, bytes) = (backlog.Missing, 0);
        backlog.Reloaded.Clear();
        foreach (var batch in _reloader.Batches)
        {
            if (bytes >= IdleBytes) break;
            using var records = Open(batch);
            foreach (var record in records)
            {
                if (record.Offset < missing) continue;
                // The neighbours often return together with the missing message.
                if ((bytes += record.Length + RecordCopy.OverheadBytes) > PartOf(batch, IdleBytes) && record.Offset > missing) break;
                backlog.Reloaded[record.Offset] = record.Copy();
            }
        }

        if (_reloader.Position > missing) backlog.Reloaded.TryAdd(missing, null);
        backlog.Missing = Offset.None;
    }

    /// <summary>A compressed batch is decompressed again for each part, so its parts are larger.</summary>
    private static int PartOf(in RecordBatchSlice batch, int bytes) =>
        batch.Header.Attributes.Codec is CompressionCodec.None ? bytes : 2 * ReadBytes;

    private static RecordBatchReader Open(in RecordBatchSlice batch) =>
        RecordBatchReader.Open(batch.Bytes, TopicRecordRules.Default.MaxDecompressedBytes);
}
