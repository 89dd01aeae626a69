using System.Globalization;
using ActorBroker.Client;

namespace ActorBroker.Tests.Support.HistoryClient;

/// <summary>Sends numbered records to all partitions in turn until stdin closes; then waits for all acknowledgements.</summary>
internal static class Producing
{
    public static async Task RunAsync(Dictionary<string, string> options, Task ended)
    {
        var topic = options["topic"];
        var name = options["name"];
        var partitions = int.Parse(options["partitions"], CultureInfo.InvariantCulture);
        var rate = int.Parse(options["rate"], CultureInfo.InvariantCulture);
        await using var client = await ActorBrokerClient.ConnectAsync(
            options["bootstrap"], new() { ["request.timeout.ms"] = "10000", ["delivery.timeout.ms"] = "180000" });
        var producer = client.CreateProducer<string>();
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1.0 / rate));
        for (var number = 0; !ended.IsCompleted; number++)
        {
            var record = new Record<string>(topic, $"{name}-{number % (2 * partitions)}", $"{name}:{number}")
            {
                Partition = number % partitions,
            };
            var sentAt = Events.Now;
            Events.Print(new { @event = "sent", key = record.Key?.Text, value = record.Value, at = sentAt });
            _ = ReportAsync(record, await producer.EnqueueAsync(record), sentAt);
            await timer.WaitForNextTickAsync();
        }
        await producer.FlushAsync();
        Events.Print(new { @event = "end", left = 0 });
    }

    private static async Task ReportAsync(Record<string> record, Delivery delivery, long sentAt)
    {
        try
        {
            var stored = await delivery.StoredAsync();
            Events.Print(new
            {
                @event = "acked",
                value = record.Value,
                partition = stored.Partition,
                offset = stored.Offset,
                sentAt,
                at = Events.Now,
            });
        }
        catch (Exception e) // The checker accepts that a record without an acknowledgement is missing.
        {
            Events.Print(
                new { @event = "refused", value = record.Value, partition = record.Partition, error = e.Message, sentAt, at = Events.Now });
        }
    }
}
