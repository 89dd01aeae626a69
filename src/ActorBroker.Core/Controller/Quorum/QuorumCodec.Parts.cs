using System.Collections.Immutable;
using ActorBroker.Core.Controller.Codecs;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>Parts of messages. A voter stores them too: later versions must read them.</summary>
public static partial class QuorumCodec
{
    /// <summary>The bits of a byte that was a boolean before voters had addresses.</summary>
    private const int IsFounding = 1, HasAddress = 2;

    public static void Write(WireWriter wire, VoterAddress voter)
    {
        wire.BrokerId(voter.Id);
        wire.Text(voter.Host);
        wire.Int32(voter.Port);
    }

    public static VoterAddress ReadAddress(ref WireReader wire) => new(wire.BrokerId(), wire.Text(), wire.Int32());

    public static void Write(WireWriter wire, RecordedVoters voters)
    {
        wire.Items(voters.Voters, Write);
        wire.Brokers(voters.Awaited);
        wire.Epoch(voters.At.LastEpoch);
        wire.Offset(voters.At.End);
    }

    public static RecordedVoters ReadRecorded(ref WireReader wire) =>
        new(wire.Items(ReadAddress), wire.Brokers(), new LogTail(wire.Epoch(), wire.Offset()));

    public static void Write(WireWriter wire, VoterOutcome outcome)
    {
        wire.Verdict(outcome.Verdict);
        wire.Boolean(outcome.IsPending);
    }

    public static VoterOutcome ReadOutcome(ref WireReader wire) => new(wire.Verdict(), wire.Boolean());

    public static void Write(WireWriter wire, QuorumStatus status)
    {
        wire.BrokerId(status.Leader);
        wire.Epoch(status.Epoch);
        wire.Offset(status.Committed);
        wire.Items(status.Voters, static (w, voter) =>
        {
            Write(w, voter.Address);
            w.UInt128(voter.Disk);
            w.Offset(voter.End);
            w.Int64(voter.Silence.Ticks);
            w.Boolean(voter.Counts);
        });
    }

    public static QuorumStatus ReadStatus(ref WireReader wire) => new(
        wire.BrokerId(), wire.Epoch(), wire.Offset(),
        wire.Items(static (ref WireReader w) => new VoterStatus(ReadAddress(ref w), w.UInt128(), w.Offset(), new(w.Int64()), w.Boolean())));

    public static void Write(WireWriter wire, CandidateId candidate)
    {
        wire.BrokerId(candidate.Broker);
        wire.Int64(candidate.Run);
    }

    public static CandidateId ReadCandidate(ref WireReader wire) => new(wire.BrokerId(), wire.Int64());

    public static void Write(WireWriter wire, QuorumEntry entry)
    {
        wire.Epoch(entry.Epoch);
        wire.Bytes(entry.Events.Span, flexible: true);
        WriteOptional(wire, entry.Voters);
    }

    public static QuorumEntry ReadEntry(ref WireReader wire) =>
        new(wire.Epoch(), wire.Bytes(flexible: true), ReadOptionalVoters(ref wire));

    public static void Write(WireWriter wire, QuorumSnapshot snapshot)
    {
        wire.Offset(snapshot.End);
        wire.Epoch(snapshot.LastEpoch);
        Write(wire, snapshot.Voters);
        wire.Bytes(snapshot.State.Span, flexible: true);
    }

    public static QuorumSnapshot ReadSnapshot(ref WireReader wire) =>
        new(wire.Offset(), wire.Epoch(), ReadVoters(ref wire), wire.Bytes(flexible: true));

    public static void Write(WireWriter wire, VoterMeta meta)
    {
        wire.Int16(Version);
        wire.UInt128(meta.Disk);
        wire.Epoch(meta.VotedEpoch);
        Write(wire, meta.VotedFor);
        wire.Boolean(meta.IsConfirmed);
        wire.NoTags();
    }

    /// <inheritdoc cref="ReadRequest"/>
    public static VoterMeta ReadMeta(ref WireReader wire)
    {
        CheckVersion("a voter's state", ref wire);
        var meta = new VoterMeta(wire.UInt128(), wire.Epoch(), ReadCandidate(ref wire), wire.Boolean());
        wire.SkipTags();
        return meta;
    }

    private static void WriteOptional(WireWriter wire, VoterSet? voters)
    {
        wire.Boolean(voters is not null);
        if (voters is not null) Write(wire, voters);
    }

    private static VoterSet? ReadOptionalVoters(ref WireReader wire) => wire.Boolean() ? ReadVoters(ref wire) : null;

    private static void Write(WireWriter wire, SnapshotPart part)
    {
        wire.Offset(part.End);
        wire.Epoch(part.LastEpoch);
        Write(wire, part.Voters);
        wire.Int32(part.Length);
        wire.Int32(part.Position);
        wire.Bytes(part.Bytes.Span, flexible: true);
    }

    private static SnapshotPart ReadPart(ref WireReader wire)
    {
        var part = new SnapshotPart(
            wire.Offset(), wire.Epoch(), ReadVoters(ref wire), wire.Int32(), wire.Int32(), wire.Bytes(flexible: true));
        if (part.Position < 0 || part.Bytes.Length > part.Length - part.Position)
            throw new WireException($"Bytes {part.Position} to {part.Position + part.Bytes.Length} of {part.Length}.");
        return part;
    }

    private static void Write(WireWriter wire, VoterSet voters)
    {
        wire.UInt128(voters.Journal);
        wire.Items([.. voters.Disks], static (w, voter) =>
        {
            w.BrokerId(voter.Key);
            w.UInt128(voter.Value.Disk);
            w.Int8((sbyte)((voter.Value.IsFounding ? IsFounding : 0) | (voter.Value.Address is null ? 0 : HasAddress)));
            if (voter.Value.Address is { } address) Write(w, address);
        });
    }

    private static VoterSet ReadVoters(ref WireReader wire) => new(
        wire.UInt128(),
        wire.Items(static (ref WireReader w) => KeyValuePair.Create(w.BrokerId(), ReadDisk(ref w)))
            .ToImmutableSortedDictionary(v => v.Key, v => v.Value));

    private static VoterDisk ReadDisk(ref WireReader wire)
    {
        var (disk, flags) = (wire.UInt128(), wire.Int8());
        return new VoterDisk(disk, (flags & IsFounding) != 0, (flags & HasAddress) != 0 ? ReadAddress(ref wire) : null);
    }
}
