using System.Text.Json;
using ActorBroker.Client.Producing;
using ActorBroker.Schemas;
using ActorBroker.Server.Schemas;

namespace ActorBroker.Server.Commands;

/// <summary>The flags of <c>produce</c> that select the schema for either keys or values.</summary>
/// <param name="part"><c>key</c> or <c>value</c>.</param>
internal sealed class SchemaFlags(Verb command, string part)
{
    private readonly Flag<string?> _subject = command.Flag<string?>(
        $"--{part}-subject", $"Read each {part} as JSON, and serialize it with this subject's schema", "SUBJECT");
    private readonly Flag<int?> _version = command.Flag<int?>(
        $"--{part}-version", $"With --{part}-subject: the version; default: latest", "VERSION");
    private readonly Flag<int?> _id = command.Flag<int?>($"--{part}-schema-id", $"Like --{part}-subject, but with a schema ID", "ID");
    private readonly Flag<string?> _message = command.Flag<string?>(
        $"--{part}-message", $"The Protobuf message of each {part}; default: the schema's first message", "NAME");

    public bool IsGiven => _subject.IsGiven || _id.IsGiven;

    /// <exception cref="UsageException">The flags contradict each other.</exception>
    public void Validate()
    {
        if (_subject.IsGiven && _id.IsGiven) throw new UsageException($"Specify either {_subject.Name} or {_id.Name}");
        if (_version.IsGiven && !_subject.IsGiven) throw new UsageException($"{_version.Name} requires {_subject.Name}");
        if (_message.IsGiven && !IsGiven) throw new UsageException($"{_message.Name} requires {_subject.Name} or {_id.Name}");
    }

    /// <summary>Returns a function that serializes this part of a record. The function throws <see cref="InvalidDataException"/> if the
    /// part is not JSON that matches the schema.</summary>
    public async Task<Func<ProducerRecord, ProducerRecord>> EncoderAsync(RegistryClient registry, CancellationToken cancellation)
    {
        var stored = await (_id.Value is { } id
            ? registry.SchemaAsync(id, cancellation)
            : registry.VersionAsync(_subject.Value!, _version.Value is { } number ? $"{number}" : RegistryClient.Latest, cancellation));
        if (_message.IsGiven && stored.SchemaType != "PROTOBUF")
            throw new UsageException($"{_message.Name} requires a Protobuf schema, but schema {stored.Id} is {stored.SchemaType}");
        var schema = await ResolvedSchema.OfAsync(registry, stored, cancellation);
        var schemaId = stored.Id ?? throw new InvalidDataException("The schema registry did not return the schema's ID");
        var message = _message.Value;
        var header = part == "key" ? SchemaId.KeyHeader : SchemaId.ValueHeader;
        return record =>
        {
            if ((part == "key" ? record.Key : record.Value) is not { } json) return record;
            var bytes = Encode(schema, schemaId, message, json);
            // A header that was copied from another record would override the new ID.
            record = record with { Headers = record.Headers?.Where(each => each.Key != header).ToArray() };
            return part == "key" ? record with { Key = bytes } : record with { Value = bytes };
        };
    }

    private byte[] Encode(ResolvedSchema schema, int id, string? message, ReadOnlyMemory<byte> json)
    {
        try
        {
            using var document = JsonDocument.Parse(json, new() { MaxDepth = 2 * SchemaLimits.MaxValueDepth });
            return SchemaId.Prefix(id, schema.Parsed.Encode(document.RootElement, message));
        }
        catch (JsonException e)
        {
            throw new InvalidDataException(
                $"The {part} is not valid JSON. Expected one JSON value per line; 'jq -c .' converts multi-line JSON. "
                + e.Message.TrimEnd('.'), e);
        }
        catch (InvalidPayloadException e)
        {
            throw new InvalidDataException($"The {part} does not match schema {id}: {e.Message.TrimEnd('.')}", e);
        }
    }
}
