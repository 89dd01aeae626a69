using System.Runtime.InteropServices;
using ActorBroker.Client.Producing;
using ActorBroker.Journal;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Forwarding;

/// <summary>The records of one topic that the broker does not have yet, in a log on the local disk.</summary>
/// <remarks>
/// Three parties use it: <see cref="Add"/> and <see cref="TakePending"/> need the store's lock, <see cref="Write"/> and
/// <see cref="DeleteForwarded"/> are for the store's writer, and the others for the <see cref="Forwarder"/>.
/// </remarks>
internal sealed class LocalQueue : IDisposable
{
    /// <summary>The size of the records that are forwarded together. It is below the default <c>max.message.bytes</c> of 1 MB.</summary>
    public const int WindowBytes = 512 << 10;

    /// <summary>Smaller files are kept until the store is full, because creating a file takes longer than storing a record.</summary>
    private const int MinDeletedBytes = 1 << 20;

    private readonly Func<long, PartitionLog> _open;
    private readonly ForwardingFile _windowFile;
    private readonly ILogger _logger;
    private PartitionLog _journal;
    private List<PendingBatch> _pending = [];
    private long _end;
    private long _forwarded;

    public LocalQueue(LogDirectory directory, ILogFileSystem files, TopicPartition name, LogConfig config, long nowMs, ILogger logger)
    {
        Name = name;
        _logger = logger;
        _open = now =>
        {
            var journal = directory.OpenLog(name, TopicId.None, config, now);
            EmptyBatches.ReplaceDamage(journal, now); // Recovery has logged the offsets, and the records after them are still forwarded.
            return journal;
        };
        _journal = _open(nowMs);
        _end = _journal.LogEndOffset.Value;
        _windowFile = new(files, Journal.Directory, name);
        Progress = LoadProgress();
    }

    /// <summary>The name of the local log. Partition 0 has the records whose partition the forwarder chooses, and partition n + 1 has the
    /// records for partition n.</summary>
    public TopicPartition Name { get; }

    /// <summary>The local log. The writer replaces it after a failed flush.</summary>
    public PartitionLog Journal => Volatile.Read(ref _journal);

    /// <summary>The end of the stored records. Those after it are being written.</summary>
    public Offset StoredEnd => new(Volatile.Read(ref _end));

    /// <summary>The partition of all records, or null if each record's key decides.</summary>
    public int? TargetPartition => Name.Partition > 0 ? Name.Partition - 1 : null;

    /// <summary>Signals that there are new records.</summary>
    public Signal Written { get; } = new();

    public ForwardingProgress Progress { get; private set; }

    /// <inheritdoc cref="ForwardingProgress.Forwarded"/>
    public Offset Forwarded => new(Volatile.Read(ref _forwarded));

    public static TopicPartition NameOf(string topic, int? partition) => new(topic, partition is { } index ? index + 1 : 0);

    /// <summary>The size of the records that are not written yet.</summary>
    public long PendingBytes { get; private set; }

    /// <returns>A task that completes when the record is stored.</returns>
    public Task Add(in ProducerRecord record, long nowMs)
    {
        if (_pending.Count == 0 || _pending[^1].Records.UncompressedBytes >= WindowBytes) _pending.Add(new());
        var batch = _pending[^1];
        var before = batch.Records.UncompressedBytes;
        batch.Records.Append(record.TimestampMs ?? nowMs, record.KeyBytes, record.ValueBytes, record.Headers);
        PendingBytes += batch.Records.UncompressedBytes - before;
        return batch.Stored.Task;
    }

    public List<PendingBatch> TakePending()
    {
        var pending = _pending;
        _pending = [];
        PendingBytes = 0;
        return pending;
    }

    /// <summary>Writes batches and completes their records, with an error if the disk is full or has failed.</summary>
    public void Write(List<PendingBatch> batches, bool flush, long nowMs)
    {
        var openFailure = Journal.IsOffline ? Try(() => Reopen(nowMs)) : null;
        foreach (var batch in batches) batch.Failure = openFailure ?? Try(() => Append(batch.Records, nowMs));
        var flushFailure = openFailure ?? (flush ? Try(() => Journal.Flush(nowMs)) : null);
        if (flushFailure is null) Volatile.Write(ref _end, Journal.LogEndOffset.Value);
        Written.Set();
        foreach (var batch in batches)
        {
            batch.Records.Dispose();
            if ((batch.Failure ?? flushFailure) is { } failure) batch.Stored.SetException(failure);
            else batch.Stored.SetResult();
        }
    }

    /// <summary>Deletes the files whose records are all forwarded.</summary>
    /// <param name="allFiles">True to delete small files too, because the store is full.</param>
    public void DeleteForwarded(bool allFiles, long nowMs)
    {
        Journal.HighWatermark = Forwarded; // Retention keeps the records from the high watermark on.
        if (allFiles || Journal.SegmentCount > 1 || Journal.SizeBytes >= MinDeletedBytes) Journal.ApplyRetention(nowMs);
    }

    /// <summary>Saves the progress. It survives a crash of the program.</summary>
    public void Save(ForwardingProgress progress)
    {
        _windowFile.Write(progress.Encode(), flushes: false);
        Progress = progress;
        Volatile.Write(ref _forwarded, progress.Forwarded.Value);
    }

    public void Dispose() => _windowFile.Dispose();

    /// <summary>Reopens the log after a failed flush. It is unknown which of the last records are on disk, and their callers got an
    /// exception, so the method truncates them. The next flush then covers everything that is written.</summary>
    private void Reopen(long nowMs)
    {
        Journal.Dispose();
        var journal = _open(nowMs);
        if (journal.LogEndOffset < StoredEnd) SkipLostOffsets(journal, nowMs);
        Volatile.Write(ref _journal, journal);
        Journal.TruncateTo(StoredEnd, nowMs);
    }

    /// <summary>Without <c>store.flush</c>, a failed flush can lose stored records. The forwarder may have passed their offsets already,
    /// and would skip new records that got them.</summary>
    private void SkipLostOffsets(PartitionLog journal, long nowMs)
    {
        var from = journal.LogEndOffset;
        try
        {
            var empty = RecordBatchHeader.EmptyBatch(from, StoredEnd, Epoch.Zero);
            RecordBatchHeader.TryRead(empty, out var header);
            journal.Append(empty, header, Epoch.Zero, nowMs);
        }
        catch // The next write opens the log again.
        {
            journal.Dispose();
            throw;
        }
        Log.Damaged(_logger, journal.Directory, from.Value, StoredEnd.Value);
    }

    private void Append(RecordBatchBuilder records, long nowMs)
    {
        var batch = records.BuildInPlace();
        RecordBatchHeader.TryRead(batch.Span, out var header);
        Journal.Append(MemoryMarshal.AsMemory(batch), header, Epoch.Zero, nowMs); // The log writes its offsets into the batch.
    }

    /// <returns>The failure, for the callers that wait for the records.</returns>
    private static Exception? Try(Action write)
    {
        try
        {
            write();
            return null;
        }
        catch (Exception e)
        {
            return e;
        }
    }

    /// <summary>Loads the progress and clamps it to the log. After a power cut, the log may end before the saved window, which must not
    /// cover new records.</summary>
    private ForwardingProgress LoadProgress()
    {
        var saved = _windowFile.Read() is { } content ? ForwardingProgress.Decode(content) : null;
        var progress = (saved ?? ForwardingProgress.StartingAt(Offset.Zero)).Within(Journal.LogStartOffset, Journal.LogEndOffset);
        if (saved is not null && (progress.Window != saved.Window || !progress.Behind.SequenceEqual(saved.Behind)))
            _windowFile.Write(progress.Encode(), flushes: true);
        _forwarded = progress.Forwarded.Value;
        return progress;
    }
}

/// <summary>Records that are written together.</summary>
internal sealed class PendingBatch
{
    public RecordBatchBuilder Records { get; } = new();

    public TaskCompletionSource Stored { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Exception? Failure { get; set; }
}
