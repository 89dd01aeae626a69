using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Integrity;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Recovery;

/// <summary>Damages every byte of every file of a log, and expects what the table of <see cref="LogRecovery"/> says.</summary>
public sealed class RecoveryTableTests
{
    private const int Producer = 7;

    private static readonly LogConfig Config = new() { SegmentBytes = 1700, FlushMessages = 1, RetentionMs = -1, IsReplicated = true };

    /// <summary>The batches of a log with three epochs, gaps, and a committed and an aborted transaction.</summary>
    private static readonly List<byte[]> Batches = Build();

    public static TheoryData<string> Metadata => [SegmentName.Frames, SegmentName.Aborts, SegmentName.Producers, ".1", ".2"];

    [Theory]
    [MemberData(nameof(Metadata))]
    public void A_flipped_bit_in_any_byte_of_a_file_without_batches_changes_nothing(string suffix)
    {
        var (disk, checkpoint) = Stopped();
        var expected = Describe(disk.Open(Config, checkpoint));
        Assert.NotEmpty(disk.Names(suffix));
        foreach (var name in disk.Names(suffix))
            for (var at = 0; at < disk.Files.ReadAll(PathOf(name)).Length; at++)
            {
                var damaged = CopyOf(disk);
                damaged.Files.FlipBit(PathOf(name), (8L * at) + (at % 8));
                Assert.Equal(expected, Describe(damaged.Open(Config, checkpoint)));
            }
    }

    [Fact]
    public void Any_set_of_files_without_batches_can_be_lost()
    {
        var (disk, checkpoint) = Stopped();
        var expected = Describe(disk.Open(Config, checkpoint));
        var names = disk.Names("").Except(disk.Names()).ToArray();
        for (var set = 0; set < 1 << names.Length; set++)
        {
            var damaged = CopyOf(disk);
            foreach (var name in names.Where((_, index) => ((set >> index) & 1) == 1)) damaged.Files.DeleteFile(PathOf(name));
            Assert.Equal(expected, Describe(damaged.Open(Config, checkpoint)));
        }
    }

    [Fact]
    public void A_file_that_receives_the_content_of_another_changes_nothing()
    {
        var (disk, checkpoint) = Stopped();
        var expected = Describe(disk.Open(Config, checkpoint));
        foreach (var target in disk.Names("").Except(disk.Names()))
            foreach (var source in disk.Names(""))
            {
                var damaged = CopyOf(disk);
                damaged.Files.WriteAll(PathOf(target), disk.Files.ReadAll(PathOf(source)));
                Assert.Equal(expected, Describe(damaged.Open(Config, checkpoint)));
            }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_flipped_bit_in_any_byte_of_a_batch_costs_exactly_that_batch_until_it_is_repaired(bool reboots)
    {
        var (disk, checkpoint) = Stopped();
        using var intact = CopyOf(disk).Open(Config, checkpoint);
        var expected = Describe(CopyOf(disk).Open(Config, checkpoint));
        foreach (var (path, position, index) in PlacesOfBatches(disk))
            for (var at = 0; at < Batches[index].Length; at++)
            {
                var damaged = CopyOf(disk, reboots);
                damaged.Files.FlipBit(path, (8L * (position + at)) + (at % 8));
                var log = damaged.Open(Config, checkpoint);
                log.Scrub();
                var lost = new OffsetRange(index == 0 ? Offset.Zero : EndOf(index - 1), EndOf(index));
                // The offsets of a gap count too, because nothing but the corrupt batch says where the gap ends.
                var range = Assert.Single(log.Damage.Ranges);
                Assert.Equal(lost.From, range.From);
                Assert.Equal(index + 1 < Batches.Count ? TestBatch.Header(Batches[index + 1]).BaseOffset : lost.To, range.To);
                log.RepairFrom(intact);
                Assert.Equal(expected.Where(line => !IsEmptyBatch(line)), Describe(log).Where(line => !IsEmptyBatch(line)));
            }
    }

    /// <summary>Frames are written after their batches, so a crash can leave any number of them.</summary>
    [Fact]
    public void A_truncated_or_missing_active_segment_ends_the_log_however_many_of_its_frames_are_left()
    {
        var batches = Enumerable.Range(0, 5).Select(InOwnEpoch).ToList();
        var (disk, checkpoint) = Stopped(batches);
        var frames = disk.PathOf(0, SegmentName.Frames);
        Assert.InRange(disk.Files.ReadAll(frames).Length / Frame.EntryBytes, batches.Count, int.MaxValue);
        for (var frameBytes = 0; frameBytes <= disk.Files.ReadAll(frames).Length; frameBytes += Frame.EntryBytes)
            for (var kept = 0; kept < batches.Count; kept++)
            {
                var damaged = CopyOf(disk);
                damaged.Files.Truncate(frames, frameBytes);
                if (kept == 0) damaged.Files.DeleteFile(disk.PathOf(0));
                else damaged.Files.Truncate(disk.PathOf(0), kept * batches[0].Length);

                using var log = damaged.Open(Config, checkpoint);

                Assert.Equal((kept, batches.Count), (log.LogEndOffset.Value, log.Damage.LostTail?.Flushed.Value));
                Assert.Equal(batches.Take(kept), log.ReadAll());
            }
    }

    [Fact]
    public void A_missing_active_segment_whose_frames_end_in_a_gap_is_a_lost_tail()
    {
        var (disk, checkpoint) = Stopped([InOwnEpoch(0), InOwnEpoch(10), InOwnEpoch(11)]);
        using (var log = disk.Open(Config, checkpoint))
        {
            Assert.Equal(5, log.TruncateTo(new(5), TestBatch.Time).Value);
            log.Close(clean: true);
            checkpoint = log.Checkpoint;
        }
        disk.Files.DeleteFile(disk.PathOf(0));

        using var opened = disk.Open(Config, checkpoint);

        Assert.Equal((0, 5), (opened.LogEndOffset.Value, opened.Damage.LostTail?.Flushed.Value));
    }

    /// <summary>The closed segment has gaps and a digest, and the active one has neither.</summary>
    [Fact]
    public void A_flipped_bit_in_any_header_is_never_served_even_if_all_frames_are_lost()
    {
        var (disk, checkpoint) = Stopped(Batches.Take(25));
        disk.DeleteAll(SegmentName.Frames);
        foreach (var (path, position, index) in PlacesOfBatches(disk))
            for (var bit = 0; bit < 8 * RecordBatchHeader.CrcCoversFrom; bit++)
            {
                var damaged = CopyOf(disk);
                damaged.Files.FlipBit(path, (8L * position) + bit);
                using var log = damaged.Open(Config, checkpoint);
                log.Scrub();
                var header = TestBatch.Header(Batches[index]);
                Assert.True(
                    log.Damage.Contains(header.BaseOffset) || log.Damage.LostTail?.From <= header.BaseOffset, $"{index}, bit {bit}");
            }
    }

    [Fact]
    public void Intact_batches_of_another_partition_with_the_same_offsets_are_corruption()
    {
        var disk = new TestDisk();
        var other = new TestDisk();
        using var log = disk.Open();
        using var sibling = other.Open();
        for (var i = 0; i < 10; i++)
        {
            log.Append(TestBatch.Of(1));
            sibling.Append(TestBatch.Of(1, timestampMs: i is >= 3 and < 6 ? 1 : TestBatch.Time));
        }

        disk.Files.WriteAll(disk.PathOf(0), other.Files.ReadAll(other.PathOf(0)));

        Assert.Equal(3, log.Read(0).EndOffset.Value);
        Assert.Equal([(3, 6)], log.Corrupt());
    }

    private static byte[] InOwnEpoch(int offset)
    {
        using var batch = new RecordBatchBuilder(new() { BaseOffset = new(offset), LeaderEpoch = new(offset) });
        batch.Append(TestBatch.Time, default, "value"u8.ToArray());
        return batch.Build();
    }

    private static bool IsEmptyBatch(string line) => line.Length == 2 * RecordBatchHeader.SizeBytes;

    private static Offset EndOf(int batch) => TestBatch.Header(Batches[batch]).NextOffset;

    private static string PathOf(string name) => Path.Combine(TestDisk.Folder, name);

    private static IEnumerable<(string Path, int Position, int Index)> PlacesOfBatches(TestDisk disk)
    {
        var index = 0;
        foreach (var path in disk.Names().Select(PathOf))
            for (var position = 0; position < disk.Files.ReadAll(path).Length; position += Batches[index++].Length)
                yield return (path, position, index);
    }

    /// <summary>Returns all that a client or another replica can learn from a log, after its maintenance, and closes it.</summary>
    private static List<string> Describe(PartitionLog log)
    {
        using var closing = log;
        log.Scrub();
        log.ApplyRetention(TestBatch.Time);
        Assert.False(log.Scrub().HasFoundWrongIndex);
        List<string> facts =
        [
            $"{log.LogStartOffset} {log.LogEndOffset} {log.HighWatermark} {log.FirstOpenTransaction} {log.Damage.LostTail}",
            $"{string.Join(' ', log.Damage.Ranges)} {log.Damage.IsStale}",
            .. log.ReadAll().Select(Convert.ToHexString),
            .. log.AbortedBetween(log.Segments, log.LogStartOffset, log.LogEndOffset).Select(aborted => $"{aborted}"),
            .. log.Producers.Describe().Select(producer => $"{producer.ProducerId} {producer.LastSequence} {producer.LastOffset}"),
        ];
        foreach (var header in log.ReadAll().Select(batch => TestBatch.Header(batch)).Where(header => header.RecordCount > 0))
            facts.Add($"{log.Epochs.At(header.BaseOffset)} {log.OffsetForTimestamp(header.MaxTimestampMs)}");
        return facts;
    }

    private static TestDisk CopyOf(TestDisk disk, bool reboots = true)
    {
        var copy = new TestDisk();
        copy.Files.CreateDirectory(TestDisk.Folder);
        foreach (var path in disk.Names("").Select(PathOf)) copy.Files.WriteAll(path, disk.Files.ReadAll(path));
        if (reboots) copy.Reboot();
        return copy;
    }

    private static (TestDisk Disk, LogCheckpoint Checkpoint) Stopped(IEnumerable<byte[]>? batches = null)
    {
        var disk = new TestDisk();
        var log = disk.Open(Config);
        Assert.True(log.TryStageFromLeader((batches ?? Batches).SelectMany(batch => batch).ToArray(), TestBatch.Time));
        log.WriteStaged(TestBatch.Time);
        log.HighWatermark = log.LogEndOffset;
        log.Close(clean: true);
        return (disk, log.Checkpoint);
    }

    private static List<byte[]> Build()
    {
        using var log = new TestDisk().Open();
        for (var i = 0; i < 44; i++)
        {
            var timestampMs = TestBatch.Time + i;
            using var record = new RecordBatchBuilder(
                new() { ProducerId = Producer, ProducerEpoch = 0, BaseSequence = i / 11, IsTransactional = true });
            record.Append(timestampMs, "key"u8.ToArray(), "value"u8.ToArray());
            var marker = new ControlRecord(i / 11 % 2 == 0 ? ControlRecordType.Abort : ControlRecordType.Commit, 0);
            log.Append(
                (i % 11) switch
                {
                    2 => record.Build(),
                    5 => marker.ToBatch(timestampMs, Producer, producerEpoch: 0),
                    _ => TestBatch.Of(1 + (i % 2), timestampMs: timestampMs),
                },
                epoch: 2 * (i / 16));
        }
        return [.. log.ReadAll().Where((_, index) => index is not (7 or 9 or 10 or 29 or 31))];
    }
}
