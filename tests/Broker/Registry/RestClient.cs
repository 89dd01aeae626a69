using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.SchemaRegistry;

namespace ActorBroker.Tests.Broker.Registry;

/// <summary>A plain HTTP client of a broker's schema registry.</summary>
internal sealed class RestClient(EmbeddedBroker broker) : IDisposable
{
    public HttpClient Http { get; } = new() { BaseAddress = new(broker.SchemaRegistryUrl()) };

    /// <summary>Returns an Avro record whose fields are written as <c>name</c> (an int) or <c>name=default</c>.</summary>
    public static string Record(string name, params string[] fields)
    {
        var declared = fields.Select(field => field.Split('=') is [var own, var value]
            ? $$"""{"name":"{{own}}","type":"int","default":{{value}}}"""
            : $$"""{"name":"{{field}}","type":"int"}""");
        return $$"""{"type":"record","name":"{{name}}","fields":[{{string.Join(',', declared)}}]}""";
    }

    public static JsonObject Body(string schema, string? type = null) => new() { ["schema"] = schema, ["schemaType"] = type };

    /// <param name="request">The method and the path, such as <c>GET subjects</c>.</param>
    public async Task<(int Status, JsonNode Body)> SendAsync(string request, object? body = null)
    {
        var parts = request.Split(' ', 2);
        using var message = new HttpRequestMessage(new(parts[0]), parts[1]);
        if (body is not null) message.Content = new StringContent($"{body}", Encoding.UTF8, "application/vnd.schemaregistry.v1+json");
        using var response = await Http.SendAsync(message);
        return ((int)response.StatusCode, JsonNode.Parse(await response.Content.ReadAsStringAsync())!);
    }

    /// <inheritdoc cref="SendAsync"/>
    public async Task<JsonNode> OkAsync(string request, object? body = null)
    {
        var (status, json) = await SendAsync(request, body);
        Assert.True(status == 200, $"{request}: {json}");
        return json;
    }

    public async Task ExpectAsync(string json, string request, object? body = null) =>
        Assert.Equal(json, (await OkAsync(request, body)).ToJsonString());

    /// <returns>The error's message.</returns>
    public async Task<string> ExpectErrorAsync(int code, string request, object? body = null)
    {
        var (status, json) = await SendAsync(request, body);
        Assert.True(status != 200 && (int)json["error_code"]! == code, $"{request}: expected {code}, but got {json}");
        Assert.Equal(code < 1000 ? code : code / 100, status);
        return (string)json["message"]!;
    }

    /// <returns>The schema's ID.</returns>
    public async Task<int> RegisterAsync(string subject, string schema, string? type = null) =>
        (int)(await OkAsync($"POST subjects/{Uri.EscapeDataString(subject)}/versions", Body(schema, type)))["id"]!;

    public void Dispose() => Http.Dispose();
}
