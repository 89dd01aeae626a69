using ActorBroker.Client.Forwarding;
using ActorBroker.Client.Producing;
using ActorBroker.Journal;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Unit.Client.Forwarding;

public sealed class LocalQueueTests
{
    private const long NowMs = 1000;

    private readonly FaultyFileSystem _disk = new(TimeProvider.System);

    /// <summary>The forwarder may have passed the lost offsets, and would skip new records that got them.</summary>
    [Fact]
    public async Task Offsets_are_not_reused_after_a_failed_flush_has_lost_unflushed_records()
    {
        using var directory = LogDirectory.Open(_disk, "store", new("store", new BrokerId(0), new TopicId(1)), NullLogger.Instance);
        using var queue = new LocalQueue(directory, _disk, new("orders", 0), LogConfig.Default, NowMs, NullLogger.Instance);
        for (var i = 0; i < 3; i++) await StoreAsync();

        // The truncation of a torn write is flushed even with store.flush=false.
        _disk.FailWrite = static _ => true;
        await Assert.ThrowsAsync<LogStorageException>(StoreAsync);
        _disk.FailWrite = null;
        _disk.FailFlush = static _ => true;
        await Assert.ThrowsAsync<LogStorageException>(StoreAsync);
        _disk.FailFlush = null;
        _disk.WriteAll(Path.Combine(queue.Journal.Directory, SegmentName.Of(Offset.Zero, SegmentName.Log)), []);

        await StoreAsync();
        Assert.Equal(4, queue.StoredEnd.Value);

        Task StoreAsync()
        {
            var stored = queue.Add(new ProducerRecord("orders", new byte[1], new byte[1]), NowMs);
            queue.Write(queue.TakePending(), flush: false, NowMs);
            return stored;
        }
    }
}
