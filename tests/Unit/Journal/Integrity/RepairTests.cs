using System.Buffers.Binary;
using ActorBroker.Journal;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Recovery;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

public sealed class RepairTests
{
    private const int Batches = 40;

    private static readonly int BatchBytes = TestBatch.Of(1).Length;
    private static readonly LogConfig Config = new() { SegmentBytes = 10 * BatchBytes, FlushMessages = 1 };

    private readonly TestDisk _disk = new();
    private readonly TestDisk _otherDisk = new();

    [Fact]
    [Trait("Category", "Property")]
    public void Two_logs_that_are_damaged_in_different_places_repair_each_other() => Seeds.ForAnySeed(seed =>
    {
        var random = new Random(seed);
        TestDisk[] disks = [new(), new()];
        // The segments of the two logs begin at different offsets.
        LogConfig[] configs = [Config, Config with { SegmentBytes = 7 * BatchBytes }];
        List<byte[]> expected = [];
        for (var i = 0; i < 2; i++)
        {
            using var filled = Filled(disks[i], configs[i]);
            expected = filled.ReadAll();
            filled.Close(clean: true);
        }
        for (var i = 0; i < 2; i++)
            for (var faults = random.Next(1, 4); faults > 0; faults--)
                Damage(disks[i], random);

        var logs = disks.Select((disk, i) => disk.Open(configs[i])).ToArray();
        foreach (var log in logs)
        {
            log.HighWatermark = log.LogEndOffset;
            log.Scrub();
        }
        var lost = Enumerable.Range(0, Batches).Where(offset => logs.All(log => log.Damage.Contains(new(offset)))).ToArray();
        logs[0].RepairFrom(logs[1]);
        logs[1].RepairFrom(logs[0]);

        for (var i = 0; i < 2; i++)
        {
            logs[i].Dispose();
            disks[i].Files.CutPower(random);
            using var log = disks[i].Open(configs[i], new LogCheckpoint { Flushed = new(Batches) });
            log.Scrub();
            Assert.Equal(lost, Enumerable.Range(0, Batches).Where(offset => log.Damage.Contains(new(offset))));
            foreach (var offset in Enumerable.Range(0, Batches).Except(lost))
                Assert.Equal(expected[offset], log.Read(offset, maxBytes: 1).ToArray());
        }
    });

    [Fact]
    public void One_corrupt_batch_is_repaired_by_copying_that_batch()
    {
        using var log = Filled(_disk, Config);
        using var other = Filled(_otherDisk, Config);
        _disk.Files.FlipBit(_disk.PathOf(30), 8 * ((3 * BatchBytes) + 70));
        log.Scrub();
        Assert.Equal(BatchBytes, log.RepairFrom(other));
        Assert.Equal(other.ReadAll(), log.ReadAll());
    }

    /// <summary>The CRC does not cover a batch's offset, so one flipped bit turns 25 or 26 into 24.</summary>
    [Theory]
    [InlineData(25, 0)]
    [InlineData(26, 1)]
    public void A_batch_whose_offset_has_become_that_of_a_corrupt_batch_does_not_replace_it(int offset, int bit)
    {
        using var log = Filled(_disk, Config);
        using var other = Filled(_otherDisk, Config);
        _disk.Files.FlipBit(_disk.PathOf(20), 8 * ((4 * BatchBytes) + 70));
        _disk.Files.FlipBit(_disk.PathOf(20), (8 * (((offset - 20) * BatchBytes) + 7)) + bit);

        log.Scrub();

        Assert.Equal(offset == 25 ? [(24, 26)] : [(24, 25), (26, 27)], log.Corrupt());
        log.RepairFrom(other);
        Assert.Equal(other.ReadAll(), log.ReadAll());
    }

    /// <summary>The first segment has five batches of eight records. Each byte of the corrupt batch is tried.</summary>
    [Theory]
    [InlineData(1, 2, 8)]
    [InlineData(1, 2, 13)]
    [InlineData(1, 3, 13)]
    [InlineData(1, 3, 16)]
    [InlineData(3, 4, 24)]
    [InlineData(3, 4, 29)]
    [InlineData(2, 4, 24)]
    [Trait("Category", "Slow")]
    public void A_batch_whose_offset_is_lowered_after_a_corrupt_batch_is_repaired_with_it(int corruptBatch, int loweredBatch, long offset)
    {
        const int Records = 8;
        var batchBytes = TestBatch.Of(Records).Length;
        var config = Config with { SegmentBytes = 5 * batchBytes };
        using var other = Filled(_otherDisk, config, batches: 7, Records);
        for (var corruptAt = 0; corruptAt < batchBytes; corruptAt++)
        {
            var disk = new TestDisk();
            using var log = Filled(disk, config, batches: 7, Records);
            var bytes = disk.Files.ReadAll(disk.PathOf(0));
            bytes[(corruptBatch * batchBytes) + corruptAt] ^= 1;
            BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(loweredBatch * batchBytes), offset);
            disk.Files.WriteAll(disk.PathOf(0), bytes);

            log.Scrub();

            var failure = $"With byte {corruptAt} corrupt, the scrubber has found {string.Join(' ', log.Corrupt())}.";
            Assert.True(log.Damage.Contains(new(corruptBatch * Records)) && log.Damage.Contains(new(loweredBatch * Records)), failure);
            log.RepairFrom(other);
            Assert.Equal(other.ReadAll(), log.ReadAll());
        }
    }

    /// <summary>The gaps are from an earlier cleanup policy. Each byte that the CRC covers is tried.</summary>
    [Fact]
    public void A_gap_after_the_successor_of_a_corrupt_batch_does_not_make_the_successor_corrupt()
    {
        using var other = Filled(_otherDisk, Config);
        var kept = other.ReadAll().Where((_, offset) => offset is < 3 or 8 or 9).SelectMany(batch => batch).ToArray();
        for (var corruptAt = RecordBatchHeader.CrcCoversFrom; corruptAt < BatchBytes; corruptAt++)
        {
            var disk = new TestDisk();
            using var log = disk.Open(Config with { CleanupCompact = true });
            Assert.True(log.TryStageFromLeader(kept, TestBatch.Time));
            log.WriteStaged(TestBatch.Time);
            Assert.Equal(10, log.LogEndOffset.Value);
            log.Config = Config;
            disk.Files.FlipBit(disk.PathOf(0), (8 * (BatchBytes + corruptAt)) + 1);

            log.Scrub();

            Assert.Equal([(1, 2)], log.Corrupt());
        }
    }

    [Fact]
    public void Two_batches_with_raised_epochs_are_repaired_instead_of_their_successors()
    {
        using var log = Filled(_disk, Config);
        using var other = Filled(_otherDisk, Config);
        _disk.Files.FlipBit(_disk.PathOf(10), 8 * ((4 * BatchBytes) + RecordBatchHeader.MagicAt - 1));
        _disk.Files.FlipBit(_disk.PathOf(10), 8 * ((5 * BatchBytes) + RecordBatchHeader.LeaderEpochAt));

        log.Scrub();

        Assert.Equal([(14, 16)], log.Corrupt());
        log.RepairFrom(other);
        Assert.Equal(other.ReadAll(), log.ReadAll());
    }

    [Fact]
    public void A_log_that_has_diverged_is_no_source()
    {
        using var log = Filled(_disk, Config);
        using var stale = _otherDisk.Open(Config);
        stale.AppendMany(Batches); // All in the first epoch.
        stale.HighWatermark = stale.LogEndOffset;
        _disk.Truncate(_disk.PathOf(10), 0);
        log.Scrub();
        log.RepairFrom(stale);
        Assert.Equal([(10, 20)], log.Corrupt());
    }

    [Fact]
    public void A_log_that_has_diverged_is_no_source_even_if_the_start_of_the_next_epoch_was_lost_with_the_records()
    {
        Filled(_disk, Config).Dispose();
        _disk.DeleteManifest();
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * ((6 * BatchBytes) + 70)); // This is the first batch of epoch 1.
        using var log = _disk.Open(Config);
        log.Scrub();
        using var stale = _otherDisk.Open(Config);
        stale.AppendMany(Batches); // All in the first epoch.
        stale.HighWatermark = new(6);

        log.RepairFrom(stale);
        Assert.Equal([(6, 7)], log.Corrupt());

        using var intact = Filled(new TestDisk(), Config);
        log.RepairFrom(intact);
        Assert.Equal(intact.ReadAll(), log.ReadAll());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_new_leader_repairs_the_end_of_the_previous_epoch_from_a_log_that_is_out_of_sync(int laterBatches)
    {
        using var log = Filled(_disk, Config);
        using var other = Filled(_otherDisk, Config);
        other.HighWatermark = Offset.Zero;
        var epoch = log.Epochs.Latest.Value + 1;
        log.BeginEpoch(new(epoch));
        for (var i = 0; i < laterBatches; i++) log.Append(TestBatch.Of(1), epoch: epoch);
        _disk.Files.FlipBit(_disk.PathOf(30), 8 * ((9 * BatchBytes) + 70));
        log.Scrub();
        Assert.Equal([(Batches - 1, Batches)], log.Corrupt());

        log.RepairFrom(other);
        Assert.Empty(log.Corrupt());
        Assert.Equal(other.ReadAll(), log.ReadAll().Take(Batches));
    }

    [Fact]
    public void A_log_that_has_compacted_the_records_away_closes_the_gap_without_them()
    {
        using var log = Filled(_disk, Config with { CleanupCompact = true });
        using var compacted = _otherDisk.Open(Config with { CleanupCompact = true });
        var kept = log.ReadAll().Where((_, offset) => offset is < 12 or >= 23).SelectMany(batch => batch).ToArray();
        Assert.True(compacted.TryStageFromLeader(kept, TestBatch.Time));
        compacted.WriteStaged(TestBatch.Time);
        _disk.Truncate(_disk.PathOf(10), 0);
        log.Scrub();
        log.RepairFrom(compacted);
        log.Scrub();
        Assert.Empty(log.Corrupt());
        Assert.Equal(Batches - 8, log.ReadAll().Sum(batch => TestBatch.Header(batch).RecordCount));
        // A follower may continue at any offset of the gap.
        Assert.All(log.ReadAll(), batch => Assert.Equal(0, TestBatch.Header(batch).LastOffsetDelta));
    }

    [Fact]
    public void Offsets_that_are_given_up_become_batches_without_records()
    {
        using var log = Filled(_disk, Config);
        _disk.Truncate(_disk.PathOf(10), 0);
        log.Scrub();
        EmptyBatches.ReplaceDamage(log, TestBatch.Time);
        log.Scrub();
        Assert.Empty(log.Corrupt());
        Assert.Equal(Batches - 10, log.ReadAll().Sum(batch => TestBatch.Header(batch).RecordCount));
    }

    [Fact]
    public void The_producers_are_stale_until_the_batches_that_recovery_skipped_are_repaired()
    {
        using var other = _otherDisk.Open(Config);
        using (var filled = _disk.Open(Config))
        {
            foreach (var each in new[] { filled, other })
            {
                each.Append(TestBatch.Idempotent(producerId: 7, epoch: 0, sequence: 0));
                each.AppendMany(2);
                each.Flush();
            }
        }
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * 65);
        using var log = _disk.Open(Config);
        Assert.Equal(Offset.Zero, log.Damage.StaleFrom);

        log.RepairFrom(other);
        Assert.True(log.Damage.StaleFrom.IsNone);
        Assert.True(log.Producers.Check(TestBatch.Header(TestBatch.Idempotent(producerId: 7, epoch: 0, sequence: 0))).IsDuplicate);
    }

    private static PartitionLog Filled(TestDisk disk, LogConfig config, int batches = Batches, int records = 1)
    {
        var log = disk.Open(config);
        for (var i = 0; i < batches; i++) log.Append(TestBatch.Of(records), epoch: i / 6);
        log.Flush();
        log.HighWatermark = log.LogEndOffset;
        return log;
    }

    /// <summary>Damages a closed segment. A log that has lost its end is copied again instead.</summary>
    private static void Damage(TestDisk disk, Random random)
    {
        if (disk.Names()[..^1] is not { Length: > 0 } closed) return;
        var path = Path.Combine(TestDisk.Folder, closed[random.Next(closed.Length)]);
        var length = disk.Files.ReadAll(path).Length;
        if (length == 0 || random.Next(4) == 0) disk.Files.DeleteFile(path);
        else if (random.Next(3) == 0) disk.Truncate(path, random.Next(length));
        else disk.Files.FlipBit(path, random.Next(8 * length));
        disk.Files.FlushDirectory(TestDisk.Folder);
    }
}
