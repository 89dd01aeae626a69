using System.Collections.Immutable;
using ActorBroker.Controller.Quorum;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Actors.Controller;

/// <summary>Damages each file of one voter's journal in many ways. The voter must always vote again, and never as if it had acknowledged
/// less than it has.</summary>
[Trait("Category", "Slow")]
public sealed class DamagedJournalTests() : TestKit(
    ConfigurationFactory.ParseString("akka.test.single-expect-default = 30s").WithFallback(Reference.Document.Akka))
{
    private const string Folder = "metadata/quorum";
    private const int Entries = 4;

    private static readonly BrokerId Id = new(1);
    private static readonly CandidateId Leader = new(new(2), 1);
    private static readonly Epoch LeaderEpoch = new(5);
    private static readonly Epoch NextEpoch = new(9);
    private static readonly UInt128 OldDisk = 1;
    private static readonly UInt128 NewDisk = 2;
    private static readonly VoterSet Voters = VoterSet.Founding([KeyValuePair.Create(Id, OldDisk), new(Leader.Broker, 7)]);
    private static readonly LogTail Tail = new(LeaderEpoch, new(Entries));
    private static readonly LogTail RepairedTail = new(NextEpoch, new(Entries + 1));
    private static readonly QuorumSnapshot Snapshot = new(new(2), LeaderEpoch, Voters, new byte[3]);

    private static readonly ImmutableArray<QuorumEntry> AllEntries =
        [.. Enumerable.Range(0, Entries).Select(i => new QuorumEntry(LeaderEpoch, new byte[i], i == 0 ? Voters : null))];

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_voter_with_any_damaged_file_knows_what_it_has_acknowledged_and_is_repaired(bool hasSnapshot, bool hasCrashed)
    {
        var template = Journal(hasSnapshot, hasCrashed);
        foreach (var path in FilesIn(template, Folder))
        {
            Check($"{path} is missing", files => files.DeleteFile(path));
            var bytes = WholeFile.Read(template, path);
            for (var at = 0; at < Math.Min(bytes.Length, 1000); at++)
            {
                var flipped = bytes.ToArray();
                flipped[at] ^= (byte)(1 << (at % 8));
                Check($"{path} has a flipped bit at {at}", files => WholeFile.Write(files, path, flipped, durable: false));
                var truncated = bytes[..at];
                if (at % 7 == 0) Check($"{path} ends at {at}", files => WholeFile.Write(files, path, truncated, durable: false));
            }
        }

        void Check(string fault, Action<InMemoryFileSystem> damage)
        {
            var files = Journal(hasSnapshot, hasCrashed);
            damage(files);
            var vote = Vote(files, fault);
            Assert.True(vote.Voter.Disk == OldDisk && (vote.Damage?.LostTail?.Tail ?? vote.Tail) == Tail, $"{fault}: {vote}");
            if (vote.Damage is null) return;
            Repair(files, hasSnapshot);
            vote = Vote(files, fault);
            Assert.True(vote.Voter.Disk == OldDisk && vote.Tail == RepairedTail && vote.Damage is null, $"{fault}, then repaired: {vote}");
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_voter_whose_whole_log_is_missing_knows_its_end_after_a_clean_stop_and_otherwise_counts_as_a_new_disk(bool hasSnapshot)
    {
        var stopped = Journal(hasSnapshot, hasCrashed: false);
        DeleteLog(stopped);
        Assert.Equal(new(Tail, IsExact: true), Vote(stopped, "the log is missing").Damage?.LostTail);

        var crashed = Journal(hasSnapshot, hasCrashed: true);
        DeleteLog(crashed);
        Assert.Equal(NewDisk, Vote(crashed, "the log is missing").Voter.Disk);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_voter_remembers_its_lost_entries_after_a_power_cut_at_any_point(bool hasCrashed)
    {
        for (var cutAt = 1; ; cutAt++)
        {
            var files = new FaultyFileSystem(TimeProvider.System);
            var store = WriteJournal(files, hasSnapshot: false);
            if (hasCrashed) store.Abandon();
            else store.Dispose();
            using (var segment = files.Open(SegmentIn(files), LogFileMode.OpenExisting)) segment.SetLength(segment.LengthBytes - 100);
            files.Sync();
            var changes = 0;
            files.PowerFails = () => ++changes == cutAt;
            Vote(files, "its last entries are missing");
            if (changes < cutAt) return;

            files.CutPower(new Random(cutAt));
            var vote = Vote(files, $"the power is cut before change {cutAt}");
            Assert.True(vote.Damage?.LostTail?.Tail == Tail, $"Change {cutAt}: {vote}");
        }
    }

    [Fact]
    public void A_repair_keeps_the_intact_entries_after_a_power_cut_at_any_point()
    {
        for (var cutAt = 1; ; cutAt++)
        {
            var files = new FaultyFileSystem(TimeProvider.System);
            WriteJournal(files, hasSnapshot: false).Dispose();
            files.FlipBit(SegmentIn(files), bit: 8 * 70);
            files.Sync();
            var changes = 0;
            files.PowerFails = () => ++changes == cutAt;
            Repair(files, hasSnapshot: false);
            if (changes < cutAt) return;

            files.CutPower(new Random(cutAt));
            var vote = Vote(files, $"the power is cut before change {cutAt}");
            Assert.True(!Tail.IsNewerThan(vote.Tail) && vote.Damage is null or { From.Value: 0, To.Value: 1 }, $"Change {cutAt}: {vote}");
        }
    }

    [Fact]
    public void A_voter_that_has_lost_both_copies_of_its_snapshot_gets_it_again()
    {
        var files = Journal(hasSnapshot: true, hasCrashed: false);
        VoterFile.Snapshot(files, Folder).Delete();
        Assert.Equal(Snapshot.End, Vote(files, "the snapshot is missing").Damage?.SnapshotEnd);
        Repair(files, hasSnapshot: true);
        var vote = Vote(files, "the snapshot was repaired");
        Assert.Equal((OldDisk, RepairedTail, null), (vote.Voter.Disk, vote.Tail, vote.Damage));
    }

    [Fact]
    public void A_voter_that_has_lost_both_copies_of_its_state_keeps_its_log_as_a_new_disk()
    {
        var files = Journal(hasSnapshot: true, hasCrashed: false);
        VoterFile.State(files, Folder).Delete();
        var vote = Vote(files, "the state is missing");
        Assert.Equal((NewDisk, Tail), (vote.Voter.Disk, vote.Tail));
    }

    [Fact]
    public void An_only_voter_fails_its_start_and_names_the_corrupt_entries()
    {
        var files = new FaultyFileSystem(Journal(hasSnapshot: false, hasCrashed: false));
        var segment = SegmentIn(files);
        files.FlipBit(segment, bit: 8 * 70);
        List<Exception> failures = [];
        var parts = new VoterParts(Id, files, Folder, () => NewDisk, QuorumLimits.Default, TimeProvider.System, new LogLines());

        Assert.Null(RequestVote(Sys.ActorOf(QuorumVoterActor.Props(parts with { OpenFailed = failures.Add }))));

        Assert.Contains("has no other copy, and entries 0 to 0 are corrupt", Assert.Single(failures).Message, StringComparison.Ordinal);
        Assert.True(files.FileExists(segment));
    }

    [Theory]
    [InlineData("quorum-state.1")]
    [InlineData("quorum-state.2")]
    [InlineData("quorum-snapshot.1")]
    [InlineData("quorum-snapshot.2")]
    [InlineData(".log")]
    public void A_running_voter_repairs_its_files_from_memory(string suffix)
    {
        var template = Journal(hasSnapshot: true, hasCrashed: false);
        var path = FilesIn(template, Folder).Single(file => file.EndsWith(suffix, StringComparison.Ordinal));
        var bytes = WholeFile.Read(template, path);
        for (var at = 0; at < bytes.Length; at++)
        {
            var files = Journal(hasSnapshot: true, hasCrashed: false);
            using (var store = VoterStore.Open(files, Folder, static () => 1000, new LogLines()))
            {
                var voter = new QuorumVoter(Id, store.Load()!, () => NewDisk, QuorumLimits.Default);
                using (var file = files.Open(path, LogFileMode.OpenExisting)) file.Write([(byte)(bytes[at] ^ 1)], at);
                store.Scrub(voter);
                Assert.Empty(store.Scrub(voter));
            }
            Assert.True(VoterFile.State(files, Folder).Verify() && VoterFile.Snapshot(files, Folder).Verify(), $"Byte {at}");
            var vote = Vote(files, $"{path} had a flipped bit at {at}");
            Assert.True(vote.Voter.Disk == OldDisk && vote.Tail == Tail && vote.Damage is null, $"Byte {at}: {vote}");
        }
    }

    [Fact]
    public void A_vote_file_that_is_older_than_the_log_counts_as_damage()
    {
        var files = Journal(hasSnapshot: false, hasCrashed: false);
        using (var store = VoterStore.Open(files, Folder, static () => 0, new LogLines()))
            store.Run(new VoterEffect.SaveMeta(new(OldDisk, new Epoch(2), Leader, IsConfirmed: true)));
        Assert.Equal(NewDisk, Vote(files, "the vote is rolled back").Voter.Disk);
    }

    /// <summary>Voters that forget their corrupt journals would start an empty journal together.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_voter_remembers_its_corrupt_journal_after_a_power_cut_at_any_point(bool hasLostState)
    {
        for (var cutAt = 1; ; cutAt++)
        {
            var files = DiskWithCorruptJournal(hasLostState);
            var changes = 0;
            files.PowerFails = () => ++changes == cutAt;
            var voter = StartVoter(files, TimeProvider.System, new LogLines());
            RequestVote(voter);
            Stop(voter);
            if (changes < cutAt) return;

            files.CutPower();
            var fault = $"the power is cut before change {cutAt}";
            Assert.True(Vote(files, fault).HasLostJournal, $"The voter forgets its journal if {fault}.");
        }
    }

    /// <summary>Found by simulation seed 744334643.</summary>
    [Fact]
    public void A_voter_whose_journal_is_corrupt_on_a_full_disk_reports_the_loss_when_there_is_room_again()
    {
        var files = DiskWithCorruptJournal(hasLostState: true);
        var time = new FakeTimeProvider();
        var log = new LogLines();
        files.FreeBytes = 0;
        var voter = StartVoter(files, time, log);
        Assert.Null(RequestVote(voter));

        files.FreeBytes = long.MaxValue;
        time.Advance(DiskBackoff.LongestPause);
        Assert.True(RequestVote(voter) is { HasLostJournal: true });
        Assert.Equal(1, log.Count("Voter starting with an empty controller journal"));
    }

    [Fact]
    public void A_truncation_on_a_full_disk_keeps_the_earlier_entries()
    {
        var files = new FaultyFileSystem(Journal(hasSnapshot: false, hasCrashed: false));
        var time = new FakeTimeProvider();
        var voter = StartVoter(files, time, new LogLines());
        Assert.NotNull(RequestVote(voter));

        var kept = new Offset(Entries - 1);
        files.FreeBytes = 0;
        voter.Tell(new QuorumRequest.Append(
            Leader, NextEpoch, 2, Voters.Journal, kept, LeaderEpoch, [new(NextEpoch, new byte[1], null)], Offset.Zero));
        Assert.Null(RequestVote(voter));

        files.FreeBytes = long.MaxValue;
        time.Advance(DiskBackoff.LongestPause);
        Assert.Equal(new LogTail(LeaderEpoch, kept), RequestVote(voter)?.Tail);
    }

    [Fact]
    public void A_vote_whose_flush_has_failed_is_withheld_until_there_is_room_to_save_it_again()
    {
        var files = new FaultyFileSystem(TimeProvider.System);
        WriteJournal(files, hasSnapshot: false).Dispose();
        var time = new FakeTimeProvider();
        var voter = StartVoter(files, time, new LogLines());
        voter.Tell(new QuorumRequest.Vote(Leader, LeaderEpoch, 0), TestActor);
        ExpectMsg<QuorumResponse.Voted>();
        files.Sync();
        files.FailFlush = _ => true;
        Assert.Null(RequestVote(voter));

        files.FailFlush = null;
        files.FreeBytes = 0;
        time.Advance(DiskBackoff.LongestPause);
        Assert.Null(RequestVote(voter));

        files.FreeBytes = long.MaxValue;
        time.Advance(DiskBackoff.LongestPause);
        Assert.NotNull(RequestVote(voter));
        files.CutPower();
        using var afterPowerCut = VoterStore.Open(files, Folder, static () => 1000, new LogLines());
        Assert.Equal(NextEpoch, afterPowerCut.Load()?.Meta?.VotedEpoch);
    }

    [Fact]
    public void A_flipped_bit_in_the_list_of_voters_does_not_fail_the_start()
    {
        var files = new InMemoryFileSystem(TimeProvider.System);
        files.CreateDirectory("metadata");
        VotersFile.Write(files, "metadata", new([new(new(2), "b2", 4053)], [], Tail));
        var bytes = WholeFile.Read(files, $"metadata/{VotersFile.FileName}");
        for (var at = 0; at < bytes.Length; at++)
        {
            var flipped = bytes.ToArray();
            flipped[at] ^= 1;
            WholeFile.Write(files, $"metadata/{VotersFile.FileName}", flipped, durable: false);
            Assert.Empty(VotersFile.Read(files, "metadata", new LogLines()).Voters);
        }
    }

    private static InMemoryFileSystem Journal(bool hasSnapshot, bool hasCrashed)
    {
        var files = new InMemoryFileSystem(TimeProvider.System);
        var store = WriteJournal(files, hasSnapshot);
        if (hasCrashed) store.Abandon();
        else store.Dispose();
        return files;
    }

    private static VoterStore WriteJournal(ILogFileSystem files, bool hasSnapshot)
    {
        var store = VoterStore.Open(files, Folder, static () => 1000, new LogLines());
        var voter = new QuorumVoter(Id, OldDisk, QuorumLimits.Default);
        voter.Receive(new QuorumRequest.Append(Leader, LeaderEpoch, 1, Voters.Journal, Offset.Zero, Epoch.None, AllEntries, new(2)));
        if (hasSnapshot) voter.Receive(new QuorumRequest.Install(Leader, LeaderEpoch, 2, SnapshotPart.Of(Snapshot, 0, int.MaxValue)));
        while (voter.TryTakeEffect(out var effect))
            if (effect is VoterEffect.Send) store.Flush();
            else store.Run(effect);
        return store;
    }

    private static FaultyFileSystem DiskWithCorruptJournal(bool hasLostState)
    {
        var files = new FaultyFileSystem(TimeProvider.System);
        WriteJournal(files, hasSnapshot: false).Dispose();
        DeleteLog(files);
        if (hasLostState)
            foreach (var copy in new[] { 1, 2 }) files.WriteAll($"{Folder}/quorum-state.{copy}", [1, 2, 3]);
        files.Sync();
        return files;
    }

    private static void DeleteLog(ILogFileSystem files) => files.DeleteDirectory($"{Folder}/entries-0");

    private static string SegmentIn(ILogFileSystem files) => FilesIn(files, Folder).Single(file => Path.GetExtension(file) == ".log");

    private static IEnumerable<string> FilesIn(ILogFileSystem files, string folder) => files.List(folder)
        .SelectMany(entry => entry.IsDirectory ? FilesIn(files, $"{folder}/{entry.Name}") : [$"{folder}/{entry.Name}"]);

    private QuorumResponse.Voted Vote(ILogFileSystem files, string fault)
    {
        var voter = StartVoter(files, TimeProvider.System, new LogLines());
        var vote = RequestVote(voter);
        Assert.True(vote is not null, $"The voter does not respond if {fault}.");
        Stop(voter);
        return vote;
    }

    private void Repair(ILogFileSystem files, bool hasSnapshot)
    {
        var voter = StartVoter(files, TimeProvider.System, new LogLines());
        if (hasSnapshot)
        {
            voter.Tell(new QuorumRequest.Install(Leader, NextEpoch, 2, SnapshotPart.Of(Snapshot, 0, int.MaxValue)), TestActor);
            ExpectMsg<QuorumResponse.Appended>();
        }
        ImmutableArray<QuorumEntry> entries = [.. AllEntries, new(NextEpoch, default, Voters)];
        voter.Tell(new QuorumRequest.Append(Leader, NextEpoch, 3, Voters.Journal, new(0), Epoch.None, entries, new(0)), TestActor);
        Assert.Null(ExpectMsg<QuorumResponse.Appended>().Damage);
        Stop(voter);
    }

    private void Stop(IActorRef voter)
    {
        Watch(voter);
        Sys.Stop(voter);
        ExpectTerminated(voter);
    }

    private IActorRef StartVoter(ILogFileSystem files, TimeProvider time, LogLines log) =>
        Sys.ActorOf(QuorumVoterActor.Props(new VoterParts(Id, files, Folder, () => NewDisk, QuorumLimits.Default, time, log)));

    /// <returns>Null if the voter ignores the request.</returns>
    private QuorumResponse.Voted? RequestVote(IActorRef voter)
    {
        voter.Tell(new QuorumRequest.Vote(Leader, NextEpoch, 1) { KnowsDamage = true }, TestActor);
        voter.Tell(new Identify(0), TestActor); // Its response comes first if the voter ignores the request.
        if (ExpectMsg<object>() is not QuorumResponse.Voted vote) return null;
        ExpectMsg<ActorIdentity>();
        return vote;
    }
}
