using ActorBroker.Controller.Quorum;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Journal.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Unit.Controller;

public sealed class VoterStoreTests
{
    private const string Folder = "quorum";

    private static readonly VoterMeta Vote = VoterMeta.New(1) with { VotedEpoch = new(5), VotedFor = new(new(2), 1) };

    private readonly FaultyFileSystem _disk = new(TimeProvider.System);

    /// <summary>A voter that finds its vote answers a retried request without saving the vote again.</summary>
    [Theory]
    [InlineData("quorum-state.1")]
    [InlineData("quorum-state.2")]
    public void A_vote_that_is_found_after_a_failed_flush_survives_a_power_cut_in_both_copies(string copy)
    {
        var store = Open();
        store.Run(new VoterEffect.SaveMeta(VoterMeta.New(1)));
        _disk.FailFlush = path => path.EndsWith(copy, StringComparison.Ordinal);
        Assert.Throws<FailedFlushException>(() => store.Run(new VoterEffect.SaveMeta(Vote)));
        store.Abandon();
        _disk.FailFlush = null;

        store = Open();
        Assert.Equal(Vote, store.Load()?.Meta);
        store.Abandon();
        _disk.CutPower();
        var state = VoterFile.State(_disk, Folder);
        Assert.Equal(Vote, VoterStore.ReadMeta(state.Read()!));
        Assert.True(state.IsWhole);
    }

    [Theory]
    [InlineData(long.MaxValue)]
    [InlineData(0)]
    public void A_vote_that_is_found_after_a_failed_directory_flush_survives_a_power_cut(long freeBytes)
    {
        var store = Open();
        _disk.Fault = path => path == Folder ? new FailedFlushException($"Failed to flush '{path}'", 5) : null;
        Assert.Throws<FailedFlushException>(() => store.Run(new VoterEffect.SaveMeta(Vote)));
        store.Abandon();
        _disk.Fault = null;
        _disk.FreeBytes = freeBytes;

        store = Open();
        Assert.Equal(Vote, store.Load()?.Meta);
        store.Abandon();
        _disk.CutPower();
        _disk.FreeBytes = long.MaxValue;
        using var afterPowerCut = Open();
        Assert.Equal(Vote, afterPowerCut.Load()?.Meta);
    }

    [Fact]
    public void A_scrub_repeats_a_repair_whose_directory_flush_has_failed()
    {
        var store = Open();
        store.Run(new VoterEffect.SaveMeta(Vote));
        var voter = new QuorumVoter(new(1), store.Load()!, static () => 2, QuorumLimits.Default);
        VoterFile.State(_disk, Folder).Delete();
        _disk.Sync();
        _disk.FailDirectoryFlush = _ => true;
        Assert.Throws<FailedFlushException>(() => store.Scrub(voter));

        _disk.FailDirectoryFlush = null;
        store.Scrub(voter);
        store.Abandon();
        _disk.CutPower();
        Assert.True(VoterFile.State(_disk, Folder).Verify());
        using var afterPowerCut = Open();
        Assert.Equal(Vote, afterPowerCut.Load()?.Meta);
    }

    [Fact]
    public void A_snapshot_that_is_found_after_a_failed_directory_flush_survives_a_power_cut()
    {
        var snapshot = new QuorumSnapshot(new(2), Vote.VotedEpoch, VoterSet.Founding([new(new(1), 1)]), new byte[3]);
        var store = Open();
        store.Run(new VoterEffect.SaveMeta(Vote));
        _disk.FailDirectoryFlush = _ => true;
        Assert.Throws<FailedFlushException>(() => store.Run(new VoterEffect.SaveSnapshot(snapshot)));
        store.Abandon();

        _disk.FailDirectoryFlush = null;
        VoterStore.Open(_disk, Folder, static () => 1000, NullLogger.Instance, hasFailedFlush: true).Abandon();
        _disk.CutPower();
        using var afterPowerCut = Open();
        Assert.Equal(snapshot.End, afterPowerCut.Load()?.Snapshot?.End);
    }

    /// <summary>If it counted as a torn write, the voter would help to elect a controller that lacks it.</summary>
    [Fact]
    public void A_flushed_entry_that_is_cut_off_after_a_power_cut_is_known_to_be_lost()
    {
        var store = Open();
        store.Run(new VoterEffect.SaveMeta(Vote));
        for (var offset = 0; offset < 3; offset++)
        {
            store.Run(new VoterEffect.Write(new(offset), [new(Vote.VotedEpoch, new byte[50])]));
            store.Flush();
        }
        store.Abandon();
        _disk.CutPower();
        var segment = Path.Combine(Folder, "entries-0", "00000000000000000000.log");
        _disk.WriteAll(segment, _disk.ReadAll(segment).AsSpan(..^1));

        using var afterPowerCut = Open();
        Assert.Equal(3, afterPowerCut.Load()?.LostEnd?.Value);
    }

    [Theory]
    [InlineData("superblock.1")]
    [InlineData("entries-0/manifest.1")]
    public void A_scrub_restores_a_lost_copy(string name)
    {
        using var store = Open();
        store.Run(new VoterEffect.SaveMeta(Vote));
        var voter = new QuorumVoter(new(1), store.Load()!, static () => 2, QuorumLimits.Default);
        store.Run(new VoterEffect.Write(Offset.Zero, [new(Vote.VotedEpoch, new byte[50])]));
        store.Flush();
        var path = Paths.Native($"{Folder}/{name}");
        _disk.DeleteFile(path);

        store.Scrub(voter);

        Assert.True(_disk.FileExists(path));
    }

    [Fact]
    public void A_misdirected_batch_is_not_taken_for_an_entry_of_a_later_release()
    {
        using (var store = Open())
        {
            store.Run(new VoterEffect.SaveMeta(Vote));
            store.Run(new VoterEffect.Write(Offset.Zero, [new(Vote.VotedEpoch, new byte[200])]));
            store.Flush();
        }
        var segment = Path.Combine(Folder, "entries-0", "00000000000000000000.log");
        var bytes = _disk.ReadAll(segment).ToArray();
        TestBatch.Of(1).CopyTo(bytes, 0);
        _disk.WriteAll(segment, bytes);

        Assert.Null(JournalFormat.Check(_disk, Folder));
    }

    private VoterStore Open() => VoterStore.Open(_disk, Folder, static () => 1000, NullLogger.Instance);
}
