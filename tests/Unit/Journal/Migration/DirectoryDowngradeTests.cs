using System.Text;
using ActorBroker.Journal;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Migration;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Compaction;
using ActorBroker.Tests.Unit.Journal.Support;
using static ActorBroker.Tests.Unit.Journal.Migration.ConvertedDirectory;

namespace ActorBroker.Tests.Unit.Journal.Migration;

public sealed class DirectoryDowngradeTests
{
    private readonly ConvertedDirectory _current = new();

    [Fact]
    public void It_leaves_only_files_that_earlier_releases_know()
    {
        Assert.Contains(_current.Paths(), path => SegmentName.TryParseId(Path.GetFileName(path), out var id, out _) && id.Serial > 0);
        _current.Downgrade();
        Assert.StartsWith("#\nversion=1\n", SmallFiles.TextOf(_current.Files, MetaProperties.PathIn(Data)), StringComparison.Ordinal);
        Assert.All(_current.Paths(), path => Assert.Matches(
            @"^(\d{20}\.(log|index|timeindex|txnindex|snapshot)|.*-checkpoint(\.crc-.*)?|partition.metadata|forwarded|generation"
            + @"|meta.properties|\.kafka_cleanshutdown)$",
            Path.GetFileName(path)));
    }

    /// <summary>The old format takes the first epoch's offset for the log start, and a drained log has an epoch before its start.</summary>
    [Fact]
    public void It_does_not_bring_back_the_last_record_of_a_drained_log()
    {
        var directory = _current.Open();
        var log = OpenLog(directory, Table);
        var end = log.LogEndOffset;
        log.AdvanceLogStart(end, TestBatch.Time);
        directory.Close(clean: true, brokerEpoch: 9);

        _current.Downgrade();

        var epochs = OldEpochFile.ReadUnverified(_current.Files, FolderOf(Table));
        Assert.DoesNotContain(epochs.Entries, entry => entry.StartOffset < end);
        Assert.Equal(end, OpenLog(_current.Open(), Table).LogStartOffset);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void It_can_be_repeated_after_a_power_cut_at_any_step(bool keepsSomeWrites)
    {
        var expected = FilesOf(Old());
        for (var (step, left) = (0, -1); left < 0; step++)
        {
            var directory = new ConvertedDirectory();
            left = step;
            directory.Files.PowerFails = () => left-- == 0;
            directory.Downgrade();
            directory.Files.CutPower(keepsSomeWrites ? new Random(step) : null);

            // An earlier release may start as soon as the label allows it.
            if (!MetaProperties.IsCurrent(directory.Files, Data)) Assert.Superset(expected.ToHashSet(), FilesOf(directory).ToHashSet());
            directory.Downgrade();
            Assert.Equal(expected, FilesOf(directory));
        }
    }

    [Fact]
    public void After_an_interruption_this_release_opens_the_directory_or_asks_for_the_command()
    {
        HashSet<bool> opens = [];
        for (var (step, left) = (0, -1); left < 0; step++)
        {
            var directory = new ConvertedDirectory();
            left = step;
            directory.Files.PowerFails = () => left-- == 0;
            directory.Downgrade();
            directory.Files.CutPower(new Random(step));

            var failure = Record.Exception(() => directory.Open().Dispose());
            opens.Add(failure is null);
            if (failure is null) Assert.Equal(directory.Content, directory.Describe());
            else Assert.Contains("Run 'actorbroker log downgrade' again", failure.Message, StringComparison.Ordinal);
        }
        Assert.Equal(2, opens.Count);
    }

    [Fact]
    public void An_upgrade_that_was_interrupted_at_any_step_can_be_undone()
    {
        for (var (step, left) = (0, -1); left < 0; step++)
        {
            var directory = Old();
            left = step;
            directory.Files.PowerFails = () => left-- == 0;
            directory.Open().Dispose();
            directory.Files.CutPower(new Random(step));

            directory.Downgrade();
            Assert.False(MetaProperties.IsCurrent(directory.Files, Data));
            Assert.DoesNotContain(directory.Paths(), path => PartitionUpgrade.IsDerived(Path.GetFileName(path)));
            Assert.Equal(directory.Content, directory.Describe());
        }
    }

    [Fact]
    public void After_a_crash_it_keeps_the_last_records_and_claims_no_clean_stop()
    {
        using (var crashing = _current.Open()) OpenLog(crashing, Orders).Append(TestBatch.Of(5), epoch: 3);
        _current.Downgrade();
        _current.Files.CutPower();

        using var directory = _current.Open();
        var log = OpenLog(directory, Orders);
        Assert.Equal((-1, new Offset(25), new Epoch(3)), (directory.ClosedInEpoch, log.LogEndOffset, log.LastEpoch));
    }

    [Theory]
    [InlineData(0, false, "corrupt or missing records")]
    [InlineData(2, false, "corrupt or missing records")]
    [InlineData(2, true, "has lost its records")]
    public void A_damaged_log_is_rejected_and_stays_reported(int segment, bool isShortened, string message)
    {
        var path = _current.Paths(FolderOf(Orders)).Where(each => each.EndsWith(".log", StringComparison.Ordinal)).ElementAt(segment);
        if (isShortened) _current.Files.WriteAll(path, _current.Files.ReadAll(path).AsSpan(..^1));
        else _current.Files.FlipBit(path, (8L * _current.Files.ReadAll(path).Length) - 1);
        Assert.Contains(message, Assert.Throws<LogStorageException>(_current.Downgrade).Message, StringComparison.Ordinal);

        using var directory = _current.Open();
        var log = OpenLog(directory, Orders);
        log.Verify(log.Segments.All[segment].EndOffset + -1);
        Assert.True(log.Damage is { Ranges.IsEmpty: false } or { LostTail: not null });
    }

    [Theory]
    [InlineData(SegmentName.Frames)]
    [InlineData(SegmentName.Aborts)]
    public void Damage_that_the_batches_can_repair_does_not_prevent_it(string suffix)
    {
        foreach (var path in _current.Paths(FolderOf(Orders)).Where(path => path.EndsWith(suffix, StringComparison.Ordinal)))
            _current.Files.FlipBit(path, (8L * _current.Files.ReadAll(path).Length) - 1);
        _current.Downgrade();
        Assert.Equal(FilesOf(Old()), FilesOf(_current));
    }

    [Fact]
    public void A_closed_segment_that_ends_in_a_gap_gets_an_empty_batch_for_it()
    {
        var follower = new TopicPartition("follower", 0);
        var directory = _current.Open();
        var log = directory.OpenLog(follower, Id, new() { SegmentBytes = 1500, CleanupCompact = true }, TestBatch.Time);
        foreach (var offset in (long[])[0, 1000])
        {
            var options = new RecordBatchOptions { BaseOffset = new(offset), LeaderEpoch = Epoch.Zero };
            Assert.True(log.TryStageFromLeader(CompactionKit.Batch(options, ("a", "1")), TestBatch.Time));
            log.WriteStaged(TestBatch.Time);
        }
        log.TruncateTo(new(500), TestBatch.Time);
        log.Append(CompactionKit.Batch(("a", new string('v', 1400))));
        var (bytes, end) = ((int)log.Segments.All[0].SizeBytes, log.Segments.All[0].EndOffset);
        directory.Close(clean: true);
        Assert.Equal(500, end.Value);

        _current.Downgrade();

        Assert.Equal(RecordBatchHeader.EmptyBatch(new(1), end, Epoch.Zero), _current.Files.ReadAll(PathOf(follower, 0))[bytes..]);
    }

    [Theory]
    [InlineData("\n")]
    [InlineData("\r\n")]
    public void A_directory_without_a_superblock_does_not_pass_for_an_old_one(string lineEnd)
    {
        var label = MetaProperties.PathIn(Data);
        _current.Files.WriteAll(label, Encoding.UTF8.GetBytes(SmallFiles.TextOf(_current.Files, label).ReplaceLineEndings(lineEnd)));
        foreach (var copy in _current.Paths().Where(path => path.Contains("superblock", StringComparison.Ordinal)))
            _current.Files.DeleteFile(copy);
        Assert.Contains("Both copies", Assert.Throws<LogStorageException>(_current.Downgrade).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_directory_in_use_is_rejected()
    {
        using var directory = _current.Open();
        Assert.Contains("in use", Assert.Throws<LogStorageException>(_current.Downgrade).Message, StringComparison.Ordinal);
    }

    /// <summary>Snapshots have the time at which their producers were seen, so only their names are compared.</summary>
    private static List<string> FilesOf(ConvertedDirectory directory) => directory.Paths().ConvertAll(path =>
        path.EndsWith(OldPartitionFiles.Snapshot, StringComparison.Ordinal)
            ? path
            : $"{path} {Convert.ToHexString(directory.Files.ReadAll(path))}");
}
