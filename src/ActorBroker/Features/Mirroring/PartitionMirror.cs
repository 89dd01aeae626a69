using ActorBroker.Copying;
using ActorBroker.Core.Backups;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Mirroring;
using ActorBroker.Core.Replicas;
using ActorBroker.Mirroring.Source;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Repair;

namespace ActorBroker.Mirroring;

/// <summary>The work of a mirrored partition's leader in one phase: it compares, copies or seals the log, and retries after failures. Each
/// attempt starts from the log alone, so a new leader continues in the same way.</summary>
/// <param name="openSource">Opens a new reader of the source.</param>
internal sealed class PartitionMirror(
    MirrorToken mirror, MirrorPhase phase, LocalLog log, Func<ILogSource> openSource, MirrorEnvironment environment,
    CancellationToken stopped)
{
    /// <summary>A change of leaders on either side causes a failure or two, which are not worth an operator's attention.</summary>
    private const int FailuresBeforeReport = 3;

    private static readonly TimeSpan FirstRetryDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(5);

    private readonly MirrorProgress.Partition _progress = new();
    private readonly TombstoneWatch _tombstones = new(environment.Image.Mirrors.Partition(log.Topic, log.Partition.Partition).CurrentAtMs);

    /// <summary>The failed attempts since the last progress.</summary>
    private int _failures;

    private MirroredPartition Recorded => environment.Image.Mirrors.Partition(log.Topic, log.Partition.Partition);

    /// <summary>A recovery point never changes, so no tombstone can disappear from it.</summary>
    private bool IsRestore => environment.Image.IsBeingRestored(log.Partition.Topic);

    /// <summary>Ends when the phase has no more work for this partition. Copying ends only with a fault.</summary>
    public async Task RunAsync()
    {
        using var shown = environment.Progress.Show(new(log.Topic, log.Partition.Partition), _progress);
        while (true)
        {
            try
            {
                await (phase is MirrorPhase.Sealing ? SealAsync() : FollowAsync()).ConfigureAwait(false);
                return;
            }
            catch (Exception e) when ((SourceCluster.IsFailure(e) || e is RecordFormatException) && !stopped.IsCancellationRequested)
            {
                _progress.SourceEnd = Offset.None;
                if (++_failures == FailuresBeforeReport) Log.Stalled(environment.Log, mirror.Name, log.Partition, e.Message);
                if (_failures >= FailuresBeforeReport) _progress.Problem = e.Message;
            }
            await Task.Delay(Backoff.After(_failures - 1, FirstRetryDelay, MaxRetryDelay), environment.Time, stopped).ConfigureAwait(false);
        }
    }

    private async Task FollowAsync()
    {
        if (Recorded.Fault is { StopsCopying: true } || (phase is MirrorPhase.Adopting && Recorded.IsStarted)) return;
        if (phase is MirrorPhase.Adopting && (await log.OpenTransactionsAsync().ConfigureAwait(false)).Count > 0)
            throw new IOException("The existing topic has an open transaction, which must end before the topic is adopted.");
        var (end, last) = await log.ReadTailAsync().ConfigureAwait(false);
        // The next leader may lack the records of a failed attempt, so no report may rely on them.
        if (log.HighWatermark < end) throw new IOException("This cluster's replicas have not stored the copied records yet.");
        // The source can't have written any of the missing tombstones before the last record of this log.
        if (phase is MirrorPhase.Adopting) _tombstones.IsCurrent(Math.Min(last?.MaxTimestampMs ?? 0, environment.NowMs));
        using var source = openSource();
        MirrorFault? fault;
        try
        {
            fault = await CompareAsync(source, end, last).ConfigureAwait(false);
            while (fault is null && phase is not MirrorPhase.Adopting) end = await CopyAsync(source, end).ConfigureAwait(false);
        }
        catch (SourceTruncatedException truncated)
        {
            fault = new(MirrorFaultKind.Truncated, truncated.End, end);
        }
        await ReportAsync(new(IsStarted: fault is null, IsSealed: false, fault)).ConfigureAwait(false);
    }

    /// <summary>Checks that the source continues this log. If nothing can be compared, that is assumed only of a log that the mirror has
    /// written itself.</summary>
    private async Task<MirrorFault?> CompareAsync(ILogSource source, Offset end, RecordBatchHeader? lastBatch)
    {
        if (lastBatch is not { } last)
        {
            if (phase is not MirrorPhase.Adopting) return null;
            // Retention has emptied this log, so the source must not have other records before its end either.
            var (start, first) = await PeekAsync(end).ConfigureAwait(false);
            return start >= end || IsResetAt(first, end) ? null : new(MirrorFaultKind.Unverifiable, start, end);
        }
        var read = await source.ReadAsync(last.LastOffset).ConfigureAwait(false);
        if (read?.Committed < end)
        {
            source.Dispose();
            await PeekAsync(end).ConfigureAwait(false);
            throw new IOException($"The source's high watermark is {read.Committed}, which is below the end of the copy ({end}).");
        }
        var match = read?.From == last.LastOffset && RecordBatchHeader.TryRead(read.Batches.Span, out var same)
            && same.BaseOffset >= Offset.Min(last.BaseOffset, log.LogStart) // Otherwise this log may have only the rest of that batch.
            ? LogTails.Compare(last, same, log.IsCompacted || IsAcceptedLoss(same))
            : TailMatch.Unknown;
        if (match is TailMatch.Different) return new(MirrorFaultKind.Diverged, last.BaseOffset, end);
        if (read?.Committed == end) Progressed(read); // The next read waits until the source has more.
        if (match is TailMatch.Same || phase is not MirrorPhase.Adopting) return null;

        source.Dispose(); // Otherwise the reads of many partitions could use up the memory that their next reads wait for.
        var (_, next) = await PeekAsync(end).ConfigureAwait(false);
        return IsResetAt(next, end) ? null : new(MirrorFaultKind.Unverifiable, last.BaseOffset, end);
    }

    /// <summary>Like compaction, an accepted loss leaves a batch without records, which says nothing about the copy.</summary>
    private static bool IsAcceptedLoss(in RecordBatchHeader batch) => batch is { RecordCount: 0, ResetsProducers: false };

    /// <summary>If the source was promoted exactly where this log ends, it was a copy of this log.</summary>
    private static bool IsResetAt(RecordBatchHeader? batch, Offset end) =>
        batch is { ResetsProducers: true } reset && reset.BaseOffset == end;

    /// <summary>Returns the source's log start, and its first batch at or after an offset, without waiting for one.</summary>
    /// <exception cref="SourceTruncatedException">The source's log ends before the offset.</exception>
    private async Task<(Offset Start, RecordBatchHeader? First)> PeekAsync(Offset from)
    {
        using var source = openSource();
        var read = (await source.ReadAsync(from).ConfigureAwait(false))!;
        return (read.LogStart, RecordBatchHeader.TryRead(read.Batches.Span, out var first) ? first : null);
    }

    /// <summary>Copies the source's next batches, and follows its log start.</summary>
    /// <returns>The new log end.</returns>
    private async Task<Offset> CopyAsync(ILogSource source, Offset end)
    {
        if (await source.ReadAsync(end).ConfigureAwait(false) is not { } read) return end;
        _progress.SourceEnd = read.Committed;
        // After DeleteRecords, the source's first batch may begin before its log start.
        var start = RecordBatchHeader.TryRead(read.Batches.Span, out var first) ? Offset.Min(read.From, first.BaseOffset) : read.From;
        if (start > end) end = await SkipAsync(end, start).ConfigureAwait(false);
        var readAtMs = environment.NowMs;
        if (end <= log.LogStart) _tombstones.IsCurrent(readAtMs);
        if (!Recorded.IsStarted) await ReportAsync(MirroredPartition.New with { IsStarted = true }).ConfigureAwait(false);
        if (log.HasTombstones && !IsRestore) await CheckTombstonesAsync(read, end, readAtMs).ConfigureAwait(false);
        await log.AppendAsync(CopiedBatches.After(end, read.Batches, out end, isEmpty: end <= log.LogStart)).ConfigureAwait(false);
        if (end >= read.Committed) _tombstones.IsCurrent(readAtMs);
        environment.Progress.Copied(mirror.Name, read.Batches.Length);
        await log.DeleteBeforeAsync(Offset.Min(read.LogStart, end)).ConfigureAwait(false);
        Progressed(read);
        return end;
    }

    /// <summary>Records the risk before the batches are appended, because nothing shows it afterward.</summary>
    private async Task CheckTombstonesAsync(SourceBatches read, Offset end, long nowMs)
    {
        var options = environment.Parts.Options;
        var topic = new TopicSettings(log.Partition.Topic, environment.Image, options.Id, options.Settings);
        var retentionMs = TopicConfigs.DeleteRetentionMs.Of(topic);
        if (_tombstones.MayHaveMissed(end, read.Batches.Span, nowMs, retentionMs))
        {
            await ReportAsync(new(IsStarted: true, IsSealed: false, new(MirrorFaultKind.Outdated, end, read.Committed), nowMs))
                .ConfigureAwait(false);
            _tombstones.IsCurrent(nowMs);
        }
        else if (_tombstones.MustReport(Recorded.CurrentAtMs, retentionMs)) await ReportAsync(MirroredPartition.New).ConfigureAwait(false);
    }

    /// <summary>Moves the log to the source's start. A gap is recorded before it is skipped, so that it can't go unnoticed, unless the
    /// source deletes only records that have been processed.</summary>
    private async Task<Offset> SkipAsync(Offset end, Offset start)
    {
        if (Recorded.IsStarted && !CutRules.IsTransient(environment.Image, log.Partition.Topic))
            await ReportAsync(MirroredPartition.New with { Fault = new(MirrorFaultKind.Expired, end, start) }).ConfigureAwait(false);
        // The old records go first, because skipping would make those of open transactions visible.
        await log.DeleteBeforeAsync(end).ConfigureAwait(false);
        while (end < start)
        {
            await log.AppendAsync(CopiedBatches.Skipping(end, start, out end)).ConfigureAwait(false);
            await log.DeleteBeforeAsync(end).ConfigureAwait(false);
        }
        return end;
    }

    /// <summary>Aborts the source's open transactions, and discards its producers, whose IDs this cluster also assigns.</summary>
    private async Task SealAsync()
    {
        if (Recorded.IsSealed) return;
        var (end, last) = await log.ReadTailAsync().ConfigureAwait(false);
        if (last is not { ResetsProducers: true })
        {
            var open = await log.OpenTransactionsAsync().ConfigureAwait(false);
            var producers = open.Select(producer => (producer.ProducerId, producer.ProducerEpoch, producer.CoordinatorEpoch));
            await log.AppendAsync(CopiedBatches.Sealing(end, producers, environment.NowMs)).ConfigureAwait(false);
            Log.Sealed(environment.Log, mirror.Name, log.Partition, end, open.Count);
        }
        else if (log.HighWatermark < end) throw new IOException("The promotion is waiting for this cluster's replicas to catch up.");
        await ReportAsync(MirroredPartition.New with { IsSealed = true }).ConfigureAwait(false);
    }

    private async Task ReportAsync(MirroredPartition state)
    {
        state = state with { CurrentAtMs = Math.Max(state.CurrentAtMs, _tombstones.CurrentAtMs) };
        var report = new ControllerCommand.ReportMirroredPartition(mirror, log.Topic, log.Partition.Partition, log.LeaderEpoch, state);
        var result = await environment.ReportAsync(report, stopped).ConfigureAwait(false);
        if (!result.IsOk) throw new IOException(result.Message);
        if (state.Fault is { } fault) Log.Fault(environment.Log, mirror.Name, log.Partition, fault.Describe(mirror.Name));
    }

    private void Progressed(SourceBatches read)
    {
        if (_progress.Problem is not null) Log.Recovered(environment.Log, mirror.Name, log.Partition);
        _failures = 0;
        _progress.Problem = null;
        _progress.SourceEnd = read.Committed;
    }
}
