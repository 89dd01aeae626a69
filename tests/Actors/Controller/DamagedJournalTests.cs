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

/// <summary>Damages each file of one voter's journal in many ways. The voter must always vote again: either with everything that it has
/// acknowledged, or as a new disk, whose vote does not count until the other voters have repaired it.</summary>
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
    private static readonly VoterSet Voters = VoterSet.Founding([KeyValuePair.Create(Id, OldDisk)]);

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_voter_with_any_damaged_file_is_complete_or_counts_as_a_new_disk(bool hasSnapshot, bool hasCrashed)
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
        Check("the log and its flushed mark are missing", DeleteLog);

        void Check(string fault, Action<InMemoryFileSystem> damage)
        {
            var files = Journal(hasSnapshot, hasCrashed);
            damage(files);
            var vote = Vote(files, fault);
            Assert.True(vote.Voter.Disk == NewDisk || vote.Tail == new LogTail(LeaderEpoch, new(Entries)), $"{fault}: {vote}");
        }
    }

    [Theory]
    [InlineData("quorum-state")]
    [InlineData("quorum-snapshot")]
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
                var voter = new QuorumVoter(Id, store.Load()!, QuorumLimits.Default);
                using (var file = files.Open(path, LogFileMode.OpenExisting)) file.Write([(byte)(bytes[at] ^ 1)], at);
                store.Scrub(voter);
                Assert.Empty(store.Scrub(voter));
            }
            var vote = Vote(files, $"{path} had a flipped bit at {at}");
            Assert.True(vote.Voter.Disk == OldDisk && vote.Tail == new LogTail(LeaderEpoch, new(Entries)), $"Byte {at}: {vote}");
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
    public void A_voter_remembers_its_corrupt_journal_after_a_power_cut_at_any_point(bool isLogMissing)
    {
        for (var cutAt = 1; ; cutAt++)
        {
            var files = DiskWithCorruptJournal(isLogMissing);
            var changes = 0;
            files.PowerFails = () => ++changes == cutAt;
            var voter = StartVoter(files, TimeProvider.System, new LogLines());
            RequestVote(voter);
            Watch(voter);
            Sys.Stop(voter);
            ExpectTerminated(voter);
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
        var files = DiskWithCorruptJournal(isLogMissing: false);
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

    /// <summary>On a full disk, the flushed mark is deleted instead of lowered. The log must still count as flushed.</summary>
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
    public void A_vote_whose_directory_flush_has_failed_is_withheld_until_there_is_room_to_save_it_again()
    {
        var files = new FaultyFileSystem(TimeProvider.System);
        using (var store = VoterStore.Open(files, Folder, static () => 1000, new LogLines()))
            store.Run(new VoterEffect.SaveMeta(new(OldDisk, LeaderEpoch, Leader, IsConfirmed: true)));
        var time = new FakeTimeProvider();
        var voter = StartVoter(files, time, new LogLines());
        voter.Tell(new QuorumRequest.Vote(Leader, LeaderEpoch, 0), TestActor);
        ExpectMsg<QuorumResponse.Voted>();
        files.Sync();
        files.FailDirectoryFlush = _ => true;
        Assert.Null(RequestVote(voter));

        files.FailDirectoryFlush = null;
        files.FreeBytes = 0;
        time.Advance(DiskBackoff.LongestPause);
        Assert.Null(RequestVote(voter));

        files.FreeBytes = long.MaxValue;
        time.Advance(DiskBackoff.LongestPause);
        Assert.NotNull(RequestVote(voter));
        files.CutPower();
        using var afterPowerCut = VoterStore.Open(files, Folder, static () => 1000, new LogLines());
        Assert.Equal(NextEpoch, afterPowerCut.Load()?.Meta.VotedEpoch);
    }

    [Fact]
    public void A_flipped_bit_in_the_list_of_voters_does_not_fail_the_start()
    {
        var files = new InMemoryFileSystem(TimeProvider.System);
        files.CreateDirectory("metadata");
        var bytes = VoterStore.Batch(RecordedVoters.None.Write, timestampMs: 0);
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
        var store = VoterStore.Open(files, Folder, static () => 1000, new LogLines());
        store.Run(new VoterEffect.SaveMeta(new(OldDisk, LeaderEpoch, Leader, IsConfirmed: true)));
        store.Run(new VoterEffect.Write(
            Offset.Zero, [.. Enumerable.Range(0, Entries).Select(i => new QuorumEntry(LeaderEpoch, new byte[i], i == 0 ? Voters : null))]));
        store.Flush();
        if (hasSnapshot)
        {
            store.Run(new VoterEffect.SaveSnapshot(new(new(2), LeaderEpoch, Voters, new byte[3])));
            store.Run(new VoterEffect.DropBefore(new(2)));
        }
        if (hasCrashed) store.Abandon();
        else store.Dispose();
        return files;
    }

    private static FaultyFileSystem DiskWithCorruptJournal(bool isLogMissing)
    {
        var files = new FaultyFileSystem(TimeProvider.System);
        using (var store = VoterStore.Open(files, Folder, static () => 1000, new LogLines()))
            store.Run(new VoterEffect.SaveMeta(new(OldDisk, LeaderEpoch, Leader, IsConfirmed: true)));
        if (isLogMissing) DeleteLog(files);
        else files.WriteAll($"{Folder}/quorum-state", [1, 2, 3]);
        files.Sync();
        return files;
    }

    private static void DeleteLog(ILogFileSystem files)
    {
        files.DeleteDirectory($"{Folder}/entries-0");
        files.DeleteFile($"{Folder}/quorum-flushed");
    }

    private static IEnumerable<string> FilesIn(InMemoryFileSystem files, string folder) => files.List(folder)
        .SelectMany(entry => entry.IsDirectory ? FilesIn(files, $"{folder}/{entry.Name}") : [$"{folder}/{entry.Name}"]);

    private QuorumResponse.Voted Vote(ILogFileSystem files, string fault)
    {
        var voter = StartVoter(files, TimeProvider.System, new LogLines());
        var vote = RequestVote(voter);
        Assert.True(vote is not null, $"The voter does not respond if {fault}.");
        Sys.Stop(voter);
        return vote;
    }

    private IActorRef StartVoter(ILogFileSystem files, TimeProvider time, LogLines log) =>
        Sys.ActorOf(QuorumVoterActor.Props(new VoterParts(Id, files, Folder, () => NewDisk, QuorumLimits.Default, time, log)));

    /// <returns>Null if the voter ignores the request.</returns>
    private QuorumResponse.Voted? RequestVote(IActorRef voter)
    {
        voter.Tell(new QuorumRequest.Vote(Leader, NextEpoch, 1), TestActor);
        voter.Tell(new Identify(0), TestActor); // Its response comes first if the voter ignores the request.
        if (ExpectMsg<object>() is not QuorumResponse.Voted vote) return null;
        ExpectMsg<ActorIdentity>();
        return vote;
    }
}
