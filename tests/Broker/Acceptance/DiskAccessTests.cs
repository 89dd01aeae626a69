using System.Collections.Concurrent;
using ActorBroker.Journal.Files;

namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>The reads, writes and flushes of log files.</summary>
public sealed class DiskAccessTests : AcceptanceTest
{
    private const string Log = "t-0/00000000000000000000.log";

    private readonly ConcurrentQueue<FileCall> _calls = [];

    /// <summary>Reads of the log from this position on must wait for the disk.</summary>
    private long _cachedUpTo = long.MaxValue;

    public DiskAccessTests() : base(onDisk: true) => Files = new FaultyFileSystem(PhysicalFileSystem.Instance) { Watch = Watch };

    /// <summary>The broker only appends to the log, and never changes written bytes.</summary>
    [Fact]
    public async Task The_log_is_only_written_at_its_end()
    {
        await Client.CreateAsync("t", 1);
        for (var i = 0; i < 50; i++) await Client.ProduceAsync("t", 0, new string('x', 1 + (i * 37)));
        var end = 0L;
        foreach (var write in CallsToTheLog(FileCallKind.Write))
        {
            Assert.Equal(end, write.Position);
            end += write.Bytes;
        }
        Assert.Equal(new FileInfo(Path.Combine(Folder, Log)).Length, end);
        Assert.Empty(CallsToTheLog(FileCallKind.Truncate));
    }

    /// <summary>The operating system writes acknowledged records from the page cache to the disk.</summary>
    [Fact]
    public async Task With_write_caching_records_are_acknowledged_without_a_flush()
    {
        await Client.CreateAsync("t", 1, ("write.caching", "true"));
        var before = FlushesOfTheLog();
        for (var i = 0; i < 20; i++) await Client.ProduceAsync("t", 0, $"{i}");
        Assert.Equal(before, FlushesOfTheLog());
    }

    [Theory]
    [InlineData("true", 1, 20)]
    [InlineData("true", 5, 4)]
    [InlineData("false", 5, 20)]
    public async Task Records_are_flushed_after_flush_messages(string caching, int messages, int flushes)
    {
        await Client.CreateAsync("t", 1, ("write.caching", caching), ("flush.messages", $"{messages}"));
        var before = FlushesOfTheLog();
        for (var i = 0; i < 20; i++) await Client.ProduceAsync("t", 0, $"{i}");
        await UntilAsync(() => FlushesOfTheLog() - before >= flushes);
        Assert.Equal(flushes, FlushesOfTheLog() - before);
    }

    [Fact]
    public async Task Records_are_flushed_after_flush_ms()
    {
        await RestartAsync(("log.flush.scheduler.interval.ms", "20"));
        await Client.CreateAsync("t", 1, ("write.caching", "true"), ("flush.ms", "1"));
        var before = FlushesOfTheLog();
        await Client.ProduceAsync("t", 0, "unflushed");
        await UntilAsync(() => FlushesOfTheLog() > before);
    }

    [Fact]
    public async Task The_broker_writes_a_batch_by_one_call()
    {
        await Client.CreateAsync("t", 1);
        await Client.ProduceAsync("t", 0, [.. Enumerable.Range(0, 10_000).Select(i => $"record {i}")]);
        var write = Assert.Single(CallsToTheLog(FileCallKind.Write));
        Assert.Equal(new FileInfo(Path.Combine(Folder, Log)).Length, write.Bytes);
    }

    /// <summary><c>sendfile</c> sends the records of a fetch from the page cache.</summary>
    [Fact]
    public async Task A_large_fetch_does_not_read_the_log_into_the_process()
    {
        await Client.CreateAsync("t", 1);
        for (var i = 0; i < 4; i++) await Client.ProduceAsync("t", 0, new string('x', 900_000));
        var before = CallsToTheLog(FileCallKind.Read).Count();
        var fetched = await Client.FetchAsync("t", 0, from: 0);
        Assert.Equal(new FileInfo(Path.Combine(Folder, Log)).Length, fetched.Records.Length);
        var reads = CallsToTheLog(FileCallKind.Read).Skip(before);
        // The broker reads headers of batches to find the end of the response.
        Assert.InRange(reads.Sum(r => r.Bytes), 0, fetched.Records.Length / 10);
    }

    [Fact]
    public async Task A_consumer_of_uncached_records_makes_the_broker_read_one_fetch_ahead()
    {
        const int FetchBytes = 1_000_000;
        await Client.CreateAsync("t", 1);
        for (var i = 0; i < 8; i++) await Client.ProduceAsync("t", 0, new string('x', 900_000));
        await RestartAsync();
        var before = CallsToTheLog(FileCallKind.Read).Count();
        Volatile.Write(ref _cachedUpTo, 0);

        var fetched = await Client.FetchAsync("t", 0, from: 0, FetchBytes);

        Assert.InRange(fetched.Records.Length, 900_000, FetchBytes);
        await UntilAsync(() => ReadUpTo() >= 2 * fetched.Records.Length);
        Assert.InRange(ReadUpTo(), 0, 3 * fetched.Records.Length);

        long ReadUpTo() => CallsToTheLog(FileCallKind.Read).Skip(before).Where(read => read.Bytes > 100_000)
            .Max(read => read.Position + read.Bytes);
    }

    private void Watch(FileCall call)
    {
        if (call.Kind == FileCallKind.Read && call.Path.EndsWith(Log, StringComparison.Ordinal)
            && call.Position + call.Bytes > Volatile.Read(ref _cachedUpTo))
        {
            DiskWaits.ThrowIfRefused();
            Volatile.Write(ref _cachedUpTo, call.Position + call.Bytes);
        }
        _calls.Enqueue(call);
    }

    private int FlushesOfTheLog() => CallsToTheLog(FileCallKind.Flush).Count();

    private IEnumerable<FileCall> CallsToTheLog(FileCallKind kind) =>
        _calls.Where(call => call.Kind == kind && call.Path.EndsWith(Log, StringComparison.Ordinal));
}
