using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Sends one request, and retries it after the errors that <see cref="Retry"/> treats as retriable.</summary>
internal static class AdminRequests
{
    public static Task<TResponse> SendToAnyAsync<TRequest, TResponse>(
        this KafkaClient client, IRequest<TRequest, TResponse> request, CancellationToken cancellation)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : IWireValue<TResponse> => client.SendAsync(client.AnyAsync, request, _ => { }, cancellation);

    public static Task<TResponse> SendToAsync<TRequest, TResponse>(
        this KafkaClient client, BrokerId broker, IRequest<TRequest, TResponse> request, CancellationToken cancellation)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : IWireValue<TResponse> =>
        client.SendAsync(token => client.BrokerAsync(broker, Purpose.General, token), request, _ => { }, cancellation);

    /// <param name="connect">Chooses the broker, again for each attempt.</param>
    /// <param name="check">Throws the error of a response, so that a retriable error repeats the request.</param>
    public static Task<TResponse> SendAsync<TRequest, TResponse>(
        this KafkaClient client, Func<CancellationToken, Task<BrokerConnection>> connect, IRequest<TRequest, TResponse> request,
        Action<TResponse> check, CancellationToken cancellation)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : IWireValue<TResponse> =>
        Retry.RunAsync(client.Options, async token =>
        {
            var response = await (await connect(token)).SendAsync(request, token);
            check(response);
            return response;
        }, cancellation);
}
