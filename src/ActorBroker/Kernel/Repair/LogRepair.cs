using ActorBroker.Journal;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using Akka.Actor;

namespace ActorBroker.Repair;

/// <summary>One attempt to repair the corrupt offsets of a log, a segment at a time. The replica goes on serving, and lends its log only to
/// close a segment and to install the repaired one.</summary>
/// <param name="sources">The sources, the most trusted first.</param>
internal sealed class LogRepair(RepairEnvironment environment, RepairRequest request, IReadOnlyList<ILogSource> sources)
{
    /// <summary>A step may rebuild the transaction indexes of a long log.</summary>
    private static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(10);

    private readonly PartitionLog _log = request.Log;
    private readonly DiskQueue _disk = environment.Disks.Of(environment.Directories.DirectoryOf(request.Log.Partition));

    /// <summary>The sources that have failed. They are not asked again in this attempt, because each failure may take long.</summary>
    private readonly HashSet<ILogSource> _failed = [];

    /// <returns>False if the attempt says nothing about what is left: the log has changed during a step, or a source has failed.</returns>
    /// <exception cref="IOException">The disk has failed or is full.</exception>
    public async Task<bool> RunAsync()
    {
        for (var next = _log.LogStartOffset; _log.Damage.FirstFrom(next) is { } found;)
        {
            var corrupt = found with { From = Offset.Max(found.From, next) };
            next = corrupt.To;
            // Rewriting a segment is worthwhile only if it gains a batch.
            var isWorthwhile = await FindAsync(corrupt).ConfigureAwait(false) is not null
                || await OnDisk(() => SegmentRepair.HasOwnBatch(_log, corrupt)).ConfigureAwait(false);
            if (!isWorthwhile) continue;
            if (await RewriteAsync(corrupt).ConfigureAwait(false) is not { } end) return false;
            next = end;
        }
        if (_log.HasBadPrefix && !await DropPrefixAsync().ConfigureAwait(false)) return false;
        return _failed.Count == 0;
    }

    /// <returns>The end of the new segment, or null if it was not installed.</returns>
    private async Task<Offset?> RewriteAsync(OffsetRange corrupt)
    {
        var isPrepared = await InReplica(() =>
        {
            _log.PrepareRepair(corrupt, environment.NowMs);
            return true;
        }).ConfigureAwait(false);
        if (!isPrepared) return null;
        if (await CompleteAsync(() => new(_log, corrupt.From, environment.NowMs)).ConfigureAwait(false) is not { } repair) return null;
        if (sources is [AcceptedLossSource]) Log.LossApplied(environment.Log, _log.Partition, repair.Offsets, repair.Remaining.Count);
        else Log.Repaired(environment.Log, _log.Partition, repair.Offsets, repair.FilledBytes, repair.Remaining.Count);
        return Offset.Max(repair.Offsets.To, corrupt.From + 1);
    }

    /// <returns>False if the log has changed meanwhile.</returns>
    private async Task<bool> DropPrefixAsync()
    {
        if (!await InReplica(() => _log.PrepareDroppingPrefix(environment.NowMs)).ConfigureAwait(false)) return true;
        if (await CompleteAsync(() => SegmentRepair.WithoutPrefix(_log, environment.NowMs)).ConfigureAwait(false) is not { } repair)
            return false;
        Log.PrefixDropped(environment.Log, _log.Partition, repair.Offsets.From);
        return true;
    }

    /// <returns>The disposed repair, or null if its segment was not installed.</returns>
    private async Task<SegmentRepair?> CompleteAsync(Func<SegmentRepair> begin)
    {
        var repair = await OnDisk(begin).ConfigureAwait(false);
        try
        {
            while (!repair.IsDone)
            {
                if (_log.IsClosed) return null;
                var found = repair.Needed is { } needed ? await FindAsync(needed).ConfigureAwait(false) : null;
                await OnDisk(() => Advance(repair, found)).ConfigureAwait(false);
            }
            if (!await InReplica(() => _log.Install(repair, environment.NowMs)).ConfigureAwait(false)) return null;
            environment.Counts.Repaired(repair.FilledBytes);
            return repair;
        }
        finally
        {
            await OnDisk(repair.Dispose).ConfigureAwait(false);
        }
    }

    private static void Advance(SegmentRepair repair, SourceBatches? found)
    {
        if (repair.Needed is not { } needed) repair.Continue();
        else if (found is null) repair.Leave(needed.To);
        else if (found.From > needed.From) repair.Leave(found.From);
        else if (!repair.Fill(found.Batches.Span, found.Committed)) repair.Leave(needed.To);
    }

    /// <summary>Returns the usable batches that begin earliest within these offsets, or null if no source has any.</summary>
    private async Task<SourceBatches?> FindAsync(OffsetRange needed)
    {
        SourceBatches? earliest = null;
        foreach (var source in sources.Where(source => !_failed.Contains(source)))
        {
            if (await ReadAsync(source, needed.From).ConfigureAwait(false) is not { } found) continue;
            if (found.From >= (earliest?.From ?? needed.To) || !RecordBatchHeader.TryRead(found.Batches.Span, out var first)) continue;
            if (!SegmentRepair.CanUse(_log, first, needed with { From = found.From }, found.Committed)) continue;
            earliest = found;
            if (found.From == needed.From) break;
        }
        return earliest;
    }

    private async Task<SourceBatches?> ReadAsync(ILogSource source, Offset from)
    {
        try
        {
            return await source.ReadAsync(from).ConfigureAwait(false);
        }
        catch (IOException e)
        {
            _failed.Add(source);
            Log.SourceFailed(environment.Log, _log.Partition, source, e.Message);
            return null;
        }
    }

    private async Task<bool> InReplica(Func<bool> work)
    {
        var done = await request.Replica.Ask<Replica.RepairStepDone>(new Replica.RepairStep(_log, work), StepTimeout).ConfigureAwait(false);
        return done.Succeeded;
    }

    private Task<bool> OnDisk(Action work) => OnDisk(() =>
    {
        work();
        return true;
    });

    private Task<T> OnDisk<T>(Func<T> work) => _disk.RunAsync(work);
}
