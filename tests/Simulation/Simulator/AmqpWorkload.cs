using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Simulation.Simulator.Clients;
using static ActorBroker.Tests.Simulation.Simulator.Clients.AmqpClient;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>Starts the AMQP clients of a run, and says which messages must have reached them.</summary>
/// <param name="watch">Reports the failure of a client.</param>
internal sealed class AmqpWorkload(Recorder recorder, Action<Task> watch)
{
    private string? _kafkaExchange;

    public AmqpHistory History { get; } = new();

    public async Task StartAsync(ClusterClient client)
    {
        var amqp = new AmqpClient(client, recorder, History);
        await amqp.DeclareAsync();
        // One queue keeps its log for the check of the flags, and the others soon delete segments.
        await ConfigureAsync(client, Copy, "retention.consumed", "false");
        foreach (var queue in (string[])[Work, Expiring]) await ConfigureAsync(client, queue, "segment.bytes", "4096");
        foreach (var queue in (string[])[Work, Dead, Copy, Expired, ""]) watch(amqp.ConsumeAsync(queue));
        watch(amqp.PublishAsync());
    }

    /// <summary>Also consumes what Kafka's producers send to an exchange from now on.</summary>
    public async Task BindAsync(ClusterClient client, string exchange)
    {
        var amqp = new AmqpClient(client, recorder, History);
        await amqp.BindAsync(_kafkaExchange = exchange);
        watch(amqp.ConsumeAsync(Forwarded));
    }

    /// <summary>Describes a queue that owes a confirmed message, apart from expired messages. Returns null if there is none.</summary>
    public string? Undelivered() => History.Missing(Work, History.Confirmed) ?? History.Missing(Copy, History.Confirmed)
        ?? History.Missing(Dead, History.Confirmed.Where(IsRejected))
        ?? (_kafkaExchange is null ? null : History.Missing(Forwarded, recorder.AcknowledgedValues(_kafkaExchange)));

    public string? NotExpired() => History.Missing(Expired, History.Confirmed);

    /// <summary>Returns whether a consumer has settled the message, or its dead letter if it has expired.</summary>
    public bool IsFinished(string queue, string body) => History.Settled.Contains((queue == Expiring ? Expired : queue, body));

    private static async Task ConfigureAsync(ClusterClient client, string topic, string key, string value)
    {
        var request = new IncrementalAlterConfigsRequest([new(ConfigResourceType.Topic, topic, [new(key, ConfigOperation.Set, value)])]);
        for (; ; await client.PauseAsync(0.5))
            try
            {
                using var link = await client.ConnectAnyAsync();
                if ((await link.AskAsync(request, 1, ClusterClient.Timeout)).Responses[0].ErrorCode == ErrorCode.None) return;
            }
            catch (IOException)
            {
                // The next request goes to another broker.
            }
    }
}
