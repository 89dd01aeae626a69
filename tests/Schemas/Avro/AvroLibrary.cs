using System.Text.Json.Nodes;
using Avro;
using Avro.Generic;
using Avro.IO;

namespace ActorBroker.Tests.Schemas.Avro;

/// <summary>Generates, writes and reads values with Apache.Avro, the independent implementation that the properties compare with.</summary>
internal static class AvroLibrary
{
    public static byte[] Write(Schema schema, object? value)
    {
        using var stream = new MemoryStream();
        new GenericWriter<object?>(schema).Write(value, new BinaryEncoder(stream));
        return stream.ToArray();
    }

    public static object? Read(Schema writer, Schema reader, byte[] payload)
    {
        using var stream = new MemoryStream(payload);
        var value = new GenericReader<object?>(writer, reader).Read(null, new BinaryDecoder(stream));
        Assert.Equal(payload.Length, stream.Position);
        return value;
    }

    /// <param name="depth">Once it is used up, collections are empty and unions take their first branch, which ends recursion.</param>
    public static object? RandomValue(Schema schema, Random random, int depth = 5)
    {
        object? Nested(Schema type) => RandomValue(type, random, depth - 1);
        var items = Enumerable.Range(0, depth > 0 ? random.Next(3) : 0);
        return schema switch
        {
            RecordSchema record => RandomRecord(record, Nested),
            EnumSchema symbols => new GenericEnum(symbols, symbols[random.Next(symbols.Count)]),
            FixedSchema bytes => new GenericFixed(bytes, RandomBytes(random, bytes.Size)),
            ArraySchema array => items.Select(_ => Nested(array.ItemSchema)).ToArray(),
            MapSchema map => items.ToDictionary(index => $"k{index}", _ => Nested(map.ValueSchema)),
            UnionSchema union => Nested(union[depth > 0 ? random.Next(union.Count) : 0]),
            { Tag: Schema.Type.Boolean } => random.Next(2) == 0,
            { Tag: Schema.Type.Int } => random.Next(int.MinValue, int.MaxValue) >> random.Next(32),
            { Tag: Schema.Type.Long } => random.NextInt64(long.MinValue, long.MaxValue) >> random.Next(64),
            { Tag: Schema.Type.Float } => random.NextSingle() - 0.5f,
            { Tag: Schema.Type.Double } => (random.NextDouble() - 0.5) * Math.Pow(10, random.Next(-30, 30)),
            { Tag: Schema.Type.Bytes } => RandomBytes(random, random.Next(5)),
            { Tag: Schema.Type.String } => string.Concat(random.GetItems(["a", "é", "\"", "\n", "😀"], random.Next(5))),
            _ => null,
        };
    }

    public static JsonNode? ToJson(object? value) => value switch
    {
        null => null,
        GenericRecord record => ToJson(record.Schema.Fields.ToDictionary(field => field.Name, object? (field) => record[field.Name])),
        IDictionary<string, object?> map => new JsonObject(map.Select(entry => KeyValuePair.Create(entry.Key, ToJson(entry.Value)))),
        object?[] items => new JsonArray([.. items.Select(ToJson)]),
        GenericEnum symbol => symbol.Value,
        GenericFixed bytes => Convert.ToBase64String(bytes.Value),
        _ => System.Text.Json.JsonSerializer.SerializeToNode(value),
    };

    private static GenericRecord RandomRecord(RecordSchema schema, Func<Schema, object?> create)
    {
        var record = new GenericRecord(schema);
        foreach (var field in schema.Fields) record.Add(field.Name, create(field.Schema));
        return record;
    }

    private static byte[] RandomBytes(Random random, int length)
    {
        var bytes = new byte[length];
        random.NextBytes(bytes);
        return bytes;
    }
}
