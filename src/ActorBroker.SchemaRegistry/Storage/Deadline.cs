using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.SchemaRegistry.Rules;

namespace ActorBroker.SchemaRegistry.Storage;

/// <summary>The time limit of one request. It remembers why the request had to wait, and cancels the remaining work when
/// disposed.</summary>
internal sealed class Deadline : IDisposable
{
    private readonly CancellationTokenSource _source;
    private readonly CancellationTokenRegistration _onStop;
    private readonly CancellationToken _stop;

    public Deadline(TimeSpan timeout, TimeProvider time, CancellationToken stop)
    {
        _source = new(timeout, time);
        _stop = stop;
        _onStop = stop.Register(_source.Cancel);
        Token = _source.Token;
    }

    public CancellationToken Token { get; }

    /// <summary>The last failure, or null.</summary>
    public Exception? Cause { get; set; }

    public RegistryException Expired() => new(
        RegistryError.StoreError,
        _stop.IsCancellationRequested ? "The broker is shutting down."
        : Cause is null ? "The request timed out."
        : Cause is KafkaException { Code: ErrorCode.TopicAuthorizationFailed }
            ? "This broker may not use the schema registry's topic. Add the inter-broker user to super.users, or grant it Read and Write "
                + "on the topic."
        : $"The schema registry's topic is unavailable: {Cause.Message}",
        Cause);

    public void Dispose()
    {
        _onStop.Dispose();
        _source.Cancel();
        _source.Dispose();
    }
}
