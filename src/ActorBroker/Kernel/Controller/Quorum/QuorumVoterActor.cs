using System.Globalization;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using Akka.Actor;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Controller.Quorum;

/// <summary>The settings and dependencies of a <see cref="QuorumVoterActor"/>.</summary>
/// <param name="Folder">The folder of the journal.</param>
/// <param name="NewDisk">Draws a number that no disk had before.</param>
internal sealed record VoterParts(
    BrokerId Self, ILogFileSystem Files, string Folder, Func<UInt128> NewDisk, QuorumLimits Limits, TimeProvider Time,
    ILogger Log)
{
    /// <summary>Called when the journal is damaged or can't be opened. Set only for a sole voter, which has no peer to repair or replace
    /// its journal.</summary>
    public Action<Exception>? OpenFailed { get; init; }

    /// <summary>True if the configuration names other nodes. A sole voter then waits for a repair of damaged entries instead of failing,
    /// because these may have added another voter.</summary>
    public bool HasOtherNodes { get; init; }

    /// <summary>Receives the voters of the log. It is null if the broker has no cluster.</summary>
    public KnownVoters? Known { get; init; }

    /// <summary>The time between two verifications of the journal's files, or null for none.</summary>
    public TimeSpan? ScrubInterval { get; init; }
}

/// <summary><c>/user/controller-voter</c>: runs <see cref="QuorumVoter"/> on a <see cref="VoterStore"/>. Each broker has this actor,
/// because the controller may add any broker to the voters. It creates no file before its first request. Everything that it acknowledges is
/// durable. When a disk operation fails, for example because the disk is full, the voter ignores all requests for a while
/// (<see cref="DiskBackoff"/>), then reads the journal again and continues. The leader retries its requests.</summary>
internal sealed class QuorumVoterActor : ReceiveActor, IWithTimers
{
    public const string Name = "controller-voter";

    /// <summary>The voter has its own dispatcher, because its thread may wait for a disk.</summary>
    public const string Dispatcher = "voter-dispatcher";

    private static readonly TimeSpan ScrubRetryDelay = TimeSpan.FromMinutes(1);

    private readonly VoterParts _parts;
    private readonly DiskBackoff _backoff = new();
    private readonly long _started;
    private (VoterStore Store, QuorumVoter Voter)? _open;
    private bool _isConfirmed;

    /// <summary>True if the state of the current journal has been logged, so that retries on a failing disk don't repeat it.</summary>
    private bool _hasLoggedState;

    /// <summary>The flushed end of the log before the last failure, or null if it is unknown.</summary>
    private Offset? _durableEnd;

    /// <summary>True from a failed flush until the journal is open again.</summary>
    private bool _hasFailedFlush;

    /// <summary>True from the report of damage until the report of its repair.</summary>
    private bool _isDamaged;

    /// <summary>The last fork that was logged, because the leader retries its request.</summary>
    private VoterEffect.Forked? _fork;

    private sealed record Scrub;

    public static Props Props(VoterParts parts) =>
        Akka.Actor.Props.Create(() => new QuorumVoterActor(parts)).WithDispatcher(Dispatcher);

    public QuorumVoterActor(VoterParts parts)
    {
        _parts = parts;
        _started = parts.Time.GetTimestamp();
        Receive<QuorumRequest>(Handle);
        Receive<Scrub>(_ => ScrubJournal());
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override void PreStart()
    {
        if (_parts.Known is not null) Handle(null);
        if (_parts.ScrubInterval is { } interval) Timers.StartPeriodicTimer(new Scrub(), new Scrub(), interval);
    }

    protected override void PostStop() => _open?.Store.Dispose();

    private TimeSpan Now => _parts.Time.GetElapsedTime(_started);

    private long NowMs => _parts.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>An empty file that exists if this voter has ever set a corrupt journal aside.</summary>
    private string CorruptionMarker => $"{_parts.Folder}-was-corrupt";

    /// <param name="request">The request, or null to only read the journal if there is one.</param>
    private void Handle(QuorumRequest? request)
    {
        if (_backoff.IsPausing(Now)) return;
        try
        {
            if (request is null && !_parts.Files.DirectoryExists(_parts.Folder)) return;
            var (store, voter) = _open ??= Open();
            if (request is not null && voter.IsReplacedBy(request))
            {
                _open = null;
                store.Dispose();
                RenameFolder("replaced", newName => Log.OutdatedJournal(_parts.Log, _parts.Folder, newName));
                _open = Open();
                (store, voter) = _open.Value;
            }
            if (request is not null) voter.Receive(request);
            RunEffects(store, voter);
            _parts.Known?.SetOwnLog(voter.Voters, voter.Tail);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            Pause(e);
        }
    }

    private void ScrubJournal()
    {
        if (_open is not var (store, voter)) return;
        try
        {
            foreach (var file in store.Scrub(voter)) Log.JournalRepaired(_parts.Log, Path.Combine(_parts.Folder, file));
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e))
        {
            // The journal stays open, because memory may have its only intact copy. A failed disk also fails the next request.
            Log.JournalScrubFailed(_parts.Log, e, _parts.Folder);
            Timers.StartSingleTimer(nameof(ScrubRetryDelay), new Scrub(), ScrubRetryDelay);
        }
    }

    /// <summary>Keeps the files of the closed journal under another name, so that the voter continues with an empty disk.</summary>
    /// <param name="report">Logs the new name. It is called before the flush, which may fail.</param>
    private void RenameFolder(string reason, Action<string> report)
    {
        var newName = string.Create(CultureInfo.InvariantCulture, $"{_parts.Folder}-{reason}-{NowMs}");
        _parts.Files.RenameDirectory(_parts.Folder, newName);
        _durableEnd = null;
        _isConfirmed = false;
        _hasLoggedState = false;
        _isDamaged = false;
        report(newName);
        _parts.Files.FlushDirectory(Path.GetDirectoryName(_parts.Folder)!); // Otherwise a power cut could undo the replacement.
    }

    /// <summary>Closes the journal, because the disk may lack changes that the voter has in memory.</summary>
    private void Pause(Exception cause)
    {
        if (_open is var (store, _))
        {
            _durableEnd = store.DurableEnd ?? _durableEnd;
            store.Abandon();
        }
        else _parts.OpenFailed?.Invoke(cause);
        _open = null;
        _hasFailedFlush |= LogStorageException.IsFailedFlush(cause);
        if (!_backoff.Failed(Now)) return;
        if (LogStorageException.IsFull(cause)) Log.NoRoom(_parts.Log, _parts.Folder, cause.Message);
        else Log.DiskFailed(_parts.Log, cause, _parts.Folder);
    }

    private void RunEffects(VoterStore store, QuorumVoter voter)
    {
        var hasStored = false;
        while (voter.TryTakeEffect(out var effect))
        {
            if (effect is VoterEffect.Send(_, var answer))
            {
                store.Flush();
                Sender.Tell(answer);
            }
            else if (effect is VoterEffect.Forked fork)
            {
                if (fork.Leader != _fork?.Leader) Log.JournalForked(_parts.Log, _parts.Folder, fork.Leader, fork.At, voter.Committed);
                _fork = fork;
            }
            else
            {
                store.Run(effect);
                hasStored = true;
                if (effect is not VoterEffect.SaveMeta(var meta) || meta.IsConfirmed == _isConfirmed) continue;
                _isConfirmed = meta.IsConfirmed;
                if (_isConfirmed) Log.VoterCounts(_parts.Log, _parts.Self);
            }
        }
        store.Flush();
        if (hasStored && _backoff.Succeeded()) Log.DiskWorksAgain(_parts.Log, _parts.Folder);
        if (!_isDamaged || voter.Damage is not null) return;
        _isDamaged = false;
        Log.JournalIntactAgain(_parts.Log, _parts.Folder);
    }

    private (VoterStore, QuorumVoter) Open()
    {
        try
        {
            return OpenFolder();
        }
        catch (InvalidDataException e) when (_parts.OpenFailed is null)
        {
            // The marker comes first, so that a crash or a full disk after the rename can't make this voter look new.
            WholeFile.Write(_parts.Files, CorruptionMarker, [], durable: true);

            // As after the loss of a disk, the voter gets a new disk number, so its vote does not count until it has the journal again.
            RenameFolder("damaged", newName => Log.DamagedJournal(_parts.Log, e, _parts.Folder, newName));
            return OpenFolder();
        }
    }

    private (VoterStore, QuorumVoter) OpenFolder()
    {
        // While the disk fails, each attempt would log the same recovery.
        var store = VoterStore.Open(
            _parts.Files, _parts.Folder, () => NowMs, _backoff.HasFailed ? NullLogger.Instance : _parts.Log, _hasFailedFlush,
            hasPeers: _parts.OpenFailed is null);
        try
        {
            if (_durableEnd is { } end) store.TruncateTo(end);
            var voter = Load(store);
            RunEffects(store, voter);
            _hasFailedFlush = false;
            return (store, voter);
        }
        catch // The folder must be unlocked for the next attempt.
        {
            store.Abandon();
            throw;
        }
    }

    private QuorumVoter Load(VoterStore store)
    {
        var hadCorruptJournal = _parts.Files.FileExists(CorruptionMarker);
        var stored = store.Load();
        var voter = stored is null
            ? new QuorumVoter(_parts.Self, _parts.NewDisk(), _parts.Limits) { HadCorruptJournal = hadCorruptJournal }
            : new QuorumVoter(_parts.Self, stored, _parts.NewDisk, _parts.Limits) { HadCorruptJournal = hadCorruptJournal };
        if (_parts.OpenFailed is not null && ((_parts.HasOtherNodes ? null : voter.Damage?.ToString()) ?? voter.Forgotten) is { } damage)
            throw new InvalidDataException(
                $"The controller journal in {_parts.Folder} has no other copy, and {damage}. Restore the data directories from a backup, "
                + "or see what would be lost by running: actorbroker cluster recover");
        LogState(stored, voter);
        _isConfirmed = voter.Meta.IsConfirmed;
        return voter;
    }

    private void LogState(StoredVoter? stored, QuorumVoter voter)
    {
        if (!_hasLoggedState)
        {
            if (stored is null) Log.VoterIsNew(_parts.Log);
            else Log.VoterOpened(_parts.Log, stored.Entries.Length, stored.LogEnd);
            _hasLoggedState = true;
        }
        if (voter.Forgotten is { } reason) Log.VoterHasForgotten(_parts.Log, _parts.Folder, reason);
        if (_isDamaged || voter.Damage is not { } damage) return;
        _isDamaged = true;
        Log.JournalNeedsRepair(_parts.Log, _parts.Folder, damage);
    }
}
