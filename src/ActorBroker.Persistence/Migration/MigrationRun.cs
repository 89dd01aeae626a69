using System.Collections.Concurrent;
using Akka.Persistence;

namespace ActorBroker.Persistence.Migration;

/// <summary>One run of a migration, in either direction. <see cref="MigrationPhase"/> describes its phases.</summary>
/// <remarks>The target is the only checkpoint: each entity continues after its highest sequence number there. That is safe because the
/// first phase proves that the target has nothing but an earlier state of the source.</remarks>
internal sealed class MigrationRun(
    MigrationStore source, MigrationStore target, EventComparer comparer, MigrationOptions options, CancellationToken cancellation)
{
    private const int ParallelEntities = 16;

    /// <summary>Copying reads only one query at a time, so it can afford larger pages than the parallel comparisons.</summary>
    private const int PagesPerCopy = 10;

    private const int MaxReportedIds = 100;

    private const string SnapshotRemedy =
        $"if it was intentionally deleted from the source, set {nameof(MigrationOptions.AllowSnapshotLoss)}";

    private readonly ConcurrentDictionary<string, Entity> _entities = new(StringComparer.Ordinal);
    private readonly ProgressReporter _progress = new(options.OnProgress);

    /// <summary>False until the first write. A difference is a divergence before it, and a failed verification after it.</summary>
    private bool _hasStartedCopying;

    /// <summary>Whether any checked entity has a snapshot in the source.</summary>
    private volatile bool _sourceHasSnapshots;

    /// <summary>Whether any checked entity has a snapshot in the target.</summary>
    private volatile bool _targetHasSnapshots;

    public async Task<MigrationProgress> RunAsync(IEnumerable<string> unlistedIds)
    {
        var ids = new HashSet<string>(await source.Journal.IdsAsync(), StringComparer.Ordinal);
        ids.UnionWith(unlistedIds);
        if (ids.Count == 0) throw new InvalidOperationException("The source journal is empty. Check its connection string or topic.");
        ids.UnionWith(await target.Journal.IdsAsync());
        await ForEachAsync(ids, EntityAsync);
        if (_targetHasSnapshots && !options.AllowSnapshotLoss) await RequireSourceSnapshotsAsync(ids);
        foreach (var topic in target.Topics) await topic.OpenAsync(cancellation);

        _progress.Enter(MigrationPhase.Copying);
        _hasStartedCopying = true;
        await source.Journal.ReadAllAsync(ids, PagesPerCopy * options.PageSize, CopyAsync);

        _progress.Enter(MigrationPhase.Verifying);
        ids.UnionWith(_entities.Keys);
        ids.UnionWith(await source.Journal.IdsAsync());
        await ForEachAsync(ids, FinishAsync);
        return _progress.Enter(MigrationPhase.Finished);
    }

    private Task ForEachAsync(HashSet<string> ids, Func<string, Task> handle)
    {
        _progress.Update(progress => progress with { Entities = ids.Count });
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = ParallelEntities, CancellationToken = cancellation };
        return Parallel.ForEachAsync(ids, parallel, async (id, _) =>
        {
            await handle(id);
            _progress.Update(static progress => progress with { FinishedEntities = progress.FinishedEntities + 1 });
        });
    }

    /// <summary>Checks an entity when it is first seen, which is after the first phase if the source has created it since.</summary>
    private async Task<Entity> EntityAsync(string id)
    {
        if (_entities.TryGetValue(id, out var known)) return known;
        var highest = (await target.Journal.RangeAsync(id)).Highest;
        var snapshot = await LoadAsync(target, id);
        if (highest > 0 || snapshot is not null) await CheckAsync(id, highest, snapshot);
        return _entities[id] = new(highest);
    }

    /// <param name="highest">The entity's highest sequence number in the target.</param>
    /// <param name="snapshot">The entity's latest snapshot in the target.</param>
    private async Task CheckAsync(string id, long highest, SelectedSnapshot? snapshot)
    {
        var range = await source.Journal.RangeAsync(id);
        if (highest > range.Highest)
            throw Mismatch(id, $"its highest sequence number is {highest} in the target, but {range.Highest} in the source");
        await CompareAsync(id, range.First, highest);
        if (snapshot is null) return;
        _targetHasSnapshots = true;
        var original = await LoadAsync(source, id);
        if (original is not null) _sourceHasSnapshots = true;
        RequireReplaceable(id, snapshot, original, range);
    }

    /// <summary>An entity that has nothing but a snapshot looks erased if the snapshot store is the wrong one.</summary>
    private async Task RequireSourceSnapshotsAsync(HashSet<string> ids)
    {
        foreach (var id in ids)
            if (_sourceHasSnapshots || await LoadAsync(source, id) is not null) return;
        throw new InvalidOperationException(
            "The source has no snapshots, but the target has some. Nothing was written. Check the connection string or topic of the "
            + $"source's snapshot store. If all its snapshots were deleted on purpose, set {nameof(MigrationOptions.AllowSnapshotLoss)}.");
    }

    /// <summary>Fails if the target's snapshot may hold state that the source's events and snapshot can't restore.</summary>
    /// <param name="range">The entity's range in the source.</param>
    private void RequireReplaceable(string id, SelectedSnapshot existing, SelectedSnapshot? original, SequenceRange range)
    {
        if (options.AllowSnapshotLoss) return;
        var number = existing.Metadata.SequenceNr;
        if (original is null ? range.Highest == 0 : number > original.Metadata.SequenceNr || EventComparer.IsNewer(existing, original))
            throw Mismatch(id, $"the target has snapshot {number}, which is newer than any in the source ({SnapshotRemedy})");
        if (original is null && range.First > 1 && !range.IsEmpty)
            throw Mismatch(id,
                $"the source is missing snapshot {number}, and the events before {range.First} have been deleted ({SnapshotRemedy})");
    }

    private async Task CopyAsync(List<MigratedEvent> events)
    {
        var runs = new List<EventRun>();
        var copied = 0;
        foreach (var each in events)
        {
            if (!_entities.TryGetValue(each.PersistenceId, out var entity)) entity = await EntityAsync(each.PersistenceId);
            if (each.SequenceNr <= entity.Highest) continue;
            if (runs.Count == 0 || runs[^1].PersistenceId != each.PersistenceId) runs.Add(new(entity.Highest, []));
            runs[^1].Events.Add(each);
            entity.Highest = each.SequenceNr;
            copied++;
        }
        await target.Writer.AppendAsync(runs);
        _progress.Update(progress => progress with
        {
            ReadEvents = progress.ReadEvents + events.Count,
            CopiedEvents = progress.CopiedEvents + copied,
        });
    }

    private async Task FinishAsync(string id)
    {
        var entity = await EntityAsync(id);
        // The snapshot is loaded first, so that it includes no event beyond the range.
        var snapshot = await LoadAsync(source, id);
        var wanted = await source.Journal.RangeAsync(id);
        var actual = await CopyDeletionsAsync(id, wanted);
        if (actual.Highest < entity.Highest || actual.Highest > wanted.Highest)
            throw Mismatch(id, $"its highest sequence number is {actual.Highest} in the target, but {wanted.Highest} in the source");
        if (!actual.IsEmpty && actual.First < wanted.First) throw Mismatch(id, $"the target did not delete event {actual.First}");
        await CompareAsync(id, Math.Max(wanted.First, entity.Checked + 1), actual.Highest);
        if (actual.Highest < wanted.Highest)
        {
            _progress.Update(static progress => progress with { EntitiesBehind = progress.EntitiesBehind + 1 });
            return;
        }
        await CopySnapshotAsync(id, snapshot, wanted);
        if ((snapshot?.Metadata.SequenceNr ?? 0) < wanted.First - 1) ReportMissingSnapshot(id);
    }

    private void ReportMissingSnapshot(string id) => _progress.Update(progress => progress with
    {
        EntitiesMissingSnapshot = progress.EntitiesMissingSnapshot + 1,
        IdsMissingSnapshot = [.. progress.IdsMissingSnapshot.Append(id).Take(MaxReportedIds)],
    });

    /// <returns>The entity's range in the target afterwards.</returns>
    private async Task<SequenceRange> CopyDeletionsAsync(string id, SequenceRange wanted)
    {
        var actual = await target.Journal.RangeAsync(id);
        if (wanted.IsEmpty && actual.Highest < wanted.Highest) await target.Writer.SkipToAsync(id, wanted.Highest);
        else if (!actual.IsEmpty && actual.First < wanted.First) await target.Journal.DeleteAsync(id, wanted.First - 1);
        else return actual;
        return await target.Journal.RangeAsync(id);
    }

    private async Task CopySnapshotAsync(string id, SelectedSnapshot? snapshot, SequenceRange range)
    {
        if (target.Snapshots is not { } store) return;
        if (await store.LoadAsync(id) is { } existing)
        {
            RequireReplaceable(id, existing, snapshot, range);
            // Some stores ignore the lower bound of a deletion, so newer snapshots can't be deleted selectively.
            if (snapshot is null || existing.Metadata.SequenceNr > snapshot.Metadata.SequenceNr) await store.DeleteAllAsync(id);
            else if (comparer.Difference(snapshot, existing) is null)
            {
                await DeleteOlderSnapshotsAsync(store, snapshot); // The previous run may have been killed before this step.
                return;
            }
        }
        if (snapshot is null) return;
        await store.SaveAsync(snapshot);
        if (comparer.Difference(snapshot, await store.LoadAsync(id)) is { } difference) throw Mismatch(id, difference);
        await DeleteOlderSnapshotsAsync(store, snapshot);
        _progress.Update(static progress => progress with { CopiedSnapshots = progress.CopiedSnapshots + 1 });
    }

    /// <summary>Earlier runs have copied them, and the source may have deleted them since.</summary>
    private Task DeleteOlderSnapshotsAsync(SnapshotPlugin store, SelectedSnapshot latest) => target.KeepsOlderSnapshots
        ? Task.CompletedTask
        : store.DeleteBeforeAsync(latest.Metadata.PersistenceId, latest.Metadata.SequenceNr);

    private async Task CompareAsync(string id, long from, long to)
    {
        for (; from <= to; from += options.PageSize)
        {
            var last = Math.Min(to, from + options.PageSize - 1);
            var expected = await source.Journal.ReadAsync(id, from, last);
            var actual = await target.Journal.ReadAsync(id, from, last);
            if (expected.Count != actual.Count)
            {
                // The source may have deleted events since its range was read.
                var first = (await source.Journal.RangeAsync(id)).First;
                expected.RemoveAll(each => each.SequenceNr < first);
                actual.RemoveAll(each => each.SequenceNr < first);
            }
            if (comparer.Difference(expected, actual) is { } difference) throw Mismatch(id, difference);
            _progress.Update(progress => progress with { VerifiedEvents = progress.VerifiedEvents + expected.Count });
        }
    }

    private static async Task<SelectedSnapshot?> LoadAsync(MigrationStore store, string id) =>
        store.Snapshots is { } snapshots ? await snapshots.LoadAsync(id) : null;

    private JournalMismatchException Mismatch(string id, string difference) => new(
        id,
        _hasStartedCopying
            ? $"Verification of '{id}' failed: {difference}. Don't use the target."
            : $"The target has diverged from the source at '{id}': {difference}. Nothing was written. "
                + "Check the direction of the migration, or use an empty target.");

    /// <param name="highest">The entity's highest sequence number in the target before this run.</param>
    private sealed class Entity(long highest)
    {
        /// <summary>The events up to this number were compared before the copying began.</summary>
        public long Checked { get; } = highest;

        /// <summary>The highest sequence number that the target has, or that is being written to it.</summary>
        public long Highest { get; set; } = highest;
    }
}
