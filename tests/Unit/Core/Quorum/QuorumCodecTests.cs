using System.Collections.Immutable;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Core.Quorum;

/// <summary>Messages between candidates and voters are equal after a round trip.</summary>
public class QuorumCodecTests
{
    private static readonly CandidateId From = new(new BrokerId(2), long.MinValue + 3);
    private static readonly Epoch Current = new(5);
    private static readonly VoterInfo Voter = new(new BrokerId(1), UInt128.MaxValue - 1, 7, true, new Offset(40));

    private static readonly VoterSet Voters = new(UInt128.MaxValue - 5, ImmutableSortedDictionary<BrokerId, VoterDisk>.Empty
        .Add(new BrokerId(1), new VoterDisk(7, true)).Add(new BrokerId(2), new VoterDisk(8, false, new(new BrokerId(2), "host", 4053))));

    private static readonly ImmutableArray<QuorumEntry> Entries =
    [
        new(new Epoch(3), new byte[] { 1, 2, 3 }), new(Current, ReadOnlyMemory<byte>.Empty, Voters), new(Current, new byte[] { 9 }),
    ];

    private static readonly SnapshotPart Part = new(new Offset(40), new Epoch(3), Voters, 9, 7, new byte[] { 4, 5 });

    private static readonly VoterDamage Damage = new(new(40), new(42), new(44), new(new LogTail(Current, new(60)), IsExact: true));

    public static IEnumerable<object[]> Requests => (TheoryData<QuorumRequest>)
    [
        new QuorumRequest.Vote(From, Current, 1), new QuorumRequest.Fetch(From, Current, 2, new Offset(9), 3),
        new QuorumRequest.Append(From, Current, 3, 7, new Offset(9), Epoch.None, Entries, new Offset(11)),
        new QuorumRequest.Append(From, Current, 3, 7, new Offset(9), Epoch.Zero, [], new Offset(11)) { RestoredDisk = 8 },
        new QuorumRequest.Install(From, Current, 4, Part),
        new QuorumRequest.Vote(From, Current, 1) { KnowsDamage = true },
        new QuorumRequest.Fetch(From, Current, 2, new Offset(9), 3) { KnowsDamage = true },
        new QuorumRequest.Append(From, Current, 3, 7, new Offset(9), Epoch.Zero, [], new Offset(11)) { ChecksumBefore = -8 },
    ];

    public static IEnumerable<object[]> Answers => (TheoryData<QuorumResponse>)
    [
        new QuorumResponse.Voted(Voter, Current, 1, new LogTail(new Epoch(4), new Offset(50)), Voters),
        new QuorumResponse.Voted(Voter, Current, 1, new LogTail(Epoch.None, Offset.Zero), null),
        new QuorumResponse.Fetched(Voter, Current, 2, Part, new Offset(40), Entries),
        new QuorumResponse.Fetched(Voter, Current, 2, null, new Offset(40), []),
        new QuorumResponse.Appended(Voter, Current, 3, new Offset(43)),
        new QuorumResponse.Diverged(Voter, Current, 4, new Offset(41)),
        new QuorumResponse.Refused(Voter, Current, 5, new Epoch(8), From),
        new QuorumResponse.Installing(Voter, Current, 6, new Offset(40), 9),
        new QuorumResponse.OfOtherJournal(Voter, Current, 7),
        new QuorumResponse.Voted(Voter, Current, 1, new LogTail(new Epoch(4), new Offset(50)), Voters) { Damage = Damage },
        new QuorumResponse.Fetched(Voter, Current, 2, null, new Offset(40), [QuorumEntry.Corrupt(Current)]) { Damage = Damage },
        new QuorumResponse.Appended(Voter, Current, 3, new Offset(43)) { Damage = Damage with { LostTail = null } },
        new QuorumResponse.Diverged(Voter, Current, 4, new Offset(41)) { Damage = Damage },
        new QuorumResponse.Installing(Voter, Current, 6, new Offset(40), 9) { Damage = Damage },
    ];

    [Theory, MemberData(nameof(Requests))]
    internal void A_request_is_equal_after_a_round_trip(QuorumRequest request)
    {
        using var wire = new WireWriter();
        IQuorumMessage.Codec.Write(wire, request);
        var reader = new WireReader(wire.WrittenSpan.ToArray().AsSpan());
        Assert.Equal(Shape.Of(request), Shape.Of(IQuorumMessage.Codec.Read(IQuorumMessage.Codec.NameOf(request), ref reader)));
        Assert.Equal(0, reader.Remaining);
    }

    [Theory, MemberData(nameof(Answers))]
    internal void An_answer_is_equal_after_a_round_trip(QuorumResponse answer)
    {
        using var wire = new WireWriter();
        IQuorumMessage.Codec.Write(wire, answer);
        var reader = new WireReader(wire.WrittenSpan.ToArray().AsSpan());
        Assert.Equal(Shape.Of(answer), Shape.Of(IQuorumMessage.Codec.Read(IQuorumMessage.Codec.NameOf(answer), ref reader)));
        Assert.Equal(0, reader.Remaining);
    }

    [Fact]
    public void A_snapshot_part_behind_the_snapshots_end_is_refused()
    {
        using var wire = new WireWriter();
        IQuorumMessage.Codec.Write(wire, new QuorumRequest.Install(From, Current, 4, Part with { Length = 8 }));
        var bytes = wire.WrittenSpan.ToArray();
        Assert.Throws<WireException>(() =>
        {
            var reader = new WireReader(bytes.AsSpan());
            return IQuorumMessage.Codec.Read("request:install", ref reader);
        });
    }

    [Fact]
    public void The_state_of_a_voter_is_equal_after_a_round_trip()
    {
        var meta = new VoterMeta(UInt128.MaxValue - 9, Current, From, IsConfirmed: true)
        {
            Outline = new(Current, Voters, new QuorumSnapshot(new Offset(40), new Epoch(3), Voters, ReadOnlyMemory<byte>.Empty)),
            LostTail = Damage.LostTail,
        };
        using var wire = new WireWriter();
        VoterMeta.Codec.Write(wire, meta);
        var reader = new WireReader(wire.WrittenSpan.ToArray().AsSpan());
        Assert.Equal(Shape.Of(meta), Shape.Of(VoterMeta.Codec.Read(VoterMeta.Name, ref reader)));
    }
}
