using System.Text.Json;

namespace ActorBroker.Server.Schemas;

/// <summary>A schema in a request or response of the REST API. Which of the optional fields are present depends on the endpoint.</summary>
/// <param name="Schema">The schema's text.</param>
/// <param name="SchemaType">AVRO, PROTOBUF or JSON. Confluent's registry omits AVRO.</param>
internal sealed record StoredSchema(string Schema, string SchemaType = "AVRO")
{
    public string? Subject { get; init; }

    public int? Version { get; init; }

    public int? Id { get; init; }

    public string? Guid { get; init; }

    /// <summary>The direct references. Null means none.</summary>
    public Reference[]? References { get; init; }

    /// <summary>Part of a data contract, which only other registries support.</summary>
    public JsonElement? Metadata { get; init; }

    /// <inheritdoc cref="Metadata"/>
    public JsonElement? RuleSet { get; init; }

    /// <param name="Name">The name by which the schema's text refers to the other schema.</param>
    public sealed record Reference(string Name, string Subject, int Version)
    {
        public override string ToString() => $"{Name}={Subject}:{Version}";
    }
}

/// <summary>The response of <c>/mode</c>, and the request that sets it.</summary>
internal sealed record StoredMode(string Mode);

/// <summary>The response of <c>GET /config</c>.</summary>
internal sealed record StoredConfig(string? CompatibilityLevel = null, bool? Normalize = null);
