using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Server.Management;

namespace ActorBroker.Server.Commands;

/// <summary>An AMQP queue, as the <c>dlq</c> commands use it. Only its broker knows which messages it still has.</summary>
internal sealed class DeadLetterQueue(KafkaClient client, DescribeExchangesResponse.Queue queue)
{
    /// <summary>The broker may need twice this time and some seconds, which must be less than <c>request.timeout.ms</c>.</summary>
    private const int ScanMs = 8_000;

    public string DisplayName => DisplayNames.Of(queue.Name, queue.VirtualHost, queue.Label);

    /// <summary>Finds the queue that the argument of a command names.</summary>
    /// <returns>Null if the argument is the name of a topic instead.</returns>
    /// <exception cref="KafkaException">The argument can only name a queue, and that does not exist.</exception>
    public static async Task<DeadLetterQueue?> ResolveAsync(
        KafkaClient client, RouteNames names, string host, string given, CancellationToken cancellation)
    {
        var name = names.Resolve(host, given);
        return await FindAsync(client, name, cancellation) ?? (name == given ? null : throw QueueAdmin.NotFound(host, given));
    }

    /// <returns>Null if the queue does not exist.</returns>
    public static async Task<DeadLetterQueue?> FindAsync(KafkaClient client, string name, CancellationToken cancellation) =>
        (await new ExchangeAdmin(client).RoutesAsync(name, cancellation)).Queues is [var found] ? new(client, found) : null;

    /// <summary>Returns the number of ready messages if the first is a dead letter, and otherwise 0. It disturbs no consumer.</summary>
    public async Task<long> CountAsync(CancellationToken cancellation) =>
        (await ScanAsync(new(), [], maxExamined: 0, maxReturned: 0, cancellation)).Messages;

    /// <inheritdoc cref="RedriveQueueRequest"/>
    public Task<RedriveQueueResponse> ScanAsync(
        DeadLetterFilter filter, string[] targets, long maxExamined, int maxReturned, CancellationToken cancellation) => client.SendAsync(
        ConnectAsync, new RedriveQueueRequest(queue.Name, filter, targets, maxExamined, maxReturned, ScanMs),
        response => KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage), cancellation);

    /// <returns>A warning if the scan has not reached all messages, or null.</returns>
    public string? Shortfall(RedriveQueueResponse scan) => scan.Examined < scan.Messages
        ? $"Only the first {scan.Examined} of {scan.Messages} messages in {DisplayName} were examined"
        : null;

    /// <summary>Any broker can scan a queue, but its own is the fastest.</summary>
    private async Task<BrokerConnection> ConnectAsync(CancellationToken cancellation)
    {
        if (queue.Broker.IsNone) return await client.AnyAsync(cancellation);
        await client.RefreshAsync([], cancellation);
        return await client.BrokerAsync(queue.Broker, Purpose.General, cancellation);
    }
}
