using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.Schemas;
using ActorBroker.Tests.Benchmarks.Harness;

namespace ActorBroker.Tests.Benchmarks.Sockets;

/// <summary>What schema validation costs a producer, and what a large registry costs at startup.</summary>
internal static class SchemaCosts
{
    private const string Listeners = "listeners=PLAINTEXT://127.0.0.1:0,REGISTRY://127.0.0.1:0";
    private const int BatchBytes = 16 << 10;
    private const int ManySchemas = 100_000;

    private const string Avro = """
        {"type":"record","name":"Order","fields":[{"name":"id","type":"long"},{"name":"customer","type":"string"},
        {"name":"total","type":"double"},{"name":"paid","type":"boolean"},{"name":"note","type":"string"}]}
        """;

    private const string Protobuf =
        """syntax = "proto3"; message Order { int64 id = 1; string customer = 2; double total = 3; bool paid = 4; string note = 5; }""";

    private const string Json = """
        {"type":"object","required":["id"],"properties":{"id":{"type":"integer"},"customer":{"type":"string"},
        "total":{"type":"number"},"paid":{"type":"boolean"},"note":{"type":"string"}}}
        """;

    public static async Task ValidationAsync(Pairs pairs)
    {
        using var broker = ServerProcess.Broker(
            Listeners, "log.retention.check.interval.ms=500", "log.retention.bytes=0", "log.segment.bytes=134217728",
            "log.segment.delete.delay.ms=0");
        foreach (var bytes in new[] { 1000, 100 })
        {
            await CompareAsync(pairs, broker, "id", SchemaType.Avro, Avro, bytes, CompressionCodec.None);
            await CompareAsync(pairs, broker, "id", SchemaType.Avro, Avro, bytes, CompressionCodec.Lz4);
            await CompareAsync(pairs, broker, "payload", SchemaType.Avro, Avro, bytes, CompressionCodec.None);
            await CompareAsync(pairs, broker, "payload", SchemaType.Protobuf, Protobuf, bytes, CompressionCodec.None);
            await CompareAsync(pairs, broker, "payload", SchemaType.Json, Json, bytes, CompressionCodec.None);
        }
    }

    public static async Task StartupAsync(TextWriter output, int rounds)
    {
        using var empty = ServerProcess.Broker(Listeners, "schema.registry.topic=unused");
        using var full = ServerProcess.Broker(Listeners);
        using (var socket = new FrameSocket(full.Port)) Fill(socket);
        List<(double Empty, double Full)> times = [];
        for (var round = 0; round < rounds; round++) times.Add((await RestartAsync(empty), await RestartAsync(full)));
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"""
            start to the registry's first response, with {ManySchemas} schemas against none
              extra time {new Spread(times.Select(time => time.Full - time.Empty))} s (aim: 2)
              with none  {new Spread(times.Select(time => time.Empty))} s
              memory     {full.ResidentMegabytes:0} MB against {empty.ResidentMegabytes:0} MB
            """));
    }

    private static async Task CompareAsync(
        Pairs pairs, ServerProcess broker, string level, SchemaType type, string schema, int recordBytes, CompressionCodec codec)
    {
        var topic = $"{level}-{type}-{recordBytes}-{codec}";
        using var socket = new FrameSocket(broker.Port);
        KafkaFrames.CreateTopic(socket, topic, 1, new CreateTopicsRequest.Config("value.schema.validation", level));
        KafkaFrames.CreateTopic(socket, $"{topic}-off", 1);
        var body = new JsonObject { ["schemaType"] = RegistryJson.NameOf(type), ["schema"] = schema };
        var id = (int)Call(socket, "POST", $"/subjects/{topic}-value/versions", body)["id"]!;

        var parsed = ParsedSchema.Parse(type, schema);
        var random = new Random(7);
        using var builder = new RecordBatchBuilder(new() { Codec = codec });
        while (builder.UncompressedBytes + recordBytes < BatchBytes)
        {
            var note = random.GetString("abcdefgh ", recordBytes - 40);
            var order = $$"""{"id":{{random.Next()}},"customer":"Ada Lovelace","total":12.5,"paid":true,"note":"{{note}}"}""";
            builder.Append(
                DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), default,
                SchemaId.Prefix(id, parsed.Encode(System.Text.Json.JsonElement.Parse(order))));
        }
        var batch = builder.Build();
        await pairs.RunAsync(
            $"validation '{level}' against none, {type}, {recordBytes} B records, 16 KiB batches, compression {codec}",
            "MB/s, CPU s per GB",
            level == "id" ? 0.9 : null, () => MeasureAsync(topic), () => MeasureAsync($"{topic}-off"));

        Task<Sample> MeasureAsync(string name) => ProduceAgainstSocketToFile.MeasuredAsync(
            broker, [KafkaFrames.Produce(name, 0, batch)], 256L << 20, window: 32, ProduceAgainstSocketToFile.Check);
    }

    /// <summary>Writes the registry's topic directly, because each registration would wait for the disk.</summary>
    private static void Fill(FrameSocket socket)
    {
        KafkaFrames.CreateTopic(socket, "_schemas", 1, new CreateTopicsRequest.Config("cleanup.policy", "compact"));
        foreach (var ids in Enumerable.Range(1, ManySchemas).Chunk(1000))
        {
            // The registry writes one batch per schema, and a request may name a partition many times.
            var batches = ids.Select(id => new ProduceRequest.Partition(0, BatchOf(id)));
            var request = new ProduceRequest { Acks = 1, TimeoutMs = 30_000, TopicData = [new("_schemas", default, [.. batches])] };
            KafkaFrames.Ask(socket, request, KafkaFrames.ProduceVersion);
        }
        Call(socket, "GET", $"/schemas/ids/{ManySchemas}");

        static byte[] BatchOf(int id)
        {
            var definition = new SchemaDefinition(SchemaType.Avro, Avro.Replace("Order", $"Order{id}", StringComparison.Ordinal), []);
            var (key, value) = RecordCodec.Encode(new RegistryRecord.VersionSet(
                new($"topic-{id / 10}-value", (id % 10) + 1), new(id, definition.Fingerprint, definition), IsDeleted: false));
            using var batch = new RecordBatchBuilder();
            batch.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), key, value);
            return batch.Build();
        }
    }

    /// <returns>The seconds until the registry has loaded its topic and responded.</returns>
    private static async Task<double> RestartAsync(ServerProcess broker)
    {
        await broker.StopAsync();
        var started = Stopwatch.GetTimestamp();
        broker.Start();
        using var socket = new FrameSocket(broker.Port);
        Call(socket, "GET", "/config");
        return Stopwatch.GetElapsedTime(started).TotalSeconds;
    }

    private static JsonNode Call(FrameSocket socket, string method, string target, JsonObject? body = null)
    {
        var response = KafkaFrames.Ask(socket, new SchemaRegistryRequest(method, target, body?.ToUtf8() ?? []), version: 0);
        return response.Status == 200
            ? JsonNode.Parse(response.Body)!
            : throw new InvalidOperationException($"{target}: {Encoding.UTF8.GetString(response.Body)}");
    }
}
