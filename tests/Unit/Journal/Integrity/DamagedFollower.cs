using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Journal.Compaction;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

/// <summary>A follower's log that is damaged and repaired at random. Its superblock and its leader stay intact.</summary>
internal sealed class DamagedFollower : IDisposable
{
    private const long Now = TestBatch.Time;
    private const int Rounds = 3;

    private readonly TestDisk _disk = new();
    private readonly Random _random;
    private readonly LogConfig _config;
    private readonly ModelLeader _leader;
    private readonly RandomDamage _damage;
    private PartitionLog _log;

    /// <summary>What the superblock has. It may lag behind the log.</summary>
    private LogCheckpoint _checkpoint;

    public DamagedFollower(Random random)
    {
        _random = random;
        _config = new()
        {
            SegmentBytes = random.GetItems([400, 1000, 4000], 1)[0],
            CleanupCompact = random.Next(2) == 0,
            MinCleanableDirtyRatio = 0,
            DeleteRetentionMs = 0,
            HasKeyIndex = random.Next(2) == 0,
            FlushMessages = random.Next(3) == 0 ? long.MaxValue : 1,
            RetentionMs = -1,
            IsReplicated = true,
        };
        _leader = new(_config, random);
        _damage = new(_disk, random);
        _log = _disk.Open(_config);
    }

    private enum Stop
    {
        Clean,
        Kill,
        PowerCut,
        TearingPowerCut,
    }

    public List<string> History { get; } = [];

    public void Run()
    {
        for (var round = 1; round <= Rounds; round++)
        {
            for (var steps = 1 + _random.Next(15); steps > 0; steps--) Work();
            Fetch();
            if (_random.Next(3) > 0) _checkpoint = _log.Checkpoint;
            var isDamaged = _random.Next(3) == 0;
            if (isDamaged) DamageWhileOpen();
            else if (_random.Next(2) == 0) WorkWithFailures();
            Restart(faults: _random.Next(4), knowsDamage: !isDamaged);
            if (_random.Next(3) == 0) CutPowerWhileHealing();
            if (round == Rounds && _random.Next(2) == 0)
            {
                AcceptLoss();
                return;
            }
            Heal();
            CheckHealed();
            if (_random.Next(2) == 0) continue;
            Restart(faults: 0, knowsDamage: true);
            if (_config.HasFlushRule && !_damage.HasHitManifest) Assert.Null(_log.Damage.LostTail);
            else Heal();
            CheckHealed();
        }
    }

    public void Dispose()
    {
        _log.Dispose();
        _leader.Dispose();
    }

    private static bool Compact(PartitionLog log, PartitionLog other)
    {
        log.Compaction.CleanedByOthers = other.Compaction.CleanedUpTo;
        return log.Compact();
    }

    private void Work()
    {
        switch (_random.Next(10))
        {
            case < 4:
                for (var count = 1 + _random.Next(12); count > 0; count--) _leader.Append();
                break;
            case 4:
                Fetch();
                _checkpoint = _log.Checkpoint;
                break;
            case 5: Compact(_leader.Log, _log); break;
            case 6 when Compact(_log, _leader.Log): Note("compacted"); break;
            case 7: TakeBackup(); break;
            case 8: LeadBriefly(); break;
            case 9 when _random.Next(3) == 0: DeleteRecords(); break;
            default: break;
        }
    }

    private void TakeBackup()
    {
        _damage.TakeBackup();
        Note("backup");
    }

    /// <summary>Writes records that the next leader doesn't have.</summary>
    private void LeadBriefly()
    {
        Fetch();
        var epoch = _leader.Epoch + 1;
        _leader.Epoch += 2;
        _leader.Append();
        for (var count = _random.Next(5); count > 0; count--) _log.Append(CompactionKit.Batch(("x", "lost")), epoch);
        _log.Flush();
        Note($"led in epoch {epoch}");
        if (_random.Next(2) == 0) TakeBackup();
    }

    private void DeleteRecords()
    {
        Fetch();
        var start = new Offset(_random.NextInt64(_log.LogEndOffset.Value + 1));
        _leader.Log.AdvanceLogStart(start, Now);
        _log.AdvanceLogStart(start, Now);
        Note("deleted records");
    }

    private void Fetch()
    {
        var leader = _leader.Log;
        TruncateDivergentTail();
        var removed = leader.Compaction.RemovedBelow;
        var missesRemovals = _log.LogEndOffset < removed && (_log.Compaction.RemovedBelow < removed || !_log.FirstOpenTransaction.IsNone);
        if (_log.LogEndOffset < leader.LogStartOffset || _log.LogStartOffset > leader.LogStartOffset || missesRemovals)
            _log.ResetTo(leader.LogStartOffset, Now);
        while (_log.LogEndOffset < leader.LogEndOffset)
        {
            using var range = leader.Read(_log.LogEndOffset.Value, maxBytes: 1 + _random.Next(1000));
            var bytes = range.ToArray();
            if (_log.LogEndOffset == leader.LogStartOffset)
                _log.ResetTo(Offset.Min(TestBatch.Header(bytes).BaseOffset, _log.LogEndOffset), Now);
            Assert.True(_log.TryStageFromLeader(bytes, Now) || Unknowable(_damage.MayHideGap), "the follower can't continue its log");
            _log.WriteStaged(Now);
            _log.Compaction.AdvanceRemovedBelow(removed);
            if (_log.Flushes.IsDue(Now)) _log.Flush();
        }
        if (_log.Flushes.IsDue(Now)) _log.Flush();
        _log.HighWatermark = _log.LogEndOffset;
        _log.AdvanceLogStart(leader.LogStartOffset, Now);
    }

    private void TruncateDivergentTail()
    {
        for (var before = Offset.None; !_log.LastEpoch.IsNone && _log.LogEndOffset != before;)
        {
            before = _log.LogEndOffset;
            var shared = _leader.Log.EndOffsetForEpoch(_log.LastEpoch);
            if (shared.EndOffset >= before && shared.Epoch == _log.LastEpoch) return;
            var own = _log.EndOffsetForEpoch(shared.Epoch).EndOffset;
            _log.TruncateTo(Offset.Max(Offset.Min(shared.EndOffset, own), _log.LogStartOffset), Now);
        }
    }

    private void DamageWhileOpen()
    {
        History.Add($"while open, {_damage.Inflict(isOpen: true)}");
        try
        {
            for (var steps = _random.Next(4); steps > 0; steps--) Work();
            CheckServed(_log.HighWatermark);
            if (_random.Next(2) == 0) Heal();
        }
        catch (IOException e)
        {
            Note(e.Message); // The broker opens the log again.
        }
    }

    /// <summary>Other processes use some files, or renames fail. That leaves files that the log could not rename or remove.</summary>
    private void WorkWithFailures()
    {
        var suffix = _random.GetItems([SegmentName.Log, SegmentName.Frames, SegmentName.Producers, ".1", ""], 1)[0];
        var isDiskFull = _random.Next(3) == 0;
        var calls = _random.Next(30);
        _disk.Files.FailRename = _ => isDiskFull && calls < 0;
        _disk.Files.Fault = path => path.EndsWith(suffix, StringComparison.Ordinal) && calls-- <= 0 && !isDiskFull && _random.Next(3) == 0
            ? SharingViolations.InUse(path)
            : null;
        for (var steps = 1 + _random.Next(6); steps > 0 && !_log.IsOffline; steps--)
            if (Record.Exception(Work) is { } failure) Note(Assert.IsAssignableFrom<IOException>(failure).Message);
        _disk.Files.Fault = null;
        _disk.Files.FailRename = null;
        _checkpoint = _log.Checkpoint;
    }

    /// <param name="knowsDamage">False if files may have been damaged while the log was open.</param>
    private void Restart(int faults, bool knowsDamage)
    {
        var served = knowsDamage && !_log.IsOffline ? Served(isCommitted: false) : [];
        var stop = _random.GetItems(Enum.GetValues<Stop>(), 1)[0];
        var kept = stop >= Stop.PowerCut ? _log.RecoveryPoint : _log.LogEndOffset;
        served.RemoveAll(record => record.Offset >= kept);
        var homes = served.ToDictionary(record => record, record => _log.Segments.Of(record.Offset));
        if (Record.Exception(() => _log.Close(clean: stop == Stop.Clean)) is { } failure) Assert.IsAssignableFrom<IOException>(failure);
        _log.Dispose();
        if (stop >= Stop.PowerCut) _disk.Files.CutPower(stop == Stop.PowerCut ? null : _random);
        Note($"{stop}");
        History.Add(string.Join(' ', _disk.Names()));
        var files = _damage.Copy();
        for (; faults > 0; faults--) History.Add(_damage.Inflict(isOpen: false));
        var intact = _damage.Copy().Where(file => files.GetValueOrDefault(file.Key)?.SequenceEqual(file.Value) == true)
            .Select(file => file.Key).Where(path => _disk.Files.UnreadableRangeOf(path) is null).ToHashSet();
        var promised = _checkpoint.HighWatermark;
        Open(promised);
        var discarded = served.FindAll(record => record.Offset < promised && intact.Contains(homes[record].Path)
            && record.Offset >= _log.LogStartOffset && (_log.Damage.Contains(record.Offset) || record.Offset >= _log.LogEndOffset));
        // Without a manifest and a frame, nothing confirms the epoch of a segment's last batch. Old frames or epochs contradict it.
        if (_damage.HasHitManifest)
            discarded.RemoveAll(record => record.Offset + ModelLeader.MaxRecords >= Offset.Min(homes[record].EndOffset, kept)
                || !intact.Contains(homes[record].Frames.Shared.Path));
        Assert.True(
            discarded.Count == 0 || _damage.HasOldFrames || _damage.MayHideTruncation,
            $"discarded from intact segments: {string.Join(',', discarded.Select(record => record.Offset))}");
    }

    private void CutPowerWhileHealing()
    {
        var calls = _random.Next(100);
        _disk.Files.PowerFails = () => calls-- == 0;
        _log.AcknowledgeLostTail();
        var checkpoint = _log.Checkpoint;
        Heal();
        _log.Dispose();
        _disk.Files.CutPower(_random);
        History.Add("the power failed while the log was repaired");
        _checkpoint = checkpoint;
        // The follower of a compacted log may have begun to copy the whole log again.
        Open(promised: _config.CleanupCompact ? Offset.Zero : checkpoint.HighWatermark);
    }

    private void Open(Offset promised)
    {
        _log = _disk.Open(_config, _checkpoint);
        Note($"opened with {_checkpoint}");
        if (_random.Next(2) == 0) _log.Scrub();
        CheckServed(promised);
        _checkpoint = _log.Checkpoint;
    }

    private void Heal()
    {
        _log.AcknowledgeLostTail();
        Fetch();
        for (var pass = 0; pass < 3; pass++)
        {
            _log.Scrub(includesDeleted: true);
            _log.RepairFrom(_leader.Log);
            if (_log.HasBadPrefix && !_log.Damage.IsStale && _log.Segments.All[0].EndOffset > _log.LogStartOffset) _log.DropPrefix();
            _log.ApplyRetention(Now);
        }
        _checkpoint = _log.Checkpoint;
        Note("repaired");
    }

    private void AcceptLoss()
    {
        _log.Scrub();
        var before = Served(isCommitted: false);
        EmptyBatches.ReplaceDamage(_log, Now);
        _log.ApplyRetention(Now);
        Note("accepted the loss");
        CheckIntact();
        Assert.Empty(before.Except(Served(isCommitted: false)));
        if (_leader.Producers <= 1) CheckCommitted(Served(isCommitted: true)); // Otherwise the lost offsets may be too few for the markers.
    }

    private void CheckHealed()
    {
        CheckIntact();
        Assert.Equal(_leader.Log.LogEndOffset, _log.LogEndOffset);
        _log.HighWatermark = _log.LogEndOffset;
        CheckServed(_log.LogEndOffset);
        var stable = _log.LastStableOffset(_log.HighWatermark);
        var isStuck = !_log.FirstOpenTransaction.IsNone && _leader.Log.FirstOpenTransaction.IsNone;
        Assert.True(!isStuck || Unknowable(_damage.MayHideAbort), $"a transaction stays open at {stable}");
        var hidden = _leader.Needed.Where(record => record.Offset < stable).Except(Served(isCommitted: true)).ToList();
        Assert.True(hidden.Count == 0 || Unknowable(_damage.MayHideAbort), $"hidden as aborted: {string.Join(',', hidden)}");
    }

    private void CheckIntact()
    {
        _log.Scrub();
        Assert.True(_log.Corrupt() is [] || Unknowable(_damage.HasHitManifest), $"corrupt: {string.Join(',', _log.Corrupt())}");
        Assert.False(_log.Damage.IsStale, "the aborted transactions are not rebuilt");
    }

    /// <param name="promised">The log must have, or report as lost, all records below this offset.</param>
    private void CheckServed(Offset promised)
    {
        var served = Served(isCommitted: false);
        var foreign = served.FindAll(record => !_leader.HasWritten(record));
        Assert.True(foreign.Count == 0 || Unknowable(_damage.MayHideTruncation), $"never committed: {string.Join(',', foreign)}");

        var lost = _log.Damage.LostTail;
        var reportedEnd = lost is null ? _log.LogEndOffset : Offset.Max(lost.Committed, lost.Flushed);
        var missing = _leader.Needed.Except(served).Select(record => record.Offset)
            .Where(offset => offset >= _log.LogStartOffset && !_log.Damage.Contains(offset))
            .Where(offset => offset < _log.HighWatermark || (offset >= reportedEnd && offset < promised)).ToList();
        Assert.True(missing.Count == 0 || Unknowable(_damage.MayHideGap), $"silent gap: {string.Join(',', missing)}");

        CheckCommitted(Served(isCommitted: true));
        if (_config.HasKeyIndex) CheckKey($"{_random.Next(ModelLeader.Keys)}");
    }

    private void CheckKey(string key)
    {
        if (_log.ServedOf(key) is not { } found) return;
        Assert.All(found, record => Assert.True(_leader.HasWritten(record), $"{record} was never committed"));
        CheckCommitted(found);
        var readable = new OffsetRange(_log.LogStartOffset, _log.LastStableOffset(_log.HighWatermark));
        var missing = _leader.Needed.Where(record => record.Key == key && readable.Contains(record.Offset)).Except(found).ToList();
        Assert.True(missing.Count == 0 || Unknowable(_damage.MayHideAbort), $"the key lacks {string.Join(',', missing)}");
    }

    private void CheckCommitted(List<KeyedRecord> served)
    {
        var aborted = served.FindAll(record => !_leader.IsCommitted(record.Offset));
        Assert.True(aborted.Count == 0 || Unknowable(_damage.MayHideAbort), $"aborted: {string.Join(',', aborted)}");
    }

    /// <summary>Ends the case if the damage can explain a wrong result.</summary>
    private static bool Unknowable(bool isPossible) => isPossible ? throw new UnknowableDamage() : false;

    private List<KeyedRecord> Served(bool isCommitted) => _log.Served(_leader.Log.LogStartOffset, isCommitted);

    private void Note(string what) => History.Add(
        $"{what}: {_log.LogStartOffset}..{_log.LogEndOffset}, high watermark {_log.HighWatermark}, "
        + $"corrupt [{string.Join(',', _log.Corrupt())}], stale from {_log.Damage.StaleFrom}, {_log.Damage.LostTail}");

    /// <summary>An outcome that the guarantees list under "What no broker can know".</summary>
    public sealed class UnknowableDamage : Exception;
}
