using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Hosting;
using ActorBroker.Protocol.Kafka;
using ActorBroker.SchemaRegistry;

namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>Calls the schema registry's REST API over a Kafka connection.</summary>
internal static class TunneledRegistry
{
    /// <summary>For a <see cref="BrokerEnvironment"/>. The broker calls it only if it has a REGISTRY listener.</summary>
    public static readonly CreateSchemaRegistry Create = (parts, controller) => new SchemaRegistryModule(parts, controller);

    /// <summary>Returns an Avro record with one int field.</summary>
    public static string RecordWith(string field) => $$"""{"type":"record","name":"R","fields":[{"name":"{{field}}","type":"int"}]}""";

    public static string BodyOf(string schema, string schemaType = "AVRO") => JsonSerializer.Serialize(new { schema, schemaType });

    public static async Task<(int Status, JsonNode Json)> CallAsync(
        this TestKafkaClient client, string method, string target, string body = "")
    {
        var response = await client.AskAsync(new SchemaRegistryRequest(method, target, Encoding.UTF8.GetBytes(body)));
        return (response.Status, JsonNode.Parse(response.Body)!);
    }

    /// <summary>Returns the body of a response, which must be successful.</summary>
    public static async Task<string> RegistryAsync(this TestKafkaClient client, string method, string target, string body = "")
    {
        var (status, json) = await client.CallAsync(method, target, body);
        Assert.True(status == 200, $"{method} {target}: {json}");
        return json.ToJsonString();
    }

    /// <returns>The schema's ID.</returns>
    public static async Task<int> RegisterAsync(this TestKafkaClient client, string subject, string schema, string type = "AVRO") =>
        (int)JsonNode.Parse(await client.RegistryAsync("POST", $"/subjects/{subject}/versions", BodyOf(schema, type)))!["id"]!;

    public static async Task<string> SchemaAsync(this TestKafkaClient client, int id) =>
        (string)JsonNode.Parse(await client.RegistryAsync("GET", $"/schemas/ids/{id}"))!["schema"]!;
}
