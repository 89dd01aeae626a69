using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using RabbitMQ.Client;

namespace ActorBroker.Tests.Interop.Amqp.Management;

/// <summary>The management API and the AMQP listener of one broker, which may be RabbitMQ.</summary>
internal sealed class ManagedApi(Uri http, Uri amqp) : IDisposable
{
    private readonly HttpClient _client = new()
    {
        BaseAddress = new(http, "api/"),
        DefaultRequestHeaders = { Authorization = new("Basic", Convert.ToBase64String("guest:guest"u8)) },
    };

    public Task<IConnection> ConnectAsync(string host) =>
        new ConnectionFactory { Uri = amqp, VirtualHost = host, AutomaticRecoveryEnabled = false }.CreateConnectionAsync("worker");

    /// <param name="line">A method, a path, and optionally a body.</param>
    /// <returns>The status, and the body unless it is an error, whose text may differ.</returns>
    public async Task<(int Status, JsonNode? Body)> SendAsync(string line)
    {
        var parts = line.Split(' ', 3);
        using var request = new HttpRequestMessage(new(parts[0]), parts[1]);
        if (parts is [_, _, var body]) request.Content = new StringContent(body, new MediaTypeHeaderValue("application/json"));
        using var response = await _client.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return ((int)response.StatusCode, response.IsSuccessStatusCode && text.Length > 0 ? JsonNode.Parse(text) : null);
    }

    public void Dispose() => _client.Dispose();
}
