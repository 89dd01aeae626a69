using System.Net;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Inspection;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Kafka;

namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>The files of a partition: segments, frames and retention.</summary>
public sealed class StorageTests : AcceptanceTest
{
    private const long Hour = 3_600_000;

    private readonly PhysicalFileSystem _disk = new();

    public StorageTests() : base(onDisk: true)
    {
    }

    [Fact]
    public async Task Segment_files_have_the_names_of_their_base_offsets()
    {
        await ProduceHundredAsync("segment.bytes", $"{20 * Message(0).Length}");
        Assert.Equal(
            new[] { "00", "20", "40", "60", "80" }.Select(end => $"000000000000000000{end}.log"),
            FilesOf("t-0", "*.log").Select(f => Path.GetFileName(f)));
    }

    [Fact]
    public async Task Each_offset_is_found_in_its_segment()
    {
        await ProduceHundredAsync("segment.bytes", $"{20 * Message(0).Length}");
        for (var offset = 0; offset < 100; offset++)
        {
            var fetched = await Client.FetchAsync("t", 0, offset, maxBytes: 1);
            Assert.Equal(Message(offset).Length, fetched.Records.Length);
            Assert.Equal(offset, System.Buffers.Binary.BinaryPrimitives.ReadInt64BigEndian(fetched.Records.Span));
        }
    }

    [Fact]
    public async Task Frames_are_sparse_and_agree_with_the_log()
    {
        await Client.CreateAsync("t", 1);
        for (var i = 0; i < 100; i++) await Client.ProduceAsync("t", 0, TestBatch.At(1_000 + i, new string('x', 100)));
        await StopAsync();
        var log = File("00000000000000000000.log");
        var frames = SegmentDump.Frames(_disk, File("00000000000000000000.frames")).Select(frame => frame!.Value).ToList();
        Assert.Equal([16, 32, 48, 64, 80, 96, 100], frames.Select(frame => frame.To.Value));
        using (var segment = _disk.Open(log, LogFileMode.ReadExisting))
            Assert.Empty(frames.SelectMany(frame => SegmentDump.Mismatches(segment, frame)));
        var position = 0L;
        foreach (var (batch, offset) in SegmentDump.Batches(_disk, log).Select((b, i) => (b, i)))
        {
            Assert.Equal((true, new Offset(offset), position), (batch.IsValid, batch.Header.BaseOffset, batch.Position));
            position += batch.Bytes.Length;
        }
        Assert.Equal(new FileInfo(log).Length, position);
    }

    /// <summary>Otherwise each record would need a second write.</summary>
    [Fact]
    public async Task With_write_caching_the_broker_writes_frames_in_blocks()
    {
        await Client.CreateAsync("t", 1, ("write.caching", "true"));
        var frames = File("00000000000000000000.frames");
        for (var i = 0; i < 1000; i++) await Client.ProduceAsync("t", 0, "x");
        Assert.Equal(0, new FileInfo(frames).Length);
        for (var i = 0; i < 100; i++) await Client.ProduceAsync("t", 0, "x");
        Assert.Equal(65 * 128, new FileInfo(frames).Length);
    }

    [Fact]
    public async Task ListOffsets_returns_the_first_record_at_or_after_a_timestamp()
    {
        await Client.CreateAsync("t", 1, ("segment.bytes", "1000"));
        for (var i = 0; i < 100; i++) await Client.ProduceAsync("t", 0, TestBatch.At(1_000 + (10 * i), $"{i}"));
        for (var i = 0; i < 100; i++)
        {
            Assert.Equal(i, await Client.OffsetAsync("t", 0, 1_000 + (10 * i)));
            Assert.Equal(i, await Client.OffsetAsync("t", 0, 991 + (10 * i)));
        }
        Assert.Equal(-1, await Client.OffsetAsync("t", 0, 2_000));
        Assert.Equal(99, await Client.OffsetAsync("t", 0, ListOffsetsRequest.MaxTimestamp));
    }

    [Theory]
    [InlineData(1, -1, ErrorCode.None)]
    [InlineData(1, -2, ErrorCode.None)]
    [InlineData(6, -3, ErrorCode.UnsupportedVersion)]
    [InlineData(7, -3, ErrorCode.None)]
    [InlineData(7, -4, ErrorCode.UnsupportedVersion)]
    [InlineData(8, -4, ErrorCode.None)]
    [InlineData(8, -5, ErrorCode.UnsupportedVersion)]
    [InlineData(9, -5, ErrorCode.None)]
    [InlineData(10, -6, ErrorCode.UnsupportedVersion)]
    [InlineData(10, -7, ErrorCode.UnsupportedVersion)]
    [InlineData(10, long.MinValue, ErrorCode.UnsupportedVersion)]
    public async Task Each_version_of_ListOffsets_supports_only_its_special_timestamps(short version, long timestamp, ErrorCode expected)
    {
        await Client.CreateAsync("t", 1);
        var asked = new ListOffsetsRequest { Topics = [new("t", [new(0, Epoch.None, timestamp)])] };
        Assert.Equal(expected, (await Client.AskAsync(asked, version)).Topics[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public async Task Records_have_the_timestamps_of_the_producer_or_of_the_broker_as_their_topic_says()
    {
        await Client.CreateAsync("created", 1);
        await Client.CreateAsync("appended", 1, ("message.timestamp.type", "LogAppendTime"));
        var before = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var created = await Client.TryProduceAsync("created", 0, TestBatch.At(5_000, "a", "b"));
        var appended = await Client.TryProduceAsync("appended", 0, TestBatch.At(5_000, "a", "b"));
        Assert.Equal(-1, created.LogAppendTimeMs);
        Assert.InRange(appended.LogAppendTimeMs, before, before + 60_000);
        Assert.Equal([5_000, 5_001], (await Client.ReadAsync("created", 0)).Select(r => r.TimestampMs));
        Assert.All(await Client.ReadAsync("appended", 0), r => Assert.Equal(appended.LogAppendTimeMs, r.TimestampMs));
    }

    /// <summary>The consumer requests many records, and does not read the response.</summary>
    [Fact]
    public async Task A_consumer_that_stops_reading_does_not_delay_producers()
    {
        await Client.CreateAsync("t", 1);
        for (var i = 0; i < 12; i++) await Client.ProduceAsync("t", 0, new string('x', 1_000_000));
        using var reader = await RawClient.ConnectAsync(IPEndPoint.Parse(Broker.BootstrapServers));
        var all = new FetchRequest.Partition { PartitionMaxBytes = 50 << 20 };
        await reader.SendAsync(RawClient.Request(ApiKey.Fetch, 12, 7, TestKafkaClient.ToFetch("t", all)));
        for (var i = 12; i < 100; i++) Assert.Equal(i, await Client.ProduceAsync("t", 0, $"{i}"));
        Assert.InRange((await reader.ReceiveAsync()).Length, 12_000_000, int.MaxValue);
    }

    /// <summary>If a response can't be completed, the broker closes the connection. Otherwise the client would wait until its
    /// timeout.</summary>
    [Fact]
    public async Task A_fetch_from_a_file_that_was_truncated_meanwhile_closes_the_connection()
    {
        await Client.CreateAsync("t", 1);
        for (var i = 0; i < 3; i++) await Client.ProduceAsync("t", 0, new string('x', 900_000));
        using (var log = _disk.Open(File("00000000000000000000.log"), LogFileMode.OpenExisting)) log.SetLength(1_300_000);
        using var reader = await RawClient.ConnectAsync(IPEndPoint.Parse(Broker.BootstrapServers));
        var all = new FetchRequest.Partition { PartitionMaxBytes = 50 << 20 };
        await reader.SendAsync(RawClient.Request(ApiKey.Fetch, 12, 7, TestKafkaClient.ToFetch("t", all)));
        Assert.True(await reader.IsClosedByBrokerAsync());
    }

    [Fact]
    public async Task Old_segments_are_deleted_and_retention_ms_of_the_topic_overrides_that_of_the_broker()
    {
        await RestartAsync(
            ("log.retention.hours", "2"), ("log.retention.check.interval.ms", "50"), ("log.retention.timestamp.only", "true"));
        await Client.CreateAsync("short", 1, ("retention.ms", $"{Hour / 2}"), ("segment.bytes", "200"));
        await Client.CreateAsync("default", 1, ("segment.bytes", "200"));
        await Client.CreateAsync("forever", 1, ("retention.ms", "-1"), ("segment.bytes", "200"));
        var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        foreach (var topic in new[] { "short", "default", "forever" })
            foreach (var timestamp in new[] { now - (3 * Hour), now - Hour, now })
                for (var i = 0; i < 4; i++) await Client.ProduceAsync(topic, 0, TestBatch.At(timestamp, new string('x', 100)));
        await UntilAsync(async () => await Client.BoundsAsync("short", 0) == (8, 12));
        await UntilAsync(async () => await Client.BoundsAsync("default", 0) == (4, 12));
        Assert.Equal((0, 12), await Client.BoundsAsync("forever", 0));
        await Client.AlterAsync("forever", "retention.ms", $"{2 * Hour}");
        await UntilAsync(async () => await Client.BoundsAsync("forever", 0) == (4, 12));
    }

    [Fact]
    public async Task Segments_are_closed_at_log_segment_bytes()
    {
        await RestartAsync(("log.segment.bytes", "1000"));
        await Client.CreateAsync("t", 1);
        for (var i = 0; i < 30; i++) await Client.ProduceAsync("t", 0, new string('x', 100));
        var sizes = FilesOf("t-0", "*.log").Select(f => new FileInfo(f).Length).ToList();
        Assert.InRange(sizes.Count, 5, 10);
        Assert.All(sizes, s => Assert.InRange(s, 1, 1000));
    }

    [Fact]
    public async Task Records_are_deleted_by_request_by_retention_and_with_their_topic()
    {
        await RestartAsync(("log.retention.check.interval.ms", "50"), ("log.segment.delete.delay.ms", "1000"));
        await Client.CreateAsync("t", 1, ("segment.bytes", "1000"), ("retention.ms", "-1"));
        for (var i = 0; i < 60; i++) await Client.ProduceAsync("t", 0, new string('x', 100));

        var deleted = await Client.DeleteRecordsAsync("t", 0, before: 11);
        Assert.Equal((ErrorCode.None, new Offset(11)), (deleted.ErrorCode, deleted.LowWatermark));
        Assert.Equal(ErrorCode.OffsetOutOfRange, (await Client.FetchAsync("t", 0, 10)).Head.ErrorCode);
        Assert.Equal(49, (await Client.ReadAsync("t", 0, 11)).Count);
        Assert.Equal(ErrorCode.OffsetOutOfRange, (await Client.DeleteRecordsAsync("t", 0, before: 61)).ErrorCode);

        await Client.AlterAsync("t", "retention.bytes", "3000");
        await UntilAsync(() => FilesOf("t-0", "*.log").Sum(SizeOf) < 4000);
        Assert.InRange((await Client.BoundsAsync("t", 0)).Start, 12, 60);

        Assert.Equal(ErrorCode.None, await Client.DeleteTopicAsync("t"));
        await UntilAsync(() => !Directory.Exists(Path.Combine(Folder, "t-0")));
    }

    private static long SizeOf(string file)
    {
        try
        {
            return new FileInfo(file).Length;
        }
        catch (FileNotFoundException)
        {
            return 0; // The file was deleted after it was listed.
        }
    }

    private static byte[] Message(int i) => TestBatch.Of($"message {i:00}");

    private async Task ProduceHundredAsync(string key, string value)
    {
        await Client.CreateAsync("t", 1, (key, value));
        for (var i = 0; i < 100; i++) await Client.ProduceAsync("t", 0, Message(i));
    }

    private string File(string name) => Path.Combine(Folder, "t-0", name);

    private IEnumerable<string> FilesOf(string partition, string pattern) =>
        Directory.GetFiles(Path.Combine(Folder, partition), pattern).Order();
}
