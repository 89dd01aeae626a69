using System.Net;
using ActorBroker.Tests.Interop.Processes;
using Avro.Generic;
using Confluent.Kafka;
using Confluent.Kafka.SyncOverAsync;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;

namespace ActorBroker.Tests.Interop.Schemas;

/// <summary>Confluent's .NET client and serializers with their default settings, on topics whose payloads the broker validates.</summary>
[Collection(RegistryBroker.Collection)]
public sealed class ConfluentSerializerTests(RegistryBroker broker) : IDisposable
{
    private const string Id = """{"name":"id","type":"long"}""";

    private readonly CachedSchemaRegistryClient _writer = broker.Connect();
    private readonly CachedSchemaRegistryClient _reader = broker.Connect();

    public void Dispose()
    {
        _writer.Dispose();
        _reader.Dispose();
    }

    [Fact]
    public async Task A_generic_Avro_schema_evolves_and_a_breaking_change_is_rejected()
    {
        var topic = await broker.CreateValidatedTopicAsync();
        var serializer = new AvroSerializer<GenericRecord>(_writer);
        await ProduceAsync(topic, serializer, Order(Id, ("id", 1L)));
        await ProduceAsync(topic, serializer, Order(Id + """,{"name":"note","type":"string","default":""}""", ("id", 2L), ("note", "n")));

        var breaking = Order(Id + """,{"name":"currency","type":"string"}""", ("id", 3L), ("currency", "EUR"));
        var failure = await Assert.ThrowsAsync<ProduceException<Null, GenericRecord>>(() => ProduceAsync(topic, serializer, breaking));
        var rejection = Assert.IsType<SchemaRegistryException>(failure.InnerException);
        Assert.Equal(HttpStatusCode.Conflict, rejection.Status);
        Assert.Contains("currency", rejection.Message, StringComparison.Ordinal);
        Assert.False(await _writer.IsCompatibleAsync($"{topic}-value", new Schema(breaking.Schema.ToString(), SchemaType.Avro)));

        var orders = Consume(topic, new AvroDeserializer<GenericRecord>(_reader), count: 2);
        Assert.Equal([1L, 2L], orders.Select(order => (long)order.Value["id"]));
        Assert.Equal([1, 2], await _reader.GetSubjectVersionsAsync($"{topic}-value"));
    }

    [Fact]
    public async Task A_generated_Avro_class_finds_the_schema_that_was_registered_from_its_source_file()
    {
        var topic = await broker.CreateValidatedTopicAsync();
        var id = await _reader.RegisterSchemaAsync($"{topic}-value", new Schema(AvroOrder.Source, SchemaType.Avro));
        var lookingUp = new AvroSerializer<AvroOrder>(_writer, new AvroSerializerConfig { AutoRegisterSchemas = false });
        await ProduceAsync(topic, lookingUp, new AvroOrder { Id = 2, Replaces = new() { Id = 1 } });
        await ProduceAsync(topic, new AvroSerializer<AvroOrder>(_writer), new AvroOrder { Id = 3 });

        Assert.Equal(id, (await _writer.GetLatestSchemaAsync($"{topic}-value")).Id);
        var orders = Consume(topic, new AvroDeserializer<AvroOrder>(_reader), count: 2);
        Assert.Equal([1L, null], orders.Select(order => order.Value.Replaces?.Id));
    }

    [Fact]
    public async Task An_Avro_schema_can_reference_another_subject()
    {
        const string Money = """{"type":"record","name":"Money","fields":[{"name":"cents","type":"long"}]}""";
        var topic = await broker.CreateValidatedTopicAsync();
        await _writer.RegisterSchemaAsync($"{topic}-money", new Schema(Money, SchemaType.Avro));
        var referencing = OrderSchema("""{"name":"total","type":"Money"}""");
        await _writer.RegisterSchemaAsync($"{topic}-value", new Schema(referencing, [new("Money", $"{topic}-money", 1)], SchemaType.Avro));
        var total = new GenericRecord((Avro.RecordSchema)Avro.Schema.Parse(Money));
        total.Add("cents", 500L);
        var latest = new AvroSerializerConfig { AutoRegisterSchemas = false, UseLatestVersion = true };
        await ProduceAsync(
            topic, new AvroSerializer<GenericRecord>(_writer, latest), Order($$"""{"name":"total","type":{{Money}}}""", ("total", total)));

        var order = Assert.Single(Consume(topic, new AvroDeserializer<GenericRecord>(_reader), count: 1));
        Assert.Equal(500L, ((GenericRecord)order.Value["total"])["cents"]);
    }

    [Fact]
    public async Task A_JSON_schema_that_is_generated_from_a_class_is_registered_and_a_breaking_change_is_rejected()
    {
        var topic = await broker.CreateValidatedTopicAsync();
        var order = new JsonOrder(17, new(500));
        await ProduceAsync(topic, new JsonSerializer<JsonOrder>(_writer), order);

        var failure = await Assert.ThrowsAsync<ProduceException<Null, RetypedOrder>>(
            () => ProduceAsync(topic, new JsonSerializer<RetypedOrder>(_writer), new RetypedOrder("17", new(500))));
        Assert.Equal(HttpStatusCode.Conflict, Assert.IsType<SchemaRegistryException>(failure.InnerException).Status);
        Assert.Equal(order, Assert.Single(Consume(topic, new JsonDeserializer<JsonOrder>(_reader), count: 1)).Value);
    }

    [Fact]
    public async Task The_broker_enforces_a_JSON_schema_through_its_reference()
    {
        var topic = await broker.CreateValidatedTopicAsync();
        await _writer.RegisterSchemaAsync(
            $"{topic}-money", new Schema("""{"type":"object","properties":{"Cents":{"type":"integer","minimum":0}}}""", SchemaType.Json));
        var schema = new Schema(
            """{"type":"object","properties":{"Id":{"type":"integer"},"Total":{"$ref":"money.json"}}}""",
            [new("money.json", $"{topic}-money", 1)], SchemaType.Json);
        var trusting = new JsonSerializer<JsonOrder>(_writer, schema, new JsonSerializerConfig { Validate = false });
        await ProduceAsync(topic, trusting, new JsonOrder(1, new(500)));

        var failure = await Assert.ThrowsAsync<ProduceException<Null, JsonOrder>>(
            () => ProduceAsync(topic, trusting, new JsonOrder(2, new(-1))));
        Assert.Equal(ErrorCode.InvalidRecord, failure.Error.Code);
        Assert.Equal(500, Assert.Single(Consume(topic, new JsonDeserializer<JsonOrder>(_reader), count: 1)).Value.Total.Cents);
    }

    [Fact]
    public async Task One_Protobuf_reference_can_be_named_after_its_message_instead_of_its_import_path()
    {
        const string Importing = """syntax = "proto3"; import "money.proto"; message Order { shop.Money total = 1; }""";
        const string Imported = """syntax = "proto3"; package shop; message Money { int64 cents = 1; }""";
        var topic = await broker.CreateValidatedTopicAsync();
        await _writer.RegisterSchemaAsync($"{topic}-money", new Schema(Imported, SchemaType.Protobuf));

        var misspelled = await Assert.ThrowsAsync<SchemaRegistryException>(() => RegisterWithAsync("mony.proto"));
        Assert.Contains("'money.proto' was not found", misspelled.Message, StringComparison.Ordinal);
        var id = await RegisterWithAsync("shop.Money");
        Assert.Equal("shop.Money", Assert.Single((await _reader.GetSchemaAsync(id, format: "serialized")).References).Name);

        Task<int> RegisterWithAsync(string reference) => _writer.RegisterSchemaAsync(
            $"{topic}-value", new Schema(Importing, [new(reference, $"{topic}-money", 1)], SchemaType.Protobuf));
    }

    [Fact]
    public async Task A_header_can_identify_the_schema_by_its_GUID()
    {
        var topic = await broker.CreateValidatedTopicAsync();
        var inHeader = new AvroSerializerConfig { SchemaIdStrategy = SchemaIdSerializerStrategy.Header };
        await ProduceAsync(topic, new AvroSerializer<GenericRecord>(_writer, inHeader), Order(Id, ("id", 17L)));

        var order = Assert.Single(Consume(topic, new AvroDeserializer<GenericRecord>(_reader), count: 1));
        Assert.Equal(17L, order.Value["id"]);
        var guid = new Guid(order.Headers.GetLastBytes("__value_schema_id").AsSpan(1), bigEndian: true);
        Assert.Equal((await _reader.GetLatestSchemaAsync($"{topic}-value")).Guid, guid.ToString());
    }

    [Fact]
    public async Task A_validated_topic_accepts_a_tombstone_and_rejects_plain_text_and_a_truncated_payload()
    {
        var topic = await broker.CreateValidatedTopicAsync();
        var valid = await new AvroSerializer<AvroOrder>(_writer).SerializeAsync(new(), new(MessageComponentType.Value, topic));
        using var producer = new ProducerBuilder<Null, byte[]?>(new ProducerConfig { BootstrapServers = broker.Bootstrap }).Build();
        foreach (var invalid in new[] { "plain text"u8.ToArray(), valid[..^1] })
        {
            var failure = await Assert.ThrowsAsync<ProduceException<Null, byte[]?>>(
                () => producer.ProduceAsync(topic, new() { Value = invalid }));
            Assert.Equal(ErrorCode.InvalidRecord, failure.Error.Code);
        }
        Assert.Equal(0, (await producer.ProduceAsync(topic, new() { Value = valid })).Offset.Value);
        Assert.Equal(1, (await producer.ProduceAsync(topic, new() { Value = null })).Offset.Value);
    }

    private static string OrderSchema(string fields) => $$"""{"type":"record","name":"Order","fields":[{{fields}}]}""";

    private static GenericRecord Order(string fields, params (string Name, object Value)[] values)
    {
        var order = new GenericRecord((Avro.RecordSchema)Avro.Schema.Parse(OrderSchema(fields)));
        foreach (var (name, value) in values) order.Add(name, value);
        return order;
    }

    private async Task ProduceAsync<T>(string topic, IAsyncSerializer<T> serializer, T value)
    {
        using var producer = new ProducerBuilder<Null, T>(new ProducerConfig { BootstrapServers = broker.Bootstrap })
            .SetValueSerializer(serializer).Build();
        await producer.ProduceAsync(topic, new() { Value = value });
    }

    private List<Message<Null, T>> Consume<T>(string topic, IAsyncDeserializer<T> deserializer, int count)
    {
        using var consumer = new ConsumerBuilder<Null, T>(new ConsumerConfig { BootstrapServers = broker.Bootstrap, GroupId = topic })
            .SetValueDeserializer(deserializer.AsSyncOverAsync()).Build();
        consumer.Assign(new TopicPartitionOffset(topic, 0, Offset.Beginning));
        using var timeout = new CancellationTokenSource(ChildProcess.MaxWait);
        return [.. Enumerable.Range(0, count).Select(_ => consumer.Consume(timeout.Token).Message)];
    }

    public sealed record JsonMoney(long Cents);

    public sealed record JsonOrder(long Id, JsonMoney Total);

    public sealed record RetypedOrder(string Id, JsonMoney Total);
}
