namespace ActorBroker.ObjectStorage;

/// <summary>Reads each response completely, up to a limit, and hands it to the SDK on the thread pool.</summary>
/// <remarks>The SDKs parse responses with synchronous reads, which ignore cancellation. In addition, the standalone broker completes socket
/// operations on the threads that poll all its connections, so blocking there would stall its clients.</remarks>
internal sealed class BufferingHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    private const int MaxResponseBytes = 256 << 20;

    public static HttpClient CreateClient()
    {
        var connections = new SocketsHttpHandler
        {
            // A redirect or a proxy from the environment would send data to a host that the operator has not configured.
            AllowAutoRedirect = false,
            UseProxy = false,
            UseCookies = false,
            ActivityHeadersPropagator = null,
            ConnectTimeout = TimeSpan.FromSeconds(30),
            // A new connection resolves the host's name again.
            PooledConnectionLifetime = TimeSpan.FromMinutes(2),
        };
        return new(new BufferingHandler(connections)) { Timeout = Timeout.InfiniteTimeSpan }; // BucketStore bounds each call.
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        try
        {
            await response.Content.LoadIntoBufferAsync(MaxResponseBytes, cancellationToken).ConfigureAwait(false);
        }
        catch // The caller gets no response to dispose.
        {
            response.Dispose();
            throw;
        }
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return response;
    }
}
