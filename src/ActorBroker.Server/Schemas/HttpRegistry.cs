using System.Text;

namespace ActorBroker.Server.Schemas;

/// <summary>Sends registry requests over HTTP, with optional basic authentication.</summary>
internal sealed class HttpRegistry : IRegistryTransport, IDisposable
{
    private const string MediaType = "application/vnd.schemaregistry.v1+json";
    private const int MaxResponseBytes = 64 << 20;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly HttpClient _http;

    /// <summary>The URL without credentials, so that error messages can show it.</summary>
    private readonly string _root;

    /// <param name="credentials"><c>USER:PASSWORD</c>, or null. Credentials in the URL take precedence.</param>
    public HttpRegistry(Uri url, string? credentials)
    {
        _root = url.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped).TrimEnd('/');
        // Following a redirect would drop the credentials, and can turn a POST into a GET.
        _http = new(new SocketsHttpHandler { AllowAutoRedirect = false })
        {
            Timeout = Timeout,
            MaxResponseContentBufferSize = MaxResponseBytes,
        };
        _http.DefaultRequestHeaders.Accept.ParseAdd($"{MediaType}, application/json");
        if ((url.UserInfo.Length > 0 ? Uri.UnescapeDataString(url.UserInfo) : credentials) is { Length: > 0 } login)
            _http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
    }

    public async Task<(int Status, byte[] Body)> SendAsync(string method, string target, byte[] body, CancellationToken cancellation)
    {
        // Canonicalization would resolve a subject named ".." to the parent path.
        var url = new Uri(_root + target, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using var request = new HttpRequestMessage(new(method), url);
        if (body.Length > 0) request.Content = new ByteArrayContent(body) { Headers = { ContentType = new(MediaType) } };
        try
        {
            using var response = await _http.SendAsync(request, cancellation);
            return ((int)response.StatusCode, await response.Content.ReadAsByteArrayAsync(cancellation));
        }
        catch (HttpRequestException e)
        {
            throw new IOException($"The request to the schema registry at {_root} failed: {e.GetBaseException().Message}", e);
        }
        catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
        {
            throw new TimeoutException($"The schema registry at {_root} did not respond within {Timeout.TotalSeconds} seconds.", e);
        }
    }

    public void Dispose() => _http.Dispose();
}
