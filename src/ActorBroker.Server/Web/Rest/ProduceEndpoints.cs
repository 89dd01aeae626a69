using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ActorBroker.Server.Web.Rest;

/// <summary>The place of a record that all in-sync replicas have.</summary>
internal sealed record StoredRecord(int Partition, long Offset);

/// <summary>Sends records over HTTP: one or several as JSON, or one whose value is the body.</summary>
internal static class ProduceEndpoints
{
    /// <summary>The prefix of HTTP headers that become headers of the record.</summary>
    private const string HeaderPrefix = "Record-";

    /// <summary>The most records in one request, because each record needs memory until the broker has stored it.</summary>
    private const int MaxRecords = 10_000;

    private static readonly HashSet<string> _fields = RestJson.Default.RecordJson.Properties.Select(p => p.Name)
        .ToHashSet(StringComparer.OrdinalIgnoreCase);

    public static void MapProduce(this IEndpointRouteBuilder api)
    {
        api.MapPost("/topics/{topic}/records", async (
                string topic, string? key, int? partition, HttpRequest request, RecordProducer producer, CancellationToken cancellation) =>
            request.HasFormContentType
                ? Problems.Of(
                    StatusCodes.Status415UnsupportedMediaType,
                    "Form data is not supported. Use Content-Type: application/json to send records, or application/octet-stream to send a "
                    + "value.")
                : request.HasJsonContentType()
                ? await SendAsync(topic, await ReadAsync(request, cancellation), producer, cancellation)
                : Results.Ok(await StoreAsync(await BinaryAsync(
                    new RecordJson(key, Partition: partition).ToProduce(topic), request, cancellation), producer, cancellation)))
            .WithSummary("Sends a record or an array of records. For content types other than JSON, the body is the record value, ?key= "
                + "and ?partition= are optional, and HTTP headers prefixed with Record- become record headers.")
            .Accepts<RecordJson>("application/json", "*/*").Produces<StoredRecord>();
    }

    private static async Task<IResult> SendAsync(string topic, JsonElement json, RecordProducer producer, CancellationToken cancellation)
    {
        if (json.ValueKind != JsonValueKind.Array) return Results.Ok(await StoreAsync(Parse(json, topic), producer, cancellation));
        if (json.GetArrayLength() > MaxRecords)
            throw new BadHttpRequestException(
                $"The request contains more than {MaxRecords} records. Split it into smaller "
                + "requests.", StatusCodes.Status413PayloadTooLarge);
        // All records are parsed before the first is sent.
        var records = json.EnumerateArray().Select(record => Parse(record, topic)).ToList();
        return Results.Ok(await Task.WhenAll(records.ConvertAll(record => StoreAsync(record, producer, cancellation))));
    }

    /// <exception cref="BadHttpRequestException">The JSON is not a record.</exception>
    private static ProducerRecord Parse(JsonElement json, string topic)
    {
        try
        {
            if (json.ValueKind != JsonValueKind.Object) throw new JsonException("A record must be a JSON object");
            // An unknown field may be a mistyped "value". Without its value, the record would delete its key.
            foreach (var field in json.EnumerateObject())
                if (!_fields.Contains(field.Name))
                    throw new JsonException($"Unknown field '{field.Name}'. Expected one of {string.Join(", ", _fields)}");
            return json.Deserialize(RestJson.Default.RecordJson)!.ToProduce(topic);
        }
        // These types mean a JSON value of another type, wrong Base64, and a string with half of a surrogate pair.
        catch (Exception e) when (e is JsonException or FormatException or InvalidOperationException)
        {
            var why = e is JsonException { Path: { } path }
                ? $"{path} has the wrong type. Keys and headers must be strings; partition and timestamp must be numbers"
                : e.Message;
            throw new BadHttpRequestException($"The request body is not a valid record: {why}");
        }
    }

    private static async Task<JsonElement> ReadAsync(HttpRequest request, CancellationToken cancellation)
    {
        try
        {
            return await JsonSerializer.DeserializeAsync(request.Body, RestJson.Default.JsonElement, cancellation);
        }
        catch (JsonException e)
        {
            throw new BadHttpRequestException($"The request body is not valid JSON: {e.Message}");
        }
    }

    private static async Task<ProducerRecord> BinaryAsync(ProducerRecord record, HttpRequest request, CancellationToken cancellation)
    {
        using var body = new MemoryStream();
        await request.Body.CopyToAsync(body, cancellation);
        return record with
        {
            Value = body.ToArray(),
            Headers = [.. request.Headers.Where(h => h.Key.StartsWith(HeaderPrefix, StringComparison.OrdinalIgnoreCase))
                .Select(h => new RecordHeader(h.Key[HeaderPrefix.Length..], System.Text.Encoding.UTF8.GetBytes(h.Value.ToString())))],
        };
    }

    private static async Task<StoredRecord> StoreAsync(ProducerRecord record, RecordProducer producer, CancellationToken cancellation)
    {
        try
        {
            var delivery = await producer.SendAsync(record, cancellation);
            return new(delivery.Partition.Partition, (await delivery.OffsetAsync()).Value);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.ClusterAuthorizationFailed)
        {
            // The broker gives no producer id to a user without the right to write to any topic.
            throw new KafkaException(ErrorCode.TopicAuthorizationFailed, $"Not authorized to write to topic '{record.Topic}'", e);
        }
    }
}
