using System.Text.Json.Nodes;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Describes and changes queues, their exchanges and their messages, by the names that AMQP clients use.</summary>
internal sealed class QueueAdmin(KafkaClient client)
{
    public const string DefaultHost = "/";

    /// <summary>A broker that hangs must not delay the statistics of the other brokers for long.</summary>
    private static readonly TimeSpan BrokerTimeout = TimeSpan.FromSeconds(2);

    /// <summary>A queue that was just declared, or has a new leader, loads its position within this time.</summary>
    private static readonly TimeSpan LoadTimeout = TimeSpan.FromSeconds(2);

    public static KafkaException NotFound(string host, string name) =>
        new(ErrorCode.ResourceNotFound, $"Queue '{name}' does not exist in virtual host '{host}'.");

    /// <summary>Lists the queues that the user may describe, ordered by virtual host and name.</summary>
    /// <param name="host">The virtual host, or null for all.</param>
    /// <param name="name">The name of the wanted queue, or null for all.</param>
    public async Task<List<QueueInfo>> ListAsync(string? host, string? name, CancellationToken cancellation)
    {
        var request = new DescribeQueuesRequest(host, name, OnlyLocal: false);
        var queues = (await client.SendToAnyAsync(request, cancellation)).Queues;
        var brokers = queues.Where(queue => queue.Statistics is null && !queue.Broker.IsNone).Select(queue => queue.Broker).ToHashSet();
        var others = await Task.WhenAll(brokers.Select(broker => OfBrokerAsync(broker, request with { OnlyLocal = true }, cancellation)));
        var statistics = others.SelectMany(each => each).ToLookup(queue => queue.Name, queue => queue.Statistics);
        return
        [
            .. queues.Select(queue => InfoOf(queue, queue.Statistics ?? statistics[queue.Name].FirstOrDefault()))
                .OrderBy(queue => queue.VirtualHost, StringComparer.Ordinal).ThenBy(queue => queue.Name, StringComparer.Ordinal),
        ];
    }

    /// <summary>Lists the queues as <see cref="ListAsync"/> does, but waits a moment for those that are loading.</summary>
    /// <param name="isAwaited">Selects the names of the queues whose statistics the caller needs.</param>
    public async Task<List<QueueInfo>> ListLoadedAsync(
        string? host, string? name, Predicate<string> isAwaited, CancellationToken cancellation)
    {
        var time = client.Options.Time;
        var started = time.GetTimestamp();
        // The pauses double, because each round describes all selected queues.
        for (var pause = client.Options.RetryBackoff; ; pause *= 2)
        {
            var queues = await ListAsync(host, name, cancellation);
            var isLoading = queues.Exists(queue => queue.Statistics is null && isAwaited(queue.Name));
            var left = LoadTimeout - time.GetElapsedTime(started);
            if (!isLoading || left <= TimeSpan.Zero) return queues;
            // A delay below a millisecond returns immediately, so an unlimited pause could keep doubling until it overflows.
            if (pause > left) pause = left;
            await Task.Delay(pause, time, cancellation);
        }
    }

    /// <exception cref="KafkaException">The queue does not exist, or the user may not describe it.</exception>
    public async Task<QueueInfo> DescribeAsync(string host, string name, CancellationToken cancellation) =>
        await ListLoadedAsync(host, name, isAwaited: _ => true, cancellation) is [var queue] ? queue : throw NotFound(host, name);

    /// <exception cref="KafkaException">The change is rejected.</exception>
    public async Task<AlterTopologyResponse.Result> AlterAsync(TopologyChange change, CancellationToken cancellation)
    {
        var result = (await AlterAsync([change], cancellation))[0];
        KafkaException.ThrowIfError(result.ErrorCode, result.ErrorMessage);
        return result;
    }

    /// <summary>Runs changes that don't depend on each other, and returns the result of each.</summary>
    /// <param name="changes">At most <see cref="AlterTopologyRequest.MaxChanges"/> changes.</param>
    public async Task<AlterTopologyResponse.Result[]> AlterAsync(TopologyChange[] changes, CancellationToken cancellation)
    {
        // A repeated purge could remove messages that were published after the first one.
        var isRepeatable = Array.TrueForAll(changes, change => change.Operation is not TopologyOperation.PurgeQueue);
        var response = await SendAsync(new AlterTopologyRequest(changes), each => each.ErrorCode, isRepeatable, cancellation);
        KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
        return response.Results;
    }

    /// <returns>False if the message has reached no queue.</returns>
    public async Task<bool> PublishAsync(PublishMessageRequest request, CancellationToken cancellation)
    {
        var response = await SendAsync(request, each => each.ErrorCode, isRepeatable: false, cancellation);
        KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
        return response.IsRouted;
    }

    public async Task<TakeMessagesResponse> TakeAsync(TakeMessagesRequest request, CancellationToken cancellation)
    {
        var response = await SendAsync(request, each => each.ErrorCode, isRepeatable: request.Mode is TakeMode.Peek, cancellation);
        KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
        return response;
    }

    public async Task<List<QueuedMessage>> PeekAsync(string host, string name, int count, CancellationToken cancellation) =>
    [
        .. (await TakeAsync(new(host, name, TakeMode.Peek, count), cancellation)).Messages.Select(message => new QueuedMessage(
            message.Exchange, message.RoutingKey, message.IsRedelivered, TimeOf(message.TimestampMs),
            JsonNode.Parse(message.Properties)!.AsObject(), message.Body)),
    ];

    /// <summary>Moves the messages that are ready now, in as many requests as that needs.</summary>
    /// <param name="maxMessages">Null for all messages.</param>
    /// <returns>The number of moved messages. It omits those of a request whose response was lost.</returns>
    public async Task<long> MoveAsync(string host, string source, string target, long? maxMessages, CancellationToken cancellation)
    {
        var moved = 0L;
        var wanted = maxMessages ?? long.MaxValue;
        while (true)
        {
            var request = new TakeMessagesRequest(host, source, TakeMode.Move, wanted - moved, target);
            // With a limit, a repeated request could move too many messages.
            var response = await SendAsync(request, each => each.ErrorCode, isRepeatable: maxMessages is null, cancellation);
            wanted = Math.Min(wanted, moved + response.Ready);
            moved += response.Moved;
            KafkaException.ThrowIfError(
                response.ErrorCode, moved == 0 ? response.ErrorMessage : $"{response.ErrorMessage} ({moved} messages were moved)");
            if (moved >= wanted || response.Moved == 0) return moved;
        }
    }

    private static DateTimeOffset TimeOf(long ms) =>
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(ms, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));

    private static QueueInfo InfoOf(DescribeQueuesResponse.Queue queue, DescribeQueuesResponse.Statistics? found)
    {
        var statistics = found is null ? null : new QueueStatistics(
            found.Ready, found.Unacknowledged, found.Consumers, found.HeadAgeMs < 0 ? null : TimeSpan.FromMilliseconds(found.HeadAgeMs),
            CountOf(found.Published), CountOf(found.Delivered), CountOf(found.Acknowledged));
        return new(
            queue.VirtualHost, queue.Label, queue.Name, queue.IsDurable, queue.IsExclusive, queue.AutoDelete,
            DeclaredArguments.Parse(queue.Declaration), queue.Broker.IsNone ? null : queue.Broker.Value, statistics,
            queue.Policy);

        static MessageCount CountOf(DescribeQueuesResponse.Counter counter) => new(counter.Total, counter.Rate < 0 ? null : counter.Rate);
    }

    /// <returns>No queues if the broker does not respond. Their statistics are then unknown.</returns>
    private async Task<DescribeQueuesResponse.Queue[]> OfBrokerAsync(
        BrokerId broker, DescribeQueuesRequest request, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(BrokerTimeout);
        try
        {
            if (client.Metadata.AddressOf(broker) is null) await client.RefreshAsync([], limit.Token);
            var connection = await client.BrokerAsync(broker, Purpose.General, limit.Token);
            return (await connection.SendAsync(request, limit.Token)).Queues;
        }
        catch (Exception e) when (e is IOException or TimeoutException or KafkaException
            || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return [];
        }
    }

    /// <summary>Sends a request to a broker that has an AMQP listener. It retries while brokers reject the request without running
    /// it.</summary>
    /// <param name="isRepeatable">True to retry also when the outcome is unknown.</param>
    private Task<TResponse> SendAsync<TRequest, TResponse>(
        IRequest<TRequest, TResponse> request, Func<TResponse, ErrorCode> errorOf, bool isRepeatable, CancellationToken cancellation)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : IWireValue<TResponse>
    {
        return Retry.RunAsync(client.Options, async token =>
        {
            Exception? failure = null;
            await client.RefreshAsync([], token);
            foreach (var address in client.Options.BootstrapServers.Concat(client.Metadata.Brokers).Distinct())
            {
                BrokerConnection connection;
                try
                {
                    connection = await client.ConnectionAsync(address, Purpose.Management, token);
                }
                catch (IOException e)
                {
                    failure = e;
                    continue;
                }

                if (!connection.Versions.Supports(TRequest.Key)) continue;
                var response = await SendOnceAsync(connection, token);
                var error = errorOf(response);
                if (error is ErrorCode.BrokerNotAvailable or ErrorCode.LeaderNotAvailable) failure = new KafkaException(error);
                else if (error is not ErrorCode.ListenerNotFound) return response;
            }

            throw failure ?? new KafkaException(
                ErrorCode.InvalidRequest, "No broker has an AMQP listener. Add one with 'actorbroker serve --amqp 5672'.");
        }, cancellation);

        async Task<TResponse> SendOnceAsync(BrokerConnection connection, CancellationToken token)
        {
            try
            {
                return await connection.SendAsync(request, token);
            }
            catch (Exception e) when (!isRepeatable && Retry.IsRetriable(e))
            {
                throw new KafkaException(ErrorCode.UnknownServerError, $"The request may or may not have been processed: {e.Message}", e);
            }
        }
    }
}
