using System.Globalization;
using System.Threading.Channels;
using ActorBroker.Messages;
using ActorBroker.Tests.Support.HistoryClient;
using Akka.Actor;

namespace ActorBroker.Tests.Support.GatewayClient;

/// <summary>Sends numbered records to all partitions in turn until stdin closes. It repeats each request at the next broker until one
/// answers it, so each record must be stored exactly once.</summary>
internal sealed class Producing(ActorSelection[] gateways, Dictionary<string, string> options)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3), Backoff = TimeSpan.FromMilliseconds(100);

    /// <summary>The gateway that has answered last.</summary>
    private volatile int _gateway;

    public async Task RunAsync(Task ended)
    {
        var name = options["name"];
        var partitions = int.Parse(options["partitions"], CultureInfo.InvariantCulture);
        var producer = (await AskAsync<ProducerInitialized>(new InitProducer())).ProducerId;
        var queues = Enumerable.Range(0, partitions).Select(_ => Channel.CreateUnbounded<(NewRecord, long)>()).ToArray();
        var sending = Task.WhenAll(queues.Select((queue, partition) => SendAsync(producer, partition, queue.Reader)));
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1.0 / int.Parse(options["rate"], CultureInfo.InvariantCulture)));
        for (var number = 0; !ended.IsCompleted; number++)
        {
            var key = $"{name}-{number % (2 * partitions)}";
            var value = $"{name}:{number}";
            var sentAt = Events.Now;
            Events.Print(new { @event = "sent", key, value, at = sentAt });
            queues[number % partitions].Writer.TryWrite((new(key, value), sentAt));
            await timer.WaitForNextTickAsync();
        }
        foreach (var queue in queues) queue.Writer.Complete();
        await sending;
    }

    private async Task SendAsync(long producer, int partition, ChannelReader<(NewRecord Record, long SentAt)> queue)
    {
        for (var stored = 0L; await queue.WaitToReadAsync();)
        {
            var batch = new List<(NewRecord Record, long SentAt)>();
            while (batch.Count < Produce.MaxRecords && queue.TryRead(out var next)) batch.Add(next);
            var produced = await AskAsync<Produced>(
                new Produce(
                    options["topic"], batch.ConvertAll(each => each.Record))
                { Partition = partition, Sequence = new(producer, stored) });
            stored += batch.Count;
            foreach (var ((record, sentAt), position) in batch.Zip(produced.Positions))
                Events.Print(
                    new { @event = "acked", value = record.Value!.Text, partition, offset = position.Offset, sentAt, at = Events.Now });
        }
    }

    private async Task<T> AskAsync<T>(Request request)
    {
        for (var gateway = _gateway; ; gateway = (gateway + 1) % gateways.Length)
        {
            try
            {
                var answer = await gateways[gateway].Ask<T>(request, MaxWait);
                _gateway = gateway;
                return answer;
            }
            catch (Exception e) when (e is AskTimeoutException or GatewayException)
            {
                Events.Error(e);
                await Task.Delay(Backoff);
            }
        }
    }
}
