using System.Runtime.ExceptionServices;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>What the brokers that responded have returned.</summary>
/// <param name="Unavailable">The other brokers, each with the reason.</param>
internal sealed record PartialResult<T>(List<(BrokerId Broker, T Value)> Items, List<(BrokerId Broker, string Reason)> Unavailable);

/// <summary>Sends a request about each broker's own state to all brokers at once. A broker that is down does not fail it.</summary>
internal static class EveryBroker
{
    /// <summary>Such requests are served from memory, and a person waits for them.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <param name="itemsOf">Returns the items of a response, or throws its error.</param>
    /// <exception cref="KafkaException">No broker has responded. <see cref="IOException"/> and <see cref="TimeoutException"/> mean the
    /// same.</exception>
    public static async Task<PartialResult<T>> AskAsync<TRequest, TResponse, T>(
        KafkaClient client, IRequest<TRequest, TResponse> request, Func<TResponse, IEnumerable<T>> itemsOf, CancellationToken cancellation)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : class, IWireValue<TResponse>
    {
        var brokers = (await new ClusterAdmin(client).DescribeAsync(cancellation)).Brokers.Select(each => each.BrokerId);
        return await AskAsync(client, brokers, request, itemsOf, cancellation);
    }

    /// <summary>Lists mirrors or backups for a health check, which any user may run against any cluster. It sends no request that the
    /// broker would deny, because periodic checks would fill the audit log.</summary>
    /// <param name="serving">The brokers to ask, if the first one lists anything.</param>
    /// <returns>Nothing if the broker lacks the API or the user may not describe the cluster's configs, and null if no broker has
    /// responded.</returns>
    public static async Task<PartialResult<T[]>?> TryAskIfAnyAsync<TRequest, TResponse, T>(
        KafkaClient client, IEnumerable<BrokerId> serving, IRequest<TRequest, TResponse> request, Func<TResponse, IEnumerable<T[]>> itemsOf,
        CancellationToken cancellation)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : class, IWireValue<TResponse>
    {
        try
        {
            var nothing = new PartialResult<T[]>([], []);
            var connection = await client.AnyAsync(cancellation);
            if (!connection.Versions.Supports(TRequest.Key)) return nothing;
            var cluster = await connection.SendAsync(
                new DescribeClusterRequest { IncludeClusterAuthorizedOperations = true }, cancellation);
            KafkaException.ThrowIfError(cluster.ErrorCode, cluster.ErrorMessage);
            if ((cluster.ClusterAuthorizedOperations & (1 << (int)AclOperation.DescribeConfigs)) == 0) return nothing;

            if (itemsOf(await connection.SendAsync(request, cancellation)).All(items => items.Length == 0)) return nothing;
            var reports = await AskAsync(client, serving, request, itemsOf, cancellation);
            return reports.Items.Count == 0 ? null : reports;
        }
        catch (Exception e) when (e is IOException or TimeoutException or KafkaException)
        {
            return null; // The rest of the health check reports unreachable brokers.
        }
    }

    /// <summary>Asks only these brokers, for a caller that already knows which ones are down.</summary>
    public static async Task<PartialResult<T>> AskAsync<TRequest, TResponse, T>(
        KafkaClient client, IEnumerable<BrokerId> brokers, IRequest<TRequest, TResponse> request, Func<TResponse, IEnumerable<T>> itemsOf,
        CancellationToken cancellation)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : class, IWireValue<TResponse>
    {
        await Retry.RunAsync(client.Options, token => client.RefreshAsync([], token), cancellation);
        var outcomes = await Task.WhenAll(brokers.OrderBy(broker => broker.Value).Select(AskOneAsync));
        if (outcomes is [var first, ..] && Array.TrueForAll(outcomes, each => each.Failure is not null))
            ExceptionDispatchInfo.Throw(first.Failure!);
        var result = new PartialResult<T>([], []);
        foreach (var (broker, response, failure) in outcomes)
        {
            if (response is null) result.Unavailable.Add((broker, failure!.Message.TrimEnd('.')));
            else result.Items.AddRange(itemsOf(response).Select(item => (broker, item)));
        }
        return result;

        async Task<(BrokerId Broker, TResponse? Response, Exception? Failure)> AskOneAsync(BrokerId broker)
        {
            try
            {
                var connection = await client.BrokerAsync(broker, Purpose.General, cancellation)
                    .WaitAsync(Timeout, client.Options.Time, cancellation);
                return (broker, await connection.SendAsync(request, cancellation, timeout: Timeout), null);
            }
            catch (Exception e) when (e is IOException or TimeoutException or KafkaException)
            {
                return (broker, null, e); // The broker is down or fenced, or its release lacks the API.
            }
        }
    }
}
