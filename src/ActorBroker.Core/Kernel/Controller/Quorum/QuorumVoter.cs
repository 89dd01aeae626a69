using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>
/// A voter in the metadata quorum: one broker's copy of the controller journal, and its vote. This class has no clock or I/O: the shell
/// takes the effects of each step with <see cref="TryTakeEffect"/>.
/// </summary>
/// <remarks>
/// <list type="table">
/// <listheader><term>state of the disk</term><description>transitions</description></listheader>
/// <item><term>new: its vote does not count</term><description>a committed entry that records the disk →
/// confirmed</description></item>
/// <item><term>confirmed, or founding</term><description>the leader finds acknowledged entries missing → new, with another number.
/// A disk that is lost comes back as a new one too, and so does one that can't tell what it has lost</description></item>
/// </list>
/// <list type="table">
/// <listheader><term>request</term><description>reaction</description></listheader>
/// <item><term>of a lower epoch, or of another candidate in the same epoch</term><description>refused</description></item>
/// <item><term>of a higher epoch</term><description>the voter votes for the candidate, and then handles the
/// request</description></item>
/// <item><term>entries that follow corrupt ones</term><description>the voter asks for the corrupt ones first</description></item>
/// <item><term>entries or a snapshot that contradict committed entries</term><description>ignored, with
/// <see cref="VoterEffect.Forked"/></description></item>
/// </list>
/// Invariants: the epoch of the vote never decreases; committed entries never change; one candidate is accepted in each epoch. What
/// the vote of a new disk means is at <see cref="VoterSet"/>.
/// </remarks>
internal sealed class QuorumVoter
{
    private readonly BrokerId _self;
    private readonly QuorumLimits _limits;
    private readonly QuorumLog _log = new();
    private readonly SnapshotParts _snapshot = new();
    private readonly Queue<VoterEffect> _effects = new();

    /// <summary>A voter with an empty disk.</summary>
    /// <param name="disk">An id that no other disk ever has, for example a random number.</param>
    public QuorumVoter(BrokerId self, UInt128 disk, QuorumLimits limits)
    {
        _self = self;
        _limits = limits;
        Meta = VoterMeta.New(disk);
        _effects.Enqueue(new VoterEffect.SaveMeta(Meta));
    }

    /// <summary>A voter that starts again; see <see cref="VoterStartup"/>.</summary>
    /// <param name="newDisk">Draws an id that no other disk ever has.</param>
    /// <exception cref="InvalidDataException">The stored log is of no use.</exception>
    public QuorumVoter(BrokerId self, StoredVoter stored, Func<UInt128> newDisk, QuorumLimits limits)
    {
        _self = self;
        _limits = limits;
        var startup = new VoterStartup(self, stored, newDisk);
        _log = startup.Log;
        Forgotten = startup.Forgotten;
        Committed = Offset.Max(_log.Start, Offset.Min(stored.Committed, _log.End));
        Meta = Outlined(startup.Meta);
        // The log forgets a lost end when it changes, so the state must record the loss first. Otherwise the outline comes last.
        var hasLoss = stored.LostEnd is not null || Forgotten is not null;
        if (hasLoss) Save(Meta);
        if (startup.Cleanup is { } cleanup) _effects.Enqueue(cleanup);
        if (!hasLoss && Meta != stored.Meta) Save(Meta);
    }

    public VoterMeta Meta { get; private set; }

    /// <summary>True if this voter has ever set a corrupt journal aside.</summary>
    public bool HadCorruptJournal { get; init; }

    /// <inheritdoc cref="VoterStartup.Forgotten"/>
    public string? Forgotten { get; }

    /// <summary>Null if the journal is intact.</summary>
    public VoterDamage? Damage => Meta.LostTail is { } lost ? (_log.Damage() ?? VoterDamage.None) with { LostTail = lost } : _log.Damage();

    /// <summary>All entries before this offset are committed, as far as this voter knows.</summary>
    public Offset Committed { get; private set; }

    public LogTail Tail => _log.Tail;

    public QuorumSnapshot? Snapshot => _log.Snapshot;

    /// <summary>The newest voters in the log, committed or not, or null if the log is empty.</summary>
    public VoterSet? Voters => VotersWith(Meta);

    /// <summary>The entries after the snapshot, committed or not.</summary>
    public ImmutableArray<QuorumEntry> Entries => _log.Between(_log.Start, _log.End);

    private VoterInfo Info => new(_self, Meta.Disk, Journal, Meta.IsConfirmed, Snapshot is { IsCorrupt: true } ? Offset.Zero : _log.Start);

    private UInt128 Journal => (_log.Voters ?? Meta.Outline?.Voters)?.Journal ?? UInt128.Zero;

    public bool TryTakeEffect(out VoterEffect effect) => _effects.TryDequeue(out effect!);

    /// <summary>True if the request comes from the leader of a recovered journal, and this disk has the journal from before the recovery.
    /// The shell then passes the request to a voter with an empty disk.</summary>
    public bool IsReplacedBy(QuorumRequest request) => JournalId.Replaces(request.Journal, Journal);

    public void Receive(QuorumRequest request)
    {
        if (request.Epoch < Meta.VotedEpoch || (request.Epoch == Meta.VotedEpoch && request.From != Meta.VotedFor))
        {
            Answer(request, new QuorumResponse.Refused(Info, request.Epoch, request.Number, Meta.VotedEpoch, Meta.VotedFor));
            return;
        }
        if (request.Journal != UInt128.Zero && Journal != UInt128.Zero && request.Journal != Journal)
        {
            // This disk holds another cluster's journal, which this leader must not change.
            Answer(request, new QuorumResponse.OfOtherJournal(Info, request.Epoch, request.Number));
            return;
        }
        if (request is QuorumRequest.Fetch && request.Epoch != Meta.VotedEpoch) return; // The vote came from a disk that is now lost.
        if (request is QuorumRequest.Vote or QuorumRequest.Fetch && !request.KnowsDamage && Damage is not null) return;
        if (request.Epoch > Meta.VotedEpoch)
        {
            _snapshot.Clear(); // Another leader's snapshot may have other bytes.
            Save(Meta with { VotedEpoch = request.Epoch, VotedFor = request.From });
        }
        switch (request)
        {
            case QuorumRequest.Vote:
                Answer(request, new QuorumResponse.Voted(Info, request.Epoch, request.Number, _log.Tail, Voters)
                {
                    HasLostJournal = Voters is null && (HadCorruptJournal || Meta.Outline is not null || Damage is not null),
                });
                break;
            case QuorumRequest.Fetch fetch: Fetch(fetch); break;
            case QuorumRequest.Append append: Append(append); break;
            case QuorumRequest.Install install: Install(install); break;
            default: throw new ArgumentOutOfRangeException(nameof(request), request, "Unknown request type.");
        }
    }

    private void Fetch(QuorumRequest.Fetch fetch)
    {
        var part = fetch.Start < _log.Start
            ? SnapshotPart.Of(_log.Snapshot!, fetch.SnapshotPosition, _limits.SnapshotBytes)
            : null;
        var start = Offset.Min(Offset.Max(fetch.Start, _log.Start), _log.End);
        Answer(fetch, new QuorumResponse.Fetched(
            Info, fetch.Epoch, fetch.Number, part, start,
            part is null or { IsLast: true } ? _log.From(start, _limits.EntryBytes) : []));
    }

    private void Append(QuorumRequest.Append append)
    {
        // The run of a candidate is random, and a candidate uses each request number once, so no other disk has this id.
        if (append.RestoredDisk == Meta.Disk)
            Save(Meta with { Disk = new UInt128((ulong)append.From.Run, (ulong)append.Number), IsConfirmed = false });
        if (FirstContradicted(append) is { } contradicted)
        {
            _effects.Enqueue(new VoterEffect.Forked(append.From.Broker, contradicted));
            return;
        }
        if (FirstNeeded(append) is { } from)
        {
            Answer(append, new QuorumResponse.Diverged(Info, append.Epoch, append.Number, from));
            return;
        }
        Write(append.Start, append.Entries);
        SaveOutline();
        var end = append.Start + append.Entries.Length;
        Commit(Offset.Min(append.Committed, end));
        // A leader that has committed in its epoch knows of every entry that was committed with the lost acknowledgements.
        var hasAllCommitted = append.Committed <= end && _log.EpochBefore(append.Committed) == append.Epoch;
        if (hasAllCommitted && Meta.LostTail?.Tail.IsNewerThan(Tail) == false) Save(Meta with { LostTail = null });
        Answer(append, new QuorumResponse.Appended(Info, append.Epoch, append.Number, end));
    }

    /// <summary>Returns an offset at which the leader's log can't stem from the same history as this log, or null.</summary>
    private Offset? FirstContradicted(QuorumRequest.Append append)
    {
        var before = append.Start + -1;
        if (Contradicts(before, append.EpochBefore)) return before;
        if (append.ChecksumBefore != 0 && _log.Has(before, append.EpochBefore) && !_log[before].IsCorrupt
            && _log[before].Checksum() != append.ChecksumBefore) return before;
        for (var i = 0; i < append.Entries.Length; i++)
            if (Contradicts(append.Start + i, append.Entries[i].Epoch)) return append.Start + i;
        return null;
    }

    /// <summary>True if a committed entry has this offset, but not this epoch. Of those in the snapshot, only the last epoch is
    /// known.</summary>
    private bool Contradicts(Offset offset, Epoch epoch) =>
        offset < Committed && (offset + 1 < _log.Start ? epoch > _log.EpochBefore(_log.Start) : epoch != _log.EpochBefore(offset + 1));

    /// <summary>Returns the offset from which the voter needs the leader's entries, or null if these entries continue its log.</summary>
    private Offset? FirstNeeded(QuorumRequest.Append append)
    {
        if (append.Start > _log.End) return _log.End;
        // Entries before the start of the log are committed, hence the same on all voters.
        if (append.Start >= _log.Start && _log.EpochBefore(append.Start) != append.EpochBefore)
            return Offset.Max(_log.StartOfEpochBefore(append.Start), Committed);
        return _log.FirstCorrupt() is var (from, _) && from < append.Start ? from : null;
    }

    private void Write(Offset start, ImmutableArray<QuorumEntry> entries)
    {
        // A late request may hold entries that the log already has. These entries and all later ones stay.
        var known = 0;
        while (known < entries.Length && (start + known < _log.Start || _log.Has(start + known, entries[known].Epoch))) known++;
        Repair(start, entries[..known]);
        if (known == entries.Length) return;
        var at = start + known;
        if (at < _log.End)
        {
            Invariant.Holds(at >= Committed);
            _log.TruncateTo(at);
            LowerOutline();
            _effects.Enqueue(new VoterEffect.Truncate(at));
        }
        foreach (var entry in entries[known..]) _log.Append(entry);
        _effects.Enqueue(new VoterEffect.Write(at, entries[known..]) { Committed = Committed });
    }

    /// <param name="entries">Entries that the log has, but perhaps not intact.</param>
    private void Repair(Offset start, ImmutableArray<QuorumEntry> entries)
    {
        var end = start + entries.Length;
        while (_log.FirstCorrupt() is var (from, to) && from < end)
        {
            var intact = entries[checked((int)(from - start))..checked((int)(Offset.Min(to, end) - start))];
            for (var i = 0; i < intact.Length; i++) _log.Repair(from + i, intact[i]);
            _effects.Enqueue(new VoterEffect.Repair(from, intact));
        }
    }

    private void Install(QuorumRequest.Install install)
    {
        var part = install.Part;
        if (Contradicts(part.End + -1, part.LastEpoch))
        {
            _effects.Enqueue(new VoterEffect.Forked(install.From.Broker, part.End + -1));
            return;
        }
        if (_log.Needs(part.End))
        {
            if (_snapshot.Add(part) is not { } snapshot)
            {
                Answer(install, new QuorumResponse.Installing(
                    Info, install.Epoch, install.Number, _snapshot.End, _snapshot.Received));
                return;
            }
            Install(snapshot);
        }
        // This snapshot is too old to replace the corrupt one, and a leader of an earlier release would send it again at once.
        else if (Snapshot is { IsCorrupt: true }) return;
        Answer(install, new QuorumResponse.Appended(Info, install.Epoch, install.Number, part.End));
    }

    private void Install(QuorumSnapshot snapshot)
    {
        var continues = _log.Contains(snapshot);
        Invariant.Holds(!snapshot.IsCorrupt && (continues || snapshot.End > Committed));
        _log.Install(snapshot);
        LowerOutline();
        _effects.Enqueue(new VoterEffect.SaveSnapshot(snapshot));
        _effects.Enqueue(continues ? new VoterEffect.DropBefore(snapshot.End) : new VoterEffect.Reset(snapshot.End));
        SaveOutline();
        if (snapshot.Voters.Contains(_self, Meta.Disk)) Confirm();
        Committed = Offset.Max(Committed, snapshot.End);
    }

    /// <summary>Runs before entries are removed from the disk, so that a crash does not leave a log that is older than its
    /// outline.</summary>
    private void LowerOutline()
    {
        if (Meta.Outline is { } outline && outline.LastEpoch > Tail.LastEpoch)
            Save(Meta with { Outline = outline with { LastEpoch = Tail.LastEpoch } });
    }

    private void SaveOutline()
    {
        if (Outlined(Meta) is var outlined && outlined != Meta) Save(outlined);
    }

    /// <summary>Returns the state that fits the log. It changes only with the epoch, the voters or the snapshot, and after a
    /// loss.</summary>
    private VoterMeta Outlined(VoterMeta meta)
    {
        if (meta.LostTail?.IsCoveredBy(Tail) == true) meta = meta with { LostTail = null };
        if ((VotersWith(meta) ?? meta.Outline?.Voters) is not { } voters) return meta;
        var isCurrent = meta.Outline is { } outline && outline.LastEpoch == Tail.LastEpoch && outline.Snapshot?.End == Snapshot?.End
            && outline.Voters.IsSameAs(voters);
        return isCurrent ? meta : meta with { Outline = new(Tail.LastEpoch, voters, Snapshot?.WithoutState()) };
    }

    /// <summary>A corrupt entry may have had the newest voters.</summary>
    private VoterSet? VotersWith(VoterMeta meta) => _log.FirstCorrupt() is null ? _log.Voters : meta.Outline?.Voters ?? _log.Voters;

    private void Commit(Offset committed)
    {
        if (committed <= Committed) return;
        for (var at = Offset.Max(Committed, _log.Start); at < committed; at += 1)
            if (_log[at].Voters is { } voters && voters.Contains(_self, Meta.Disk)) Confirm();
        Committed = committed;
    }

    private void Confirm()
    {
        if (!Meta.IsConfirmed) Save(Meta with { IsConfirmed = true });
    }

    private void Save(VoterMeta meta)
    {
        Meta = meta;
        _effects.Enqueue(new VoterEffect.SaveMeta(meta));
    }

    private void Answer(QuorumRequest request, QuorumResponse answer) =>
        _effects.Enqueue(new VoterEffect.Send(request.From, answer with { Damage = Damage }));
}

/// <summary>What <see cref="QuorumVoter"/> asks its shell to do, in this order. Everything stored must be durable before a later
/// <see cref="Send"/> is sent; several steps may share one flush.</summary>
internal abstract record VoterEffect
{
    /// <summary>Asks the shell to replace the stored state atomically, once the earlier effects are durable.</summary>
    public sealed record SaveMeta(VoterMeta Meta) : VoterEffect;

    /// <summary>Asks the shell to replace the stored snapshot atomically. The log keeps its entries for now.</summary>
    public sealed record SaveSnapshot(QuorumSnapshot Snapshot) : VoterEffect;

    /// <summary>Asks the shell to delete the entries before <paramref name="Start"/>, which the snapshot has. An empty log starts
    /// there.</summary>
    public sealed record DropBefore(Offset Start) : VoterEffect;

    /// <summary>Asks the shell to delete all entries. The log then starts at <paramref name="Start"/>.</summary>
    public sealed record Reset(Offset Start) : VoterEffect;

    public sealed record Truncate(Offset End) : VoterEffect;

    /// <summary>Asks the shell to append entries to the log, which ends at <paramref name="Start"/>. A crash may leave only the first
    /// entries.</summary>
    public sealed record Write(Offset Start, ImmutableArray<QuorumEntry> Entries) : VoterEffect
    {
        /// <summary>The voter's committed offset, which is stored with the entries.</summary>
        public Offset Committed { get; init; }
    }

    /// <summary>Asks the shell to replace the log's first corrupt entries, which begin at <paramref name="Start"/>.</summary>
    public sealed record Repair(Offset Start, ImmutableArray<QuorumEntry> Entries) : VoterEffect;

    /// <summary>Reports that the leader's log has another history at this offset, so the voters that elected it had been rolled back. Only
    /// an operator can choose between the two, and until then the voter keeps its log.</summary>
    public sealed record Forked(BrokerId Leader, Offset At) : VoterEffect;

    public sealed record Send(CandidateId To, QuorumResponse Answer) : VoterEffect;
}
