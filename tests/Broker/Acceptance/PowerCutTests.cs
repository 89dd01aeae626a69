using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>Flushed records survive a power cut.</summary>
public sealed class PowerCutTests : AcceptanceTest
{
    private readonly FaultyFileSystem _disk = new(TimeProvider.System);

    public PowerCutTests() => Files = _disk;

    [Theory]
    [InlineData(-1, "preallocate", "false")]
    [InlineData(1, "preallocate", "false")]
    [InlineData(-1, "flush.messages", "1000")]
    [InlineData(-1, "flush.ms", "60000")]
    public async Task Acknowledged_records_survive_whatever_Kafkas_flush_configs_say(short acks, string key, string value)
    {
        await Client.CreateAsync("t", 2, (key, value), ("segment.bytes", "1000"));
        for (var i = 0; i < 60; i++) await Client.ProduceAsync("t", i % 2, TestBatch.Of($"{i}"), acks);
        await CutPowerAsync();
        for (var p = 0; p < 2; p++)
        {
            var expected = Enumerable.Range(0, 60).Where(i => i % 2 == p);
            Assert.Equal(expected.Select(i => $"{i}"), await Client.ReadValuesAsync("t", p));
        }
        Assert.Equal(30, await Client.ProduceAsync("t", 0, "next"));
    }

    /// <summary>The killed process had written the batch, but not flushed or acknowledged it.</summary>
    [Fact]
    public async Task A_retry_that_finds_its_batch_in_the_page_cache_is_acknowledged_only_after_a_flush()
    {
        await RestartAsync(("write.caching", "true"));
        await Client.CreateAsync("t", 1);
        var (id, epoch) = await Client.InitProducerAsync();
        var batch = TestBatch.Of(new RecordBatchOptions { ProducerId = id, ProducerEpoch = epoch, BaseSequence = 0 }, "a");
        await Client.ProduceAsync("t", 0, [.. batch]);
        _disk.Fault = FaultyFileSystem.InputOutputError; // Like a killed process, the broker can't touch the disk any more.
        await StopAsync();
        _disk.Fault = null;
        _disk.EndProcess();
        await RestartAsync(("write.caching", "false"));

        Assert.Equal(0, await Client.ProduceAsync("t", 0, batch));
        await CutPowerAsync();
        Assert.Equal(["a"], await Client.ReadValuesAsync("t", 0));
    }

    [Fact]
    public async Task Flush_messages_adds_flushes_to_write_caching()
    {
        await Client.CreateAsync("t", 1, ("write.caching", "true"), ("flush.messages", "4"));
        for (var i = 0; i < 10; i++) await Client.ProduceAsync("t", 0, $"{i}");
        await CutPowerAsync();
        Assert.Equal((0, 8), await Client.BoundsAsync("t", 0));
    }

    [Fact]
    public async Task Committed_offsets_survive()
    {
        await Client.CreateAsync("t", 1);
        await Client.ProduceAsync("t", 0, "a");
        await Client.FindCoordinatorAsync("g");
        Assert.Equal(ErrorCode.None, await Client.CommitAsync("g", "t", 0, 1));
        await CutPowerAsync();
        await Client.FindCoordinatorAsync("g");
        Assert.Equal(new Offset(1), (await Client.CommittedAsync("g", "t", 0)).CommittedOffset);
        Assert.Equal(["a"], await Client.ReadValuesAsync("t", 0));
    }

    /// <summary>The controller always flushes its journal.</summary>
    [Fact]
    public async Task Topics_always_survive()
    {
        var made = await Client.CreateAsync("t", 3, ("retention.ms", "-1"));
        await Client.CreateAsync("deleted", 1);
        await Client.DeleteTopicAsync("deleted");
        await CutPowerAsync();
        var topic = Assert.Single((await Client.AskAsync(new MetadataRequest())).Topics);
        Assert.Equal(("t", made.TopicId, 3), (topic.Name, topic.TopicId, topic.Partitions.Length));
        for (var p = 0; p < 3; p++) await Client.ProduceAsync("t", p, "works");
    }

    /// <summary>With <c>write.caching</c>, the last records can be lost, but none before them.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Of_unflushed_records_only_the_last_ones_are_lost(int seed)
    {
        await Client.CreateAsync("t", 1, ("write.caching", "true"), ("segment.bytes", "1000"), ("index.interval.bytes", "100"));
        for (var i = 0; i < 100; i++) await Client.ProduceAsync("t", 0, $"{i}");
        await CutPowerAsync(new Random(seed));
        // If the log knows that committed records are missing, it leads only after the controller has recorded the loss.
        await UntilAsync(async () => (await Client.TryProduceAsync("t", 0, TestBatch.Of("next"))).ErrorCode is ErrorCode.None);
        var left = await Client.ReadAsync("t", 0);
        Assert.Equal(Enumerable.Range(0, left.Count - 1).Select(i => $"{i}").Append("next"), left.Select(record => record.Value));
        Assert.Equal(left.Count - 1, left[^1].Offset);
    }

    /// <summary>A power cut can lose all records that are only in the page cache.</summary>
    [Fact]
    public async Task All_unflushed_records_can_be_lost()
    {
        await Client.CreateAsync("t", 1, ("write.caching", "true"));
        for (var i = 0; i < 10; i++) await Client.ProduceAsync("t", 0, $"{i}");
        await CutPowerAsync();
        Assert.Equal((0, 0), await Client.BoundsAsync("t", 0));
    }

    /// <summary>At each power cut, another part of the unflushed data survives, and the checkpoints have different ages.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    public async Task After_many_power_cuts_each_flushed_record_is_stored_once(int seed)
    {
        var random = new Random(seed);
        await RestartAsync(("log.flush.offset.checkpoint.interval.ms", "5"));
        await Client.CreateAsync("t", 1, ("segment.bytes", "1500"));
        var (id, epoch) = await Client.InitProducerAsync();
        var next = 0;
        for (var cut = 0; cut < 4; cut++)
        {
            for (var count = random.Next(5, 40); count > 0; count--) await Client.ProduceAsync("t", 0, Batch(next++));
            await CutPowerAsync(random);
            Assert.Equal(next - 1, await Client.ProduceAsync("t", 0, Batch(next - 1))); // The first response may be lost.
            Assert.Equal(Enumerable.Range(0, next).Select(i => $"{i}"), await Client.ReadValuesAsync("t", 0));
        }

        byte[] Batch(int sequence)
        {
            var options = new RecordBatchOptions { ProducerId = id, ProducerEpoch = epoch, BaseSequence = sequence };
            return TestBatch.Of(options, $"{sequence}");
        }
    }

    private async Task CutPowerAsync(Random? random = null)
    {
        _disk.PowerFails = static () => true; // The broker continues, but the disk loses all later writes.
        await StopAsync();
        _disk.CutPower(random);
        await InitializeAsync();
    }
}
