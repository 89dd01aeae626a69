using ActorBroker.Controller.Quorum;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Migration;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Unit.Controller;

/// <summary>A journal with a snapshot up to offset 2 and entries up to offset 5. <c>StoredDataTests</c> upgrades the files that the
/// releases themselves have written.</summary>
public sealed class OldVoterFilesTests
{
    private const string Folder = "metadata/quorum";
    private const string Segment = $"{Folder}/entries-0/00000000000000000000.log";

    private static readonly BrokerId Id = new(1);
    private static readonly Epoch LeaderEpoch = new(5);
    private static readonly LogTail Tail = new(LeaderEpoch, new(5));
    private static readonly VoterSet Voters = VoterSet.Founding([new(Id, 1), new(new(2), 7)]);
    private static readonly string[] OldNames = ["quorum-flushed", "quorum-snapshot", "quorum-state"];
    private static readonly string[] NewNames = ["quorum-snapshot.1", "quorum-snapshot.2", "quorum-state.1", "quorum-state.2"];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_upgrade_continues_after_a_power_cut_at_any_point(bool keepsSomeWrites) => AtEachPowerCut(OldJournal, keepsSomeWrites,
        disk => Start(disk),
        disk =>
        {
            AssertIntact(Start(disk));
            Assert.Equal(NewNames, NamesOn(disk));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_downgrade_continues_after_a_power_cut_at_any_point(bool keepsSomeWrites) => AtEachPowerCut(Journal, keepsSomeWrites,
        disk => OldVoterFiles.Downgrade(disk, Folder),
        disk =>
        {
            OldVoterFiles.Downgrade(disk, Folder);
            Assert.Equal(OldNames, NamesOn(disk));
            AssertIntact(Start(disk));
        });

    [Fact]
    public void An_interrupted_downgrade_can_be_abandoned() => AtEachPowerCut(Journal, keepsSomeWrites: true,
        disk => OldVoterFiles.Downgrade(disk, Folder),
        disk => AssertIntact(Start(disk)));

    [Fact]
    public void The_format_check_reads_both_formats_and_changes_nothing() => Assert.All([Journal(), OldJournal()], disk =>
    {
        disk.Watch = call => Assert.Equal(FileCallKind.Read, call.Kind);
        var names = NamesOn(disk);
        Assert.Equal(Voters.Journal, JournalFormat.Check(disk, Folder)?.Journal);
        Assert.Equal(names, NamesOn(disk));
    });

    [Fact]
    public void A_corrupt_state_stays_lost()
    {
        var disk = OldJournal();
        disk.FlipBit($"{Folder}/quorum-state", bit: 8 * 70);
        Assert.NotNull(Start(disk).Forgotten);
    }

    [Fact]
    public void A_corrupt_snapshot_stays_lost()
    {
        var disk = OldJournal();
        disk.FlipBit($"{Folder}/quorum-snapshot", bit: 8 * 70);
        Assert.Throws<InvalidDataException>(() => Start(disk));
    }

    [Fact]
    public void The_old_mark_shows_that_entries_are_missing()
    {
        var disk = CrashedOldJournal();
        using (var segment = disk.Open(Segment, LogFileMode.OpenExisting)) segment.SetLength(segment.LengthBytes - 1);
        Assert.Equal(Tail, Start(disk).Damage?.LostTail?.Tail);
    }

    [Fact]
    public void The_old_mark_shows_that_the_whole_log_is_missing()
    {
        var disk = CrashedOldJournal();
        disk.DeleteDirectory($"{Folder}/entries-0");
        Assert.Equal(Tail, Start(disk).Damage?.LostTail?.Tail);
    }

    [Fact]
    public void The_old_mark_shows_that_a_corrupt_entry_is_no_torn_write()
    {
        var disk = CrashedOldJournal();
        List<int> ends = [];
        foreach (var batch in new RecordBatches(disk.ReadAll(Segment))) ends.Add(ends.LastOrDefault() + batch.Bytes.Length);
        disk.FlipBit(Segment, bit: 8 * (ends[3] - 1));
        var voter = Start(disk);
        Assert.Equal((Tail, new VoterDamage(Offset.Zero, new(3), new(4))), (voter.Tail, voter.Damage));
    }

    [Fact]
    public void A_damaged_journal_is_not_downgraded_and_keeps_its_state()
    {
        var disk = Journal();
        VoterFile.Snapshot(disk, Folder).Delete();
        var names = NamesOn(disk);
        var state = VoterFile.State(disk, Folder).Read();

        Assert.Throws<InvalidDataException>(() => OldVoterFiles.Downgrade(disk, Folder));

        Assert.Equal(names, NamesOn(disk));
        Assert.Equal(state, VoterFile.State(disk, Folder).Read());
    }

    [Fact]
    public void The_list_of_voters_is_downgraded_without_a_journal_and_is_read_in_both_formats()
    {
        var disk = new FaultyFileSystem(TimeProvider.System);
        disk.CreateDirectory("metadata");
        VotersFile.Write(disk, "metadata", new([new(new(2), "b2", 4053)], [], Tail));
        OldVoterFiles.Downgrade(disk, Folder);
        Assert.NotNull(OldVoterFiles.Read(disk, "metadata/voters"));
        Assert.Equal(Tail, VotersFile.Read(disk, "metadata", NullLogger.Instance).At);
    }

    private static void AtEachPowerCut(
        Func<FaultyFileSystem> create, bool keepsSomeWrites, Action<FaultyFileSystem> convert, Action<FaultyFileSystem> check)
    {
        for (var cutAt = 1; ; cutAt++)
        {
            var disk = create();
            var changes = 0;
            disk.PowerFails = () => ++changes == cutAt;
            convert(disk);
            disk.CutPower(keepsSomeWrites ? new Random(cutAt) : null);
            check(disk);
            if (changes < cutAt) return;
        }
    }

    private static void AssertIntact(QuorumVoter voter) => Assert.True(
        voter is { Damage: null, Forgotten: null, Meta.IsConfirmed: true, Snapshot.End.Value: 2 } && voter.Tail == Tail
        && voter.Meta.VotedEpoch == LeaderEpoch, $"{voter.Meta} {voter.Tail} {voter.Damage} {voter.Forgotten}");

    private static IEnumerable<string> NamesOn(ILogFileSystem disk) =>
    [
        .. disk.FileNames(Folder).Where(name => name.StartsWith("quorum-", StringComparison.Ordinal) && Path.GetExtension(name) != ".tmp")
            .Order(StringComparer.Ordinal),
    ];

    private static QuorumVoter Start(FaultyFileSystem disk)
    {
        using var store = Open(disk);
        return new(Id, store.Load()!, static () => 2, QuorumLimits.Default);
    }

    private static VoterStore Open(FaultyFileSystem disk) => VoterStore.Open(disk, Folder, static () => 1000, NullLogger.Instance);

    private static FaultyFileSystem OldJournal()
    {
        var disk = Journal();
        OldVoterFiles.Downgrade(disk, Folder);
        using (var log = DirectoryDowngrade.Open(disk, Folder, NullLogger.Instance))
        {
            log.Prepare(nowMs: 1000);
            log.Commit();
        }
        disk.Sync();
        return disk;
    }

    /// <summary>Only the voter's own mark records how far the log was flushed.</summary>
    private static FaultyFileSystem CrashedOldJournal()
    {
        var disk = OldJournal();
        string[] evidence =
            [".kafka_cleanshutdown", "recovery-point-offset-checkpoint", "replication-offset-checkpoint", "entries-0/flushed-offset"];
        foreach (var path in evidence.Select(name => $"{Folder}/{name}").Where(disk.FileExists)) disk.DeleteFile(path);
        return disk;
    }

    private static FaultyFileSystem Journal()
    {
        var disk = new FaultyFileSystem(TimeProvider.System);
        var leader = new CandidateId(new(2), 1);
        var events = WireWriter.ToBytes(wire => MetadataEvent.Codec.WriteAll(wire, []));
        var snapshot = new QuorumSnapshot(new(2), LeaderEpoch, Voters, WireWriter.ToBytes(new ClusterSnapshot(0, []).Write));
        var voter = new QuorumVoter(Id, 1, QuorumLimits.Default);
        voter.Receive(new QuorumRequest.Append(
            leader, LeaderEpoch, 1, Voters.Journal, Offset.Zero, Epoch.None,
            [new(LeaderEpoch, default, Voters), .. Enumerable.Repeat(new QuorumEntry(LeaderEpoch, events), 4)], new(2)));
        voter.Receive(new QuorumRequest.Install(leader, LeaderEpoch, 2, SnapshotPart.Of(snapshot, 0, int.MaxValue)));
        using (var store = Open(disk))
        {
            while (voter.TryTakeEffect(out var effect))
                if (effect is VoterEffect.Send) store.Flush();
                else store.Run(effect);
        }
        disk.Sync();
        return disk;
    }
}
