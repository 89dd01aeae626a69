using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Server.Management;

namespace ActorBroker.Server.Commands;

/// <summary>An AMQP queue, as the <c>dlq</c> commands use it. Only its broker knows which messages it still has.</summary>
internal sealed class DeadLetterQueue(KafkaClient client, DescribeExchangesResponse.Queue queue)
{
    /// <summary>The broker may need twice this time and some seconds, which must be less than <c>request.timeout.ms</c>.</summary>
    private const int ScanMs = 8_000;

    /// <summary>The name in the cluster.</summary>
    public string Name => queue.Name;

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
        (await ScanAsync(Request(new()) with { MaxExamined = 0 }, cancellation)).Messages;

    /// <summary>Returns a request that counts the selected messages and changes nothing.</summary>
    public RedriveQueueRequest Request(DeadLetterFilter filter) =>
        new(queue.Name, filter, Targets: [], MaxExamined: long.MaxValue, MaxReturned: 0, ScanMs);

    /// <exception cref="KafkaException">The broker has rejected the request.</exception>
    public Task<RedriveQueueResponse> ScanAsync(RedriveQueueRequest request, CancellationToken cancellation) => client.SendAsync(
        ConnectAsync, request, response => KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage), cancellation);

    public static long CountSelected(RedriveQueueResponse scan) => scan.Outcomes.Sum(outcome => outcome.Count);

    /// <returns>A warning if the scan has not reached all messages that the filter might select, or null.</returns>
    public string? Shortfall(DeadLetterFilter filter, RedriveQueueResponse scan) =>
        scan.Examined < scan.Messages && CountSelected(scan) != filter.Offsets?.Length
            ? $"Only the first {scan.Examined} of {scan.Messages} messages in '{DisplayName}' were examined"
            : null;

    /// <summary>Any broker can scan a queue, but its own is the fastest.</summary>
    private async Task<BrokerConnection> ConnectAsync(CancellationToken cancellation)
    {
        if (queue.Broker.IsNone) return await client.AnyAsync(cancellation);
        await client.RefreshAsync([], cancellation);
        return await client.BrokerAsync(queue.Broker, Purpose.General, cancellation);
    }
}
