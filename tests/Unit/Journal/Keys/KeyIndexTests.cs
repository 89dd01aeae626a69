using System.Text;
using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Keys;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Compaction;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Keys;

public sealed class KeyIndexTests
{
    private static readonly LogConfig Journal = new()
    {
        HasKeyIndex = true,
        CleanupCompact = true,
        CleanupDelete = false,
        CompactsBySequence = true,
        MinCleanableDirtyRatio = 0,
        FileDeleteDelayMs = 0,
    };

    private readonly TestDisk _disk = new();

    private readonly record struct Stored(long Offset, string Key, long Sequence, long DeleteTo);

    /// <summary>The model is a scan of the whole log.</summary>
    [Fact]
    [Trait("Category", "Property")]
    public void The_index_finds_what_a_scan_finds_after_truncations_compactions_power_cuts_and_damage() => Seeds.ForAnySeed(seed =>
    {
        var random = new Random(seed);
        var disk = new TestDisk();
        var config = Journal with { SegmentBytes = random.Next(300, 3000) };
        var log = disk.Open(config);
        var epoch = 0;
        for (var step = 0; step < 60; step++)
        {
            var before = Scan(log);
            switch (random.Next(14))
            {
                case 0 when log.LogEndOffset > log.HighWatermark:
                    log.TruncateTo(new(random.NextInt64(log.HighWatermark.Value, log.LogEndOffset.Value)), TestBatch.Time);
                    epoch++;
                    break;
                case 1:
                    log.Commit();
                    log.Compact();
                    var after = Scan(log);
                    Assert.Equal(Keys.Select(key => Last(before, key)), Keys.Select(key => Last(after, key)));
                    Assert.Equal(Keys.SelectMany(key => Events(before, key)), Keys.SelectMany(key => Events(after, key)));
                    break;
                case 2:
                    var checkpoint = new LogCheckpoint { Flushed = log.RecoveryPoint, HighWatermark = log.HighWatermark };
                    log.Dispose();
                    disk.Files.CutPower(random);
                    log = disk.Open(config, checkpoint);
                    epoch = epoch + 1;
                    break;
                case 3 when disk.Names(SegmentName.KeyIndex) is { Length: > 0 } names:
                    var path = Path.Combine(TestDisk.Folder, names[random.Next(names.Length)]);
                    if (disk.Files.ReadAll(path).Length is > 0 and var bytes) disk.Files.FlipBit(path, random.Next(8 * bytes));
                    break;
                case 4:
                    while (log.IndexKeys())
                    {
                    }
                    Assert.False(log.KeysAreBehind(onlyNewest: false));
                    break;
                default:
                    log.Append(RandomBatch(random, before), epoch);
                    break;
            }
            Compare(log, random);
        }
        log.Dispose();
    });

    [Fact]
    public void Reading_a_key_costs_what_its_own_records_cost()
    {
        using var log = _disk.Open(Journal with { SegmentBytes = 1 << 20 });
        for (var i = 0; i < 300; i++)
        {
            log.Append(Batch([.. Enumerable.Range(0, 1000).Select(other => ($"other-{other}", i + 1L, 0L))]));
            if (i % 100 == 0) log.Append(Batch(("wanted", i + 1, 0)));
        }
        Assert.True(log.SegmentCount > 5);
        Read(log, "wanted", 1);
        var reads = 0;
        _disk.Files.WatchReads(_ => reads++);

        Assert.Equal([1, 101, 201], Read(log, "wanted", 1).Select(record => record.Sequence));
        Assert.InRange(reads, 3, 24);
        reads = 0;
        Assert.Empty(Read(log, "never written", 1));
        Assert.Equal(0, reads);
    }

    [Fact]
    public void A_large_segment_has_several_runs_and_a_restart_reads_only_the_batches_after_them()
    {
        using (var log = _disk.Open(Journal))
        {
            for (var i = 0; i * 1000 < 1.1 * SegmentKeys.MaxTableEntries; i++)
                log.Append(Batch([.. Enumerable.Range(0, 1000).Select(key => ($"{key}", i + 1L, 0L))]));
            Assert.Equal([145], log.LastSequences([KeyCondition.HashOf("7"u8)])!);
            log.Close(clean: true);
        }
        using var again = _disk.Open(Journal);
        var bytes = 0L;
        _disk.Files.Watch = call => bytes += call.Path.EndsWith(SegmentName.Log, StringComparison.Ordinal) ? call.Bytes : 0;
        Assert.Equal([145], again.LastSequences([KeyCondition.HashOf("7"u8)])!);
        Assert.InRange(bytes, 1, again.SizeBytes / 7); // The header of the run's last batch, and the 13 batches after it.
        Assert.Equal(Enumerable.Range(100, 46).Select(i => (long)i), Read(again, "7", 100).Select(record => record.Sequence));
    }

    [Fact]
    public void Compaction_removes_deleted_events_and_keeps_their_highest_number()
    {
        using var log = _disk.Open(Journal with { SegmentBytes = 100, DeleteRetentionMs = 0 });
        log.Append(Batch(("a", 1, 0), ("b", 1, 0), ("a", 2, 0), ("b", 2, 0)));
        log.Append(Batch(("a", 0, 1)));
        log.Append(Batch(("a", 0, 2)));
        for (var round = 1; round <= 3; round++)
        {
            log.Append(Batch(("c", round, 0)));
            log.Commit();
            Assert.True(log.Compact(TestBatch.Time + round));
        }
        Assert.Equal([new(1, "b", 1, 0), new(3, "b", 2, 0), new Stored(5, "a", 0, 2)], Scan(log).Where(record => record.Key != "c"));
        Assert.Equal([2, 2], log.LastSequences([KeyCondition.HashOf("a"u8), KeyCondition.HashOf("b"u8)])!);
    }

    [Fact]
    public void A_full_disk_still_serves_keys()
    {
        using var log = _disk.Open(Journal with { SegmentBytes = 100 });
        for (var i = 1; i <= 3; i++) log.Append(Batch(("a", i, 0)));
        _disk.Files.FreeBytes = 0;
        Assert.Equal(3, Read(log, "a", 1).Count);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public void An_unreadable_index_is_built_again(int position)
    {
        using (var filled = _disk.Open(Journal with { SegmentBytes = 100 }))
        {
            for (var i = 1; i <= 3; i++) filled.Append(Batch(("a", i, 0)));
            Assert.Equal(3, Read(filled, "a", 1).Count);
            filled.Close(clean: true);
        }
        _disk.Files.MakeUnreadable(_disk.PathOf(0, SegmentName.KeyIndex), position..(position + 1));
        using var log = _disk.Open(Journal);
        Assert.Equal(3, Read(log, "a", 1).Count);
    }

    [Fact]
    public void A_damaged_batch_fails_the_search_instead_of_hiding_a_record()
    {
        using var log = _disk.Open(Journal);
        log.Append(Batch(("a", 1, 0)));
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * 70);
        Assert.Equal(LogStorageFailure.Corrupt, Assert.Throws<LogStorageException>(() => Read(log, "a", 1)).Failure);
    }

    /// <summary>The CRC does not cover the offset of the second batch, which is 7.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(6)]
    public void A_changed_offset_fails_the_search_instead_of_hiding_records(int bit)
    {
        using var log = _disk.Open(Journal);
        var first = Batch([.. Enumerable.Range(1, 7).Select(sequence => ("a", (long)sequence, 0L))]);
        log.Append(first);
        log.Append(Batch(("a", 8, 0), ("a", 9, 0), ("a", 10, 0), ("b", 1, 0), ("b", 2, 0)));
        log.Append(Batch(("a", 11, 0)));
        Assert.Equal(11, Read(log, "a", 1).Count);

        _disk.Files.FlipBit(_disk.PathOf(0), (8 * (first.Length + RecordBatchHeader.LengthAt - 1)) + bit);

        Assert.Equal(LogStorageFailure.Corrupt, Assert.Throws<LogStorageException>(() => Read(log, "a", 1)).Failure);
    }

    [Fact]
    public void A_full_answer_does_not_end_with_a_batch_whose_offset_was_lowered()
    {
        using var log = _disk.Open(Journal);
        var first = Batch(("b", 1, 0));
        log.Append(first);
        log.Append(Batch(("a", 1, 0), ("a", 2, 0), ("a", 3, 0)));
        Assert.Equal(3, Read(log, "a", 1).Count);

        _disk.Files.FlipBit(_disk.PathOf(0), 8 * (first.Length + RecordBatchHeader.LengthAt - 1));

        var request = new ReadKeyRequest("orders", 0, Bytes("a")) { FromSequence = 1, MaxBytes = 1 };
        Assert.Throws<LogStorageException>(() => log.ReadKey(request, log.LogEndOffset));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_missing_segment_fails_the_search_instead_of_hiding_a_record(long missing)
    {
        var config = new LogConfig { HasKeyIndex = true, SegmentBytes = 100 };
        using (var filled = _disk.Open(config))
        {
            for (var i = 1; i <= 3; i++) filled.Append(Batch(("a", i, 0)));
            filled.Close(clean: true);
        }
        _disk.Files.DeleteFile(_disk.PathOf(missing));
        using var log = _disk.Open(config);
        Assert.Equal(LogStorageFailure.Corrupt, Assert.Throws<LogStorageException>(() => Read(log, "a", 1)).Failure);
    }

    [Fact]
    public void A_deleted_segment_takes_its_index_with_it()
    {
        using var log = _disk.Open(new() { HasKeyIndex = true, SegmentBytes = 100, FileDeleteDelayMs = 0 });
        for (var i = 1; i <= 3; i++) log.Append(Batch(("a", i, 0)));
        Assert.Equal(3, Read(log, "a", 0).Count);
        Assert.Equal(2, _disk.Names(SegmentName.KeyIndex).Length);
        log.Commit();
        log.AdvanceLogStart(new(2), TestBatch.Time);
        Assert.Empty(_disk.Names(SegmentName.KeyIndex));
        Assert.Equal(3, Assert.Single(Read(log, "a", 0)).Sequence);
    }

    private static string[] Keys => ["a", "b", "c", ""];

    private static void Compare(PartitionLog log, Random random)
    {
        var all = Scan(log);
        Assert.Equal(Keys.Select(key => Last(all, key)), log.LastSequences([.. Keys.Select(key => KeyCondition.HashOf(Bytes(key)))])!);
        var ends = log.ReadAll().Select(batch => TestBatch.Header(batch).NextOffset).Append(log.LogEndOffset)
            .Where(end => end >= log.HighWatermark).ToList();
        var key = Keys[random.Next(Keys.Length)];
        var end = ends[random.Next(ends.Count)];
        var from = random.Next(1, 20);
        var visible = all.FindAll(record => record.Offset < end.Value && record.Key == key);
        Assert.Equal(visible, Read(log, key, 0, end, random.Next(1, 400)));
        Assert.Equal(visible.TakeLast(1), Read(log, key, ReadKeyRequest.LastRecord, end));
        Assert.Equal(Events(visible, key).Where(record => record.Sequence >= from), Read(log, key, from, end, random.Next(1, 400)));
    }

    private static long Last(List<Stored> all, string key) =>
        all.Where(record => record.Key == key).Select(record => Math.Max(record.Sequence, record.DeleteTo)).DefaultIfEmpty().Max();

    private static List<Stored> Events(List<Stored> all, string key)
    {
        var deletedTo = all.Where(record => record.Key == key).Select(record => record.DeleteTo).DefaultIfEmpty().Max();
        return all.FindAll(record => record.Key == key && record.Sequence > deletedTo);
    }

    /// <summary>Sequence numbers ascend with gaps, as a leader accepts them.</summary>
    private static byte[] RandomBatch(Random random, List<Stored> all)
    {
        var last = Keys.ToDictionary(key => key, key => Last(all, key));
        var records = Enumerable.Range(0, random.Next(1, 5)).Select(_ => Keys[random.Next(Keys.Length)]).Select(key => random.Next(8) switch
        {
            0 => (key, 0L, 0L),
            1 when last[key] > 0 => (key, 0L, random.NextInt64(1, last[key] + 1)),
            _ => (key, last[key] += random.Next(1, 3), 0L),
        });
        return Batch(random.Next(4) == 0 ? CompressionCodec.Snappy : CompressionCodec.None, [.. records]);
    }

    private static byte[] Batch(params (string Key, long Sequence, long DeleteTo)[] records) => Batch(CompressionCodec.None, records);

    private static byte[] Batch(CompressionCodec codec, (string Key, long Sequence, long DeleteTo)[] records)
    {
        using var batch = new RecordBatchBuilder(new() { Codec = codec });
        foreach (var (key, sequence, deleteTo) in records)
            batch.Append(
                TestBatch.Time, Bytes(key), deleteTo > 0 ? null : new byte[8],
                sequence > 0 ? [new(KeyHeaders.SequenceName, Bytes($"{sequence}"))]
                : deleteTo > 0 ? [new(KeyHeaders.DeleteToName, Bytes($"{deleteTo}"))]
                : []);
        return batch.Build();
    }

    private static List<Stored> Read(PartitionLog log, string key, long fromSequence, Offset? end = null, int maxBytes = 1 << 20)
    {
        var request = new ReadKeyRequest("orders", 0, Bytes(key)) { FromSequence = fromSequence, MaxBytes = maxBytes };
        var found = new List<Stored>();
        while (true)
        {
            var response = log.ReadKey(request, end ?? log.LogEndOffset)!;
            found.AddRange(RecordsOf(TestBatch.Split(response.Records).Select(batch => batch.Bytes)));
            if (response.NextOffset == response.EndOffset) return found;
            request = request with { FromOffset = response.NextOffset };
        }
    }

    private static List<Stored> Scan(PartitionLog log) => RecordsOf(log.ReadAll());

    private static List<Stored> RecordsOf(IEnumerable<byte[]> batches)
    {
        var found = new List<Stored>();
        foreach (var batch in batches)
        {
            Assert.True(RecordBatchValidator.CheckStored(batch, out _).IsNone);
            using var records = RecordBatchReader.Open(batch, int.MaxValue);
            foreach (var record in records)
            {
                var headers = KeyHeaders.OfStored(record, records.Header);
                found.Add(new(record.Offset.Value, Encoding.UTF8.GetString(record.Key), headers.Sequence, headers.DeleteTo));
            }
        }
        return found;
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
