using System.Globalization;
using ActorBroker.Tests.Interop.Processes;
using Confluent.Kafka;

namespace ActorBroker.Tests.Interop;

/// <summary>The disk limits how much a broker stores; its memory does not.</summary>
public sealed class LargerThanMemoryTests
{
    private const long HeapLimitBytes = 96 << 20;
    private const int RecordBytes = 256 << 10;
    private const int Records = 4096;
    private const long StoredBytes = (long)Records * RecordBytes;

    /// <summary>The runtime enforces the limit of the heap. The peak resident size also covers native memory and mapped files, but not the
    /// page cache, which the kernel reclaims when it needs to.</summary>
    [Fact]
    public async Task A_broker_with_a_96_MiB_heap_stores_1_GiB_and_serves_it_after_a_crash()
    {
        using var folder = new TempFolder();
        await using var broker = await BrokerProcess.StartAsync(
            folder["data"], $"127.0.0.1:{Ports.Free()}", "", [], wrapper: ["env", $"DOTNET_GCHeapHardLimit=0x{HeapLimitBytes:X}"]);

        await ProduceAsync(broker.Bootstrap);
        Assert.InRange(PeakResidentBytes(broker), 1, StoredBytes / 3);
        await broker.KillAsync();
        var segments = new DirectoryInfo(Path.Combine(broker.Data, "t-0")).GetFiles("*.log");
        Assert.InRange(segments.Sum(segment => segment.Length), StoredBytes, long.MaxValue);

        await broker.StartAgainAsync();
        await Task.Run(() => Verify(broker.Bootstrap));
        Assert.InRange(PeakResidentBytes(broker), 1, StoredBytes / 3);
    }

    private static async Task ProduceAsync(string bootstrap)
    {
        await ChildProcess.RunAsync(Repository.Broker, ["topics", "create", "t", "-b", bootstrap]);
        var config = new ProducerConfig { BootstrapServers = bootstrap, EnableIdempotence = true };
        using var producer = new ProducerBuilder<int, byte[]>(config).Build();
        var value = new byte[RecordBytes];
        foreach (var keys in Enumerable.Range(0, Records).Chunk(64))
        {
            var sends = Array.ConvertAll(keys, key =>
            {
                Fill(value, key); // The client copies the value before ProduceAsync returns.
                return producer.ProduceAsync("t", new() { Key = key, Value = value });
            });
            await Task.WhenAll(sends).WaitAsync(ChildProcess.MaxWait);
        }
    }

    private static void Verify(string bootstrap)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = bootstrap,
            GroupId = "unused",
            EnableAutoCommit = false,
            CheckCrcs = true,
            FetchQueueBackoffMs = 10,
        };
        using var consumer = new ConsumerBuilder<int, byte[]>(config).Build();
        consumer.Assign(new TopicPartitionOffset("t", 0, Offset.Beginning));
        var expected = new byte[RecordBytes];
        for (var key = 0; key < Records; key++)
        {
            var message = consumer.Consume(ChildProcess.MaxWait)?.Message;
            Fill(expected, key);
            Assert.True(message?.Key == key && expected.AsSpan().SequenceEqual(message.Value), $"Record {key} is missing or differs");
        }
    }

    private static void Fill(byte[] value, int key) => Array.Fill(value, (byte)key);

    /// <summary>Parses a line such as <c>VmHWM: 123456 kB</c>.</summary>
    private static long PeakResidentBytes(BrokerProcess broker)
    {
        var line = File.ReadLines($"/proc/{broker.ProcessId}/status").Single(line => line.StartsWith("VmHWM:", StringComparison.Ordinal));
        return 1024 * long.Parse(line["VmHWM:".Length..^"kB".Length], CultureInfo.InvariantCulture);
    }
}
