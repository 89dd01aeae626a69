using Avro;
using Avro.Specific;

namespace ActorBroker.Tests.Interop.Schemas;

/// <summary>A specific record, in the form that avrogen generates.</summary>
public sealed class AvroOrder : ISpecificRecord
{
    /// <summary>The schema as a person writes it in an .avsc file. Apache.Avro prints it differently.</summary>
    public const string Source = """
        {
          "namespace": "ActorBroker.Tests.Interop.Schemas",
          "name": "AvroOrder",
          "type": "record",
          "fields": [
            { "name": "id", "type": { "type": "long" }, "doc": "The order's number" },
            { "name": "note", "type": ["null", "string"], "default": null },
            { "name": "placed", "type": { "logicalType": "timestamp-millis", "type": "long" } },
            { "name": "replaces", "type": ["null", "ActorBroker.Tests.Interop.Schemas.AvroOrder"], "default": null }
          ]
        }
        """;

#pragma warning disable CA1051, CA2211, IDE1006 // Confluent's serializer finds this field by its name.
    public static readonly Schema _SCHEMA = Schema.Parse(Source);
#pragma warning restore CA1051, CA2211, IDE1006

    private readonly object?[] _fields = [0L, null, DateTime.UnixEpoch, null];

    public Schema Schema => _SCHEMA;

    public long Id { get => (long)_fields[0]!; init => _fields[0] = value; }

    public AvroOrder? Replaces { get => (AvroOrder?)_fields[3]; init => _fields[3] = value; }

    public object? Get(int fieldPos) => _fields[fieldPos];

    public void Put(int fieldPos, object? fieldValue) => _fields[fieldPos] = fieldValue;
}
