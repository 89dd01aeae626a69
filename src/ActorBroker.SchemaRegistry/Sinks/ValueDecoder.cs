using System.Text;
using System.Text.Json;
using ActorBroker.Core.Sinks;
using ActorBroker.Protocol.Records;
using ActorBroker.SchemaRegistry.Rules;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.Schemas;
using ActorBroker.Sinks;

namespace ActorBroker.SchemaRegistry.Sinks;

/// <summary>Decodes the values of one batch of a sink. It uses only the schemas of the sink's subjects, because a producer could otherwise
/// reveal any schema's fields by writing its ID.</summary>
internal sealed class ValueDecoder : IValueDecoder
{
    /// <summary>The batch keeps its parsed schemas in memory, even if the cache evicts them.</summary>
    private const int MaxSchemas = 100;
    private const int MaxTextBytes = 16 << 20;

    private readonly Dictionary<SchemaId, Found> _schemas = [];
    private readonly HashSet<SchemaId> _unknownIds = [];

    /// <summary>The fields of each record type that the batch uses. A Protobuf schema can have several types.</summary>
    private readonly Dictionary<(int Id, string? Name), IReadOnlyList<SchemaField>> _fields = [];
    private readonly RegistryState _state;
    private readonly IReadOnlyList<string> _subjects;

    public ValueDecoder(RegistryState state, SchemaCache cache, IReadOnlyList<RecordCopy> records, IReadOnlyList<string> subjects)
    {
        _state = state;
        _subjects = subjects;
        var textBytes = 0L;
        foreach (var record in records)
        {
            if (!TryRead(record.View, out var id, out var payload)) continue;
            if (!_schemas.TryGetValue(id, out var found))
            {
                if (Find(id) is not { } schema)
                {
                    LacksSchemas = true;
                    if (!EntriesOf(id).Any()) _unknownIds.Add(id);
                    continue;
                }
                if (_schemas.Count >= MaxSchemas || textBytes >= MaxTextBytes) continue;
                found = Parse(cache, schema);
                _schemas[id] = found;
                textBytes += schema.Definition.Text.Length;
            }
            if (found.Schema is not { } parsed) continue;
            var type = (found.Id, parsed.RecordNameOf(payload));
            if (!_fields.ContainsKey(type)) _fields[type] = parsed.FieldsOf(payload);
        }
    }

    public bool LacksSchemas { get; }

    public IEnumerable<string> UnknownIds => _unknownIds.Select(id => id.ToString());

    public IEnumerable<ValueField> Fields => _fields.OrderBy(type => type.Key.Id).ThenBy(type => type.Key.Name, StringComparer.Ordinal)
        .SelectMany(type => type.Value)
        .Select(each => new ValueField(each.Name, Enum.Parse<ColumnType>($"{each.Type}"), each.Precision, each.Scale));

    public string? Decode(in RecordView record, Utf8JsonWriter json, out int? schemaId)
    {
        schemaId = null;
        if (!TryRead(record, out var id, out var payload)) return "The value has no schema ID.";
        if (!_schemas.TryGetValue(id, out var found))
        {
            schemaId = id.IsGuid ? null : id.Number;
            return Find(id) is null
                ? $"Schema {id} is not registered under any of the sink's {Sink.SubjectsKey}."
                : $"The batch uses too many schemas. Lower the sink's {Sink.RecordsKey}.";
        }
        schemaId = found.Id;
        try
        {
            found.Schema?.Decode(payload, json);
            return found.Problem;
        }
        catch (InvalidPayloadException e)
        {
            return $"The value does not match schema {found.Id}. {e.Message}";
        }
    }

    private static bool TryRead(in RecordView record, out SchemaId id, out ReadOnlySpan<byte> payload)
    {
        ReadOnlySpan<byte> last = default;
        foreach (var header in record.Headers)
            if (Ascii.Equals(header.Key, SchemaId.ValueHeader)) last = header.Value;
        return SchemaId.TryRead(record.Value, last, out id, out payload) && record.HasValue;
    }

    /// <summary>After an import, one GUID can belong to several IDs with the same content.</summary>
    private IEnumerable<SchemaEntry> EntriesOf(SchemaId id) =>
        (id.IsGuid ? _state.IdsOf(id.Guid) : [id.Number]).Select(number => _state.Schemas.GetValueOrDefault(number)).OfType<SchemaEntry>();

    private RegisteredSchema? Find(SchemaId id) => EntriesOf(id).FirstOrDefault(entry => _subjects.Any(entry.IsUsedBy))?.Schema;

    private Found Parse(SchemaCache cache, RegisteredSchema schema)
    {
        try
        {
            return new(schema.Id, cache.Of(_state, schema), null);
        }
        catch (InvalidSchemaException e)
        {
            return new(schema.Id, null, e.Message);
        }
    }

    /// <summary>Has either a schema or a problem.</summary>
    private sealed record Found(int Id, ParsedSchema? Schema, string? Problem);
}
