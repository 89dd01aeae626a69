using Microsoft.Extensions.Hosting;

namespace ActorBroker.Hosting;

/// <summary>The broker of a host. It starts with the host, or earlier if the constructor of another service needs it.</summary>
internal sealed class HostedBroker(Func<EmbeddedBrokerOptions> options, IHostApplicationLifetime lifetime)
    : IHostedService, IAsyncDisposable
{
    private readonly Lazy<Task<EmbeddedBroker>> _broker = new(() => EmbeddedBroker.StartAsync(options(), lifetime.ApplicationStopping));

    /// <summary>The broker. The getter blocks until the broker serves clients, because constructors call it and can't await.</summary>
    public EmbeddedBroker Broker => _broker.Value.GetAwaiter().GetResult();

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var broker = await _broker.Value.WaitAsync(cancellationToken).ConfigureAwait(false);
        _ = StopWithAsync(broker);
    }

    public async Task StopAsync(CancellationToken cancellationToken) =>
        await DisposeAsync().AsTask().WaitAsync(cancellationToken).ConfigureAwait(false);

    public async ValueTask DisposeAsync()
    {
        if (!_broker.IsValueCreated) return;
        await Task.WhenAny(_broker.Value).ConfigureAwait(false);
        // A start that failed has already closed everything, and thrown its exception.
        if (_broker.Value.IsCompletedSuccessfully) await (await _broker.Value.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
    }

    private async Task StopWithAsync(EmbeddedBroker broker)
    {
        await Task.WhenAny(broker.Stopped).ConfigureAwait(false);
        lifetime.StopApplication();
    }
}
