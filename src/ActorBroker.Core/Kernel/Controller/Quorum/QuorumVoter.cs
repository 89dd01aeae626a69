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
/// A disk that is lost or damaged comes back as a new one too</description></item>
/// </list>
/// <list type="table">
/// <listheader><term>request</term><description>reaction</description></listheader>
/// <item><term>of a lower epoch, or of another candidate in the same epoch</term><description>refused</description></item>
/// <item><term>of a higher epoch</term><description>the voter votes for the candidate, and then handles the
/// request</description></item>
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

    /// <summary>A voter that starts again.</summary>
    public QuorumVoter(BrokerId self, StoredVoter stored, QuorumLimits limits)
    {
        _self = self;
        _limits = limits;
        Meta = stored.Meta;
        var snapshot = stored.Snapshot;
        if (snapshot is null) Invariant.Holds(stored.LogStart == Offset.Zero);
        else _log.Install(snapshot);
        Committed = _log.Start;
        Restore(stored);
    }

    public VoterMeta Meta { get; private set; }

    /// <summary>True if this voter has ever set a corrupt journal aside.</summary>
    public bool HadCorruptJournal { get; init; }

    /// <summary>All entries before this offset are committed, as far as this voter knows since it started.</summary>
    public Offset Committed { get; private set; }

    public LogTail Tail => _log.Tail;

    public QuorumSnapshot? Snapshot => _log.Snapshot;

    /// <summary>The newest voters in the log, committed or not, or null if the log is empty.</summary>
    public VoterSet? Voters => _log.Voters;

    /// <summary>The entries after the snapshot, committed or not.</summary>
    public ImmutableArray<QuorumEntry> Entries => _log.Between(_log.Start, _log.End);

    private VoterInfo Info => new(_self, Meta.Disk, Journal, Meta.IsConfirmed, _log.Start);

    private UInt128 Journal => _log.Voters?.Journal ?? UInt128.Zero;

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
        if (request.Epoch > Meta.VotedEpoch)
        {
            _snapshot.Clear(); // Another leader's snapshot may have other bytes.
            Save(Meta with { VotedEpoch = request.Epoch, VotedFor = request.From });
        }
        switch (request)
        {
            case QuorumRequest.Vote:
                Answer(request, new QuorumResponse.Voted(Info, request.Epoch, request.Number, _log.Tail, _log.Voters)
                {
                    HasLostJournal = HadCorruptJournal && _log.Voters is null,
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
        if (append.Start > _log.End)
        {
            Answer(append, new QuorumResponse.Diverged(Info, append.Epoch, append.Number, _log.End));
            return;
        }
        // Entries before the start of the log are committed, hence the same on all voters.
        if (append.Start >= _log.Start && _log.EpochBefore(append.Start) != append.EpochBefore)
        {
            var from = Offset.Max(_log.StartOfEpochBefore(append.Start), Committed);
            Answer(append, new QuorumResponse.Diverged(Info, append.Epoch, append.Number, from));
            return;
        }
        Write(append.Start, append.Entries);
        var end = append.Start + append.Entries.Length;
        Commit(Offset.Min(append.Committed, end));
        Answer(append, new QuorumResponse.Appended(Info, append.Epoch, append.Number, end));
    }

    private void Write(Offset start, ImmutableArray<QuorumEntry> entries)
    {
        // A late request may hold entries that the log already has. These entries and all later ones stay.
        var at = start;
        while (at < start + entries.Length
            && (at < _log.Start || (at < _log.End && _log[at].Epoch == entries[checked((int)(at - start))].Epoch))) at += 1;
        var known = checked((int)(at - start));
        if (known == entries.Length) return;
        if (at < _log.End)
        {
            Invariant.Holds(at >= Committed);
            _log.TruncateTo(at);
            _effects.Enqueue(new VoterEffect.Truncate(at));
        }
        foreach (var entry in entries[known..]) _log.Append(entry);
        _effects.Enqueue(new VoterEffect.Write(at, entries[known..]));
    }

    private void Install(QuorumRequest.Install install)
    {
        var part = install.Part;
        if (part.End > _log.Start)
        {
            if (_snapshot.Add(part) is not { } snapshot)
            {
                Answer(install, new QuorumResponse.Installing(
                    Info, install.Epoch, install.Number, _snapshot.End, _snapshot.Received));
                return;
            }
            var continues = _log.Contains(snapshot);
            Invariant.Holds(continues || snapshot.End > Committed);
            _log.Install(snapshot);
            _effects.Enqueue(new VoterEffect.SaveSnapshot(snapshot));
            _effects.Enqueue(continues ? new VoterEffect.DropBefore(snapshot.End) : new VoterEffect.Reset(snapshot.End));
            if (snapshot.Voters.Contains(_self, Meta.Disk)) Confirm();
            Committed = Offset.Max(Committed, snapshot.End);
        }
        Answer(install, new QuorumResponse.Appended(Info, install.Epoch, install.Number, part.End));
    }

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
        _effects.Enqueue(new VoterEffect.Send(request.From, answer));

    /// <summary>Restores the stored entries that continue the snapshot. Others are left over from a crash after a snapshot was stored,
    /// and before the entries that it replaces were dropped.</summary>
    private void Restore(StoredVoter stored)
    {
        var entries = stored.Entries;
        var start = stored.LogStart;
        var end = stored.LogStart + stored.Entries.Length;
        Invariant.Holds(start <= _log.Start);
        var covered = checked((int)(_log.Start - start));
        var continues = covered == 0
            || (end >= _log.Start && entries[covered - 1].Epoch == _log.Snapshot!.LastEpoch);
        if (continues)
            foreach (var entry in entries[covered..]) _log.Append(entry);
        if (covered > 0) _effects.Enqueue(continues ? new VoterEffect.DropBefore(_log.Start) : new VoterEffect.Reset(_log.Start));
    }
}

/// <summary>What <see cref="QuorumVoter"/> asks its shell to do, in this order. Everything stored must be durable before a later
/// <see cref="Send"/> is sent; several steps may share one flush.</summary>
internal abstract record VoterEffect
{
    /// <summary>Asks the shell to replace the stored state atomically.</summary>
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
    public sealed record Write(Offset Start, ImmutableArray<QuorumEntry> Entries) : VoterEffect;

    public sealed record Send(CandidateId To, QuorumResponse Answer) : VoterEffect;
}

/// <summary>What a voter stores beside its log.</summary>
/// <param name="Disk">The id of the disk. The voter chooses a new id when the disk is empty, or was restored from a backup.</param>
/// <param name="VotedEpoch">The epoch of the last vote. The voter refuses lower epochs.</param>
/// <param name="VotedFor">The candidate of the last vote. The voter refuses other candidates in that epoch.</param>
/// <param name="IsConfirmed">True if a committed entry records this disk, and the log holds all entries before it; see
/// <see cref="VoterSet"/>.</param>
[MessageFamily, Message(Name)]
internal sealed partial record VoterMeta(UInt128 Disk, Epoch VotedEpoch, CandidateId VotedFor, bool IsConfirmed)
{
    public const string Name = "voter-state";

    public static VoterMeta New(UInt128 disk) => new(disk, Epoch.None, CandidateId.None, IsConfirmed: false);
}

/// <summary>All that a voter finds on its disk when it starts.</summary>
internal sealed record StoredVoter(
    VoterMeta Meta, QuorumSnapshot? Snapshot, Offset LogStart, ImmutableArray<QuorumEntry> Entries);
