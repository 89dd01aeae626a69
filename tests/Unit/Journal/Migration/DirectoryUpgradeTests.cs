using System.Buffers.Binary;
using System.Text;
using ActorBroker.Journal;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Migration;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Compaction;
using ActorBroker.Tests.Unit.Journal.Integrity;
using ActorBroker.Tests.Unit.Journal.Support;
using static ActorBroker.Tests.Unit.Journal.Migration.ConvertedDirectory;

namespace ActorBroker.Tests.Unit.Journal.Migration;

public sealed class DirectoryUpgradeTests
{
    private static readonly TopicPartition Transfers = new("transfers", 0);

    private readonly ConvertedDirectory _old = Old();

    private FaultyFileSystem Files => _old.Files;

    [Fact]
    public void It_keeps_everything_writes_no_segment_and_leaves_no_old_file()
    {
        Files.Watch = call => Assert.False(call.Kind is FileCallKind.Write or FileCallKind.Truncate && IsSegment(call.Path), call.Path);
        using (var directory = _old.Open()) Assert.Equal(9, directory.ClosedInEpoch);
        Files.CutPower();
        AssertIsConverted(_old);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void It_continues_after_a_power_cut_at_any_step(bool wasKilled)
    {
        for (var (step, left) = (0, -1); left < 0; step++)
        {
            var old = Old();
            AddEmptyLog(old.Files);
            if (wasKilled) old.Files.DeleteFile(Path.Combine(Data, ".kafka_cleanshutdown"));
            old.Files.Sync();
            left = step;
            old.Files.PowerFails = () => left-- == 0;
            old.Open().Dispose();
            old.Files.CutPower(wasKilled ? new Random(step) : null);

            // An earlier release may start only on a directory that has nothing of the new format.
            Assert.True(MetaProperties.IsCurrent(old.Files, Data) || !old.Paths().Exists(IsNew));
            AssertIsConverted(old);
        }
    }

    /// <summary>Version 0.1.0 had no checksum for the epochs, and after a crash the file may be outdated.</summary>
    [Theory]
    [InlineData("leader-epoch-checkpoint.crc-", false)]
    [InlineData("leader-epoch-checkpoint.crc-", true)]
    [InlineData("leader-epoch-checkpoint", false)]
    public void It_keeps_a_batch_that_ends_a_segment_with_a_new_epoch(string lostName, bool wasKilled)
    {
        var converted = new ConvertedDirectory();
        var directory = converted.Open();
        var log = OpenLog(directory, Orders);
        for (var epoch = 10; epoch < 30; epoch++) log.Append(TestBatch.Of(1), epoch);
        var expected = Committed(log);
        directory.Close(clean: true, brokerEpoch: 9);
        converted.Downgrade();
        foreach (var path in converted.Paths(FolderOf(Orders)).Where(path => path.Contains(lostName, StringComparison.Ordinal)))
            converted.Files.DeleteFile(path);
        if (wasKilled) converted.Files.DeleteFile(Path.Combine(Data, ".kafka_cleanshutdown"));

        using var upgraded = converted.Open();

        Assert.Equal(expected, Committed(OpenLog(upgraded, Orders)));
    }

    [Fact]
    public void It_continues_after_a_full_disk_without_reading_the_finished_logs_again()
    {
        Files.Fault = path => path.Contains(Superblock.FileName, StringComparison.Ordinal) ? new IOException("No space", 28) : null;
        Assert.Equal(LogStorageFailure.DiskFull, Assert.Throws<LogStorageException>(_old.Open).Failure);
        Files.Fault = null;
        Files.WatchReads(path => Assert.False(IsSegment(path), path));
        _old.Open().Dispose();
        Files.Watch = null;
        AssertIsConverted(_old);
    }

    [Fact]
    public void An_empty_log_keeps_only_its_entry()
    {
        AddEmptyLog(Files);
        using var directory = _old.Open();
        Assert.Contains(new(new("empty", 0), Id, FolderOf(new("empty", 0))) { HasFolder = false }, directory.Found);
        Assert.False(Files.DirectoryExists(FolderOf(new("empty", 0))));
    }

    /// <summary>The intact directory stands in for another replica.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_flipped_bit_in_a_batch_header_is_sealed_as_good(bool wasKilled)
    {
        using var peer = new ConvertedDirectory().Open();
        var intact = OpenLog(peer, Orders);
        foreach (var (path, position, header) in BatchesOf(Orders).Where(batch => batch.Header.BaseOffset >= intact.LogStartOffset))
            foreach (var at in (int[])[0, 6, 7, 11, 14, 15, RecordBatchHeader.MagicAt, 18, 26, RecordBatchHeader.SizeBytes])
            {
                var old = Old();
                if (wasKilled) old.Files.DeleteFile(Path.Combine(Data, ".kafka_cleanshutdown"));
                old.Files.FlipBit(path, (8 * (position + at)) + (at % 3));
                AssertIsReported(old, intact, header.BaseOffset);
            }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_index_reveals_an_offset_that_has_moved_within_a_gap_of_a_compacted_log(int distance)
    {
        var indexed = BinaryPrimitives.ReadInt32BigEndian(Files.ReadAll(PathOf(Table, 0, OldPartitionFiles.OffsetIndex)).AsSpan(4));
        var (path, position, header) = BatchesOf(Table).First(batch => batch.Position == indexed);
        Files.FlipBit(path, (8 * (position + 7)) + distance - 1);

        using var peer = new ConvertedDirectory().Open();
        AssertIsReported(_old, OpenLog(peer, Table), header.BaseOffset);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_transaction_index_replaces_a_corrupt_marker_of_which_there_is_no_other_copy(bool awaitsRebuild)
    {
        var (path, position, marker) = BatchesOf(Orders).First(batch => batch.Header.Attributes.IsControl);
        Files.FlipBit(path, 8 * (position + RecordBatchHeader.SizeBytes));
        if (awaitsRebuild) Files.WriteAll(PathOf(Orders, marker.BaseOffset.Value, OldPartitionFiles.Reindexing), []);

        using var directory = _old.Open();
        var log = OpenLog(directory, Orders);
        EmptyBatches.ReplaceDamage(log, TestBatch.Time);
        Assert.True(log.TryReadCommitted(new(8), marker.NextOffset, int.MaxValue, minOneBatch: true, out var range, out var aborted));
        using (range) Assert.Equal(AbortingProducer, Assert.Single(aborted).ProducerId);
    }

    [Fact]
    public void A_transaction_stays_aborted_if_its_marker_is_corrupt_and_the_transaction_index_is_cut()
    {
        var (path, position, marker) = BatchesOf(Orders).First(batch => batch.Header.Attributes.IsControl);
        Files.FlipBit(path, 8 * (position + RecordBatchHeader.SizeBytes));
        Files.Truncate(Path.ChangeExtension(path, OldPartitionFiles.TransactionIndex), 10);

        using var directory = _old.Open();
        var log = OpenLog(directory, Orders);
        EmptyBatches.ReplaceDamage(log, TestBatch.Time);
        Assert.Contains(log.AbortedBetween(log.Segments, new(8), marker.NextOffset), abort => abort.ProducerId == AbortingProducer);
    }

    [Fact]
    public void A_corrupt_commit_marker_does_not_make_its_transaction_part_of_the_next_aborted_one()
    {
        var old = CommitAndAbort();
        old.Downgrade();
        CorruptCommitMarker(old);

        using var directory = old.Open();
        var log = OpenLog(directory, Transfers);
        EmptyBatches.ReplaceDamage(log, TestBatch.Time);
        log.Rebuild();

        Assert.Equal(2, Assert.Single(log.AbortedBetween(log.Segments, Offset.Zero, log.LogEndOffset)).FirstOffset.Value);
    }

    /// <summary>The earlier release has rebuilt the index without the commit marker, and meant to do so again after the repair.</summary>
    [Fact]
    public void A_transaction_index_that_is_marked_as_incomplete_is_not_trusted()
    {
        var old = CommitAndAbort();
        old.Downgrade();
        CorruptCommitMarker(old);
        new OldIndexes(old.Files, FolderOf(Transfers), Offset.Zero).WriteAborts([new(AbortingProducer, new(0), new(3), new(4))]);
        old.Files.WriteAll(PathOf(Transfers, 0, OldPartitionFiles.Reindexing), []);

        using var peer = CommitAndAbort().Open();
        AssertIsReported(old, OpenLog(peer, Transfers), new(1));
    }

    [Fact]
    public void A_transaction_that_began_in_a_missing_first_segment_stays_aborted()
    {
        using var peer = new ConvertedDirectory().Open();
        var intact = OpenLog(peer, Orders);
        var ofMarker = intact.Segments.Of(new(14));
        Assert.True(ofMarker.BaseOffset.Value > 8);
        foreach (var segment in intact.Segments.All.TakeWhile(each => each != ofMarker)) Files.DeleteFile(segment.Path);
        foreach (var path in _old.Paths().Where(path => Path.GetExtension(path) == OldPartitionFiles.Snapshot)) Files.DeleteFile(path);

        AssertIsReported(_old, intact, new(8));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_missing_segment_of_a_compacted_log_does_not_cost_the_batch_before_it(bool isWholeGroup)
    {
        var old = new ConvertedDirectory();
        var written = old.Open();
        var original = OpenLog(written, Table);
        foreach (var (index, key) in ((string[])["hot", "twice", "twice", "next"]).Index())
        {
            if (index == 3) original.Roll(TestBatch.Time);
            using var batch = new RecordBatchBuilder();
            batch.Append(TestBatch.Time + 1000 + index, Encoding.UTF8.GetBytes(key), "v"u8.ToArray());
            original.Append(batch.Build());
        }
        original.Commit();
        Assert.True(original.Compact());
        var bases = original.Segments.All.Select(segment => segment.BaseOffset).ToList();
        written.Close(clean: true);
        old.Downgrade();
        var last = TestBatch.Split(old.Files.ReadAll(PathOf(Table, bases[^2].Value))).TakeLast(2).Select(batch => batch.Header).ToList();
        Assert.True(last[0].NextOffset < last[1].BaseOffset);
        var prefix = PathOf(Table, bases[^1].Value, isWholeGroup ? "." : SegmentName.Log);
        foreach (var path in old.Paths().Where(path => path.StartsWith(prefix, StringComparison.Ordinal))) old.Files.DeleteFile(path);

        using var directory = old.Open();
        var log = OpenLog(directory, Table);

        Assert.Equal((last[1].NextOffset, 0), (log.Damage.LostTail?.From, log.Damage.Ranges.Length));
    }

    [Fact]
    public void An_index_entry_that_does_not_fit_its_gap_costs_no_record()
    {
        foreach (var bit in (int[])[0, 8, 16, 28])
        {
            var old = Old();
            old.Files.FlipBit(PathOf(Table, 0, OldPartitionFiles.OffsetIndex), bit);
            AssertIsConverted(old);
        }
    }

    [Fact]
    public void A_folder_that_was_rolled_back_after_a_clean_stop_does_not_undo_a_deletion()
    {
        var saved = _old.Paths(FolderOf(Orders)).ToDictionary(path => path, Files.ReadAll);
        var directory = _old.Open();
        OpenLog(directory, Orders).AdvanceLogStart(new(11), TestBatch.Time);
        directory.Close(clean: true, brokerEpoch: 9);
        _old.Downgrade();
        foreach (var path in _old.Paths(FolderOf(Orders))) Files.DeleteFile(path);
        foreach (var (path, bytes) in saved) Files.WriteAll(path, bytes);

        using var upgraded = _old.Open();

        Assert.Equal(11, OpenLog(upgraded, Orders).LogStartOffset.Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_other_file_is_needed_for_the_records_and_aborted_transactions(bool isMissing)
    {
        using var peer = new ConvertedDirectory().Open();
        var expected = Committed(OpenLog(peer, Orders));
        foreach (var path in _old.Paths().Where(path => !IsSegment(path) && !path.EndsWith(".properties", StringComparison.Ordinal)))
        {
            var old = Old();
            if (isMissing) old.Files.DeleteFile(path);
            else if (old.Files.ReadAll(path).Length is > 0 and var length) old.Files.FlipBit(path, 4L * length);
            using var directory = old.Open();
            var log = OpenLog(directory, Orders);
            log.AdvanceLogStart(new(7), TestBatch.Time); // Deleted records may return with a lost log start.
            Assert.Equal((path, expected), (path, Committed(log)));
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_missing_or_emptied_segment_is_reported(int index)
    {
        using var peer = new ConvertedDirectory().Open();
        var intact = OpenLog(peer, Orders);
        var segment = intact.Segments.All[index];
        Files.DeleteFile(segment.Path);
        AssertIsReported(_old, intact, segment.EndOffset + -1);

        var emptied = Old();
        emptied.Files.WriteAll(segment.Path, []);
        AssertIsReported(emptied, intact, segment.EndOffset + -1);
    }

    [Fact]
    public void A_corrupt_last_batch_keeps_its_bytes_and_its_offset_after_a_clean_stop()
    {
        var (path, position, header) = BatchesOf(Orders)[^1];
        Files.FlipBit(path, 8 * (position + RecordBatchHeader.SizeBytes));
        var corrupt = Files.ReadAll(path);

        using var directory = _old.Open();
        var log = OpenLog(directory, Orders);
        Assert.Equal((header.NextOffset, true), (log.LogEndOffset, log.Damage.Contains(header.BaseOffset)));
        Assert.Null(log.Damage.LostTail);
        Assert.Equal(corrupt, Files.ReadAll(path));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_bad_batch_that_was_never_flushed_is_a_torn_write_only_after_a_reboot(bool isSameBoot)
    {
        foreach (var name in (string[])[".kafka_cleanshutdown", "recovery-point-offset-checkpoint", "replication-offset-checkpoint"])
            Files.DeleteFile(Path.Combine(Data, name));
        Files.WriteAll(Path.Combine(Data, ".boot-id"), Encoding.UTF8.GetBytes(isSameBoot ? $"{Files.BootId}" : "another"));
        var (path, position, _) = BatchesOf(Orders).Single(batch => batch.Header.BaseOffset.Value == 11);
        Files.FlipBit(path, 8 * (position + RecordBatchHeader.SizeBytes));

        using var directory = _old.Open();
        var log = OpenLog(directory, Orders);
        Assert.Equal((isSameBoot ? 20 : 11, isSameBoot), (log.LogEndOffset.Value, log.Damage.Contains(new(11))));
    }

    [Fact]
    public void A_missing_folder_is_reported()
    {
        Files.DeleteDirectory(FolderOf(Orders));
        using var directory = _old.Open();
        Assert.Equal([Orders], directory.Vanished);
        Assert.Equal(20, OpenLog(directory, Orders).Damage.LostTail?.Flushed.Value);
    }

    [Fact]
    public void A_read_error_during_the_conversion_costs_no_record()
    {
        Files.WatchReads(path =>
        {
            if (path == PathOf(Table, 0)) throw FaultyFileSystem.InputOutputError(path);
        });
        _old.Open().Dispose();
        Files.Watch = null;
        AssertIsConverted(_old);
    }

    /// <summary>The swap merges the first two segments.</summary>
    [Theory]
    [InlineData(".swap")]
    [InlineData(".cleaned")]
    [InlineData(".repaired")]
    public void An_interrupted_swap_is_finished_or_undone(string suffix)
    {
        var segments = BatchesOf(Orders).Select(batch => batch.Path).Distinct().ToList();
        for (var (step, left) = (0, -1); left < 0 && step < 40; step++)
        {
            var old = Old();
            old.Files.WriteAll(segments[0] + suffix, [.. Files.ReadAll(segments[0]), .. Files.ReadAll(segments[1])]);
            left = step;
            old.Files.PowerFails = () => left-- == 0;
            old.Open().Dispose();
            old.Files.CutPower(new Random(step));
            AssertIsConverted(old);
            Assert.Equal(suffix != ".swap", old.Files.FileExists(segments[1]));
            Assert.False(old.Files.FileExists(segments[0] + suffix));
        }
    }

    [Fact]
    public void A_complete_copy_from_another_directory_is_converted_and_used()
    {
        var copy = Path.Combine(Data, PartitionFolderName.OfFuture(Orders, "x"));
        Files.RenameDirectory(FolderOf(Orders), copy);
        OldPartitionFiles.WriteCompleteMark(Files, copy, Orders);
        _old.Open().Dispose();
        _old.Downgrade();
        using (var directory = _old.Open()) directory.ResolveCopies(_ => false);
        Assert.Equal(_old.Content, _old.Describe());
    }

    [Fact]
    public void A_deleted_partition_leaves_neither_files_nor_offsets()
    {
        var deleted = Path.Combine(Data, PartitionFolderName.OfDeleted(Orders, "x"));
        Files.RenameDirectory(FolderOf(Orders), deleted);
        using var directory = _old.Open();
        Assert.False(Files.DirectoryExists(deleted));
        Assert.Equal([Table], directory.Superblock.Current.Partitions.Keys);
    }

    private static bool IsSegment(string path) => path.EndsWith(SegmentName.Log, StringComparison.Ordinal);

    private static bool IsNew(string path) => PartitionUpgrade.IsDerived(Path.GetFileName(path));

    private static ConvertedDirectory CommitAndAbort()
    {
        var converted = new ConvertedDirectory();
        var directory = converted.Open();
        var log = OpenLog(directory, Transfers);
        foreach (var outcome in (ControlRecordType[])[ControlRecordType.Commit, ControlRecordType.Abort])
        {
            log.Append(Transactional(AbortingProducer));
            log.Append(Marker(AbortingProducer, outcome));
        }
        directory.Close(clean: true);
        return converted;
    }

    private static void CorruptCommitMarker(ConvertedDirectory directory) =>
        directory.Files.FlipBit(PathOf(Transfers, 0), 8 * (Transactional(AbortingProducer).Length + RecordBatchHeader.SizeBytes));

    private static void AddEmptyLog(FaultyFileSystem files)
    {
        var empty = new TopicPartition("empty", 0);
        files.CreateDirectory(FolderOf(empty));
        foreach (var suffix in (string[])[".log", ".index", ".timeindex"]) files.WriteAll(PathOf(empty, 0, suffix), []);
        files.WriteAll(Path.Combine(FolderOf(empty), "partition.metadata"), Encoding.UTF8.GetBytes($"version: 0\ntopic_id: {Id}\n"));
    }

    private static void AssertIsConverted(ConvertedDirectory directory)
    {
        Assert.Equal(directory.Content, directory.Describe());
        Assert.Equal(
            [MetaProperties.FileName, "superblock.1", "superblock.2"],
            directory.Paths().Where(path => !IsSegment(path) && !IsNew(path)).Select(Path.GetFileName));
    }

    /// <summary>Asserts that the offset is known to be corrupt or lost, also after a restart, and that all else is unchanged.</summary>
    private static void AssertIsReported(ConvertedDirectory old, PartitionLog intact, Offset offset)
    {
        using (var first = old.Open()) OpenLog(first, intact.Partition);
        using var directory = old.Open();
        var log = OpenLog(directory, intact.Partition);
        Assert.True(
            log.Damage.Contains(offset) || (log.Damage.LostTail is { } lost && lost.From <= offset && offset < lost.Flushed),
            $"Offset {offset} is not reported.");
        log.RepairFrom(intact);
        Assert.Equal(WithRecords(intact).Where(batch => TestBatch.Header(batch).BaseOffset < log.LogEndOffset), WithRecords(log));
        if (log.Damage.LostTail is null) Assert.Equal(Committed(intact), Committed(log));
    }

    private List<(string Path, int Position, RecordBatchHeader Header)> BatchesOf(TopicPartition partition)
    {
        List<(string, int, RecordBatchHeader)> batches = [];
        foreach (var path in _old.Paths(FolderOf(partition)).Where(IsSegment))
        {
            var position = 0;
            foreach (var (header, bytes) in TestBatch.Split(Files.ReadAll(path)))
            {
                batches.Add((path, position, header));
                position += bytes.Length;
            }
        }
        return batches;
    }
}
