using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Support.HistoryClient;

/// <summary>A member of a group. Commits every 0.3 s, and requests the committed offsets after each rebalance.</summary>
internal static class Reading
{
    private static readonly TimeSpan CommitInterval = TimeSpan.FromSeconds(0.3);

    public static async Task RunAsync(Dictionary<string, string> options, CancellationToken ended)
    {
        await using var client = await ActorBrokerClient.ConnectAsync(
            options["bootstrap"], new() { ["request.timeout.ms"] = "10000" }, cancellation: ended);
        await using (var consumer = client.CreateConsumer<string>(
            options["group"], defaults => defaults with { OffsetReset = OffsetReset.Earliest, AutoCommit = false }))
        {
            consumer.OnAssigned = partitions => FetchAsync(consumer, partitions);
            consumer.Subscribe(options["topic"]);
            while (!ended.IsCancellationRequested) await ReadAsync(consumer, ended);
        }
        Events.Print(new { @event = "end", left = 0 });
    }

    /// <summary>Reads until the end, or an error after which another loop can go on.</summary>
    private static async Task ReadAsync(Consumer<string> consumer, CancellationToken ended)
    {
        try
        {
            var committedAt = Events.Now;
            var last = new Dictionary<int, Record<string>>(); // Of each partition.
            await foreach (var record in consumer.ReadAsync(ended))
            {
                Events.Print(
                    new { @event = "record", partition = record.Partition, offset = record.Offset, value = record.Value, at = Events.Now });
                last[record.Partition!.Value] = record;
                if (Events.Now - committedAt < CommitInterval.TotalNanoseconds) continue;
                foreach (var each in last.Values) await CommitAsync(consumer, each);
                last.Clear();
                committedAt = Events.Now;
            }
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            // The test closes the client.
        }
        catch (Exception e) when (e is KafkaException or IOException or TimeoutException)
        {
            Events.Error(e);
        }
    }

    private static async Task CommitAsync(Consumer<string> consumer, Record<string> record)
    {
        var started = Events.Now;
        try
        {
            await consumer.CommitAsync(record);
            Events.Print(new { @event = "committed", partition = record.Partition, offset = record.Offset + 1, started, at = Events.Now });
        }
        catch (Exception e) when (e is KafkaException or IOException or TimeoutException)
        {
            Events.Error(e); // The partition has another owner, or the next commit covers this one.
        }
    }

    private static async Task FetchAsync(Consumer<string> consumer, IReadOnlyCollection<TopicPartition> partitions)
    {
        var started = Events.Now;
        try
        {
            foreach (var (partition, offset) in await consumer.CommittedAsync(partitions))
                Events.Print(new { @event = "fetched", partition = partition.Partition, offset, started, at = Events.Now });
        }
        catch (Exception e) when (e is KafkaException or IOException or TimeoutException)
        {
            Events.Error(e);
        }
    }
}
