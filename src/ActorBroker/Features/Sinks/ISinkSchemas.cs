using System.Text.Json;
using ActorBroker.Core.Sinks;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Sinks;

/// <summary>What sinks with typed columns need from this broker's schema registry. Thread-safe.</summary>
internal interface ISinkSchemas
{
    /// <summary>True if a mirror writes the registry, so that a record may arrive before its schema.</summary>
    bool IsMirrored { get; }

    /// <summary>Parses the schemas that the records use, as far as this broker knows them. It may take long.</summary>
    /// <param name="subjects">Schemas that are registered under none of these subjects are treated as unknown.</param>
    IValueDecoder DecoderFor(IReadOnlyList<RecordCopy> records, IReadOnlyList<string> subjects);

    /// <summary>Loads all schemas that were registered before the call.</summary>
    /// <returns>Why that has failed, or null.</returns>
    Task<string?> RefreshAsync(CancellationToken cancellation);
}

/// <summary>Decodes the values of one batch.</summary>
internal interface IValueDecoder
{
    /// <summary>True if a newer state of the registry might decode more of the records.</summary>
    bool LacksSchemas { get; }

    /// <summary>The IDs and GUIDs in the batch that the registry has under no subject at all.</summary>
    IEnumerable<string> UnknownIds { get; }

    /// <summary>The fields of the records' types, ordered by schema ID. A name may occur several times.</summary>
    IEnumerable<ValueField> Fields { get; }

    /// <param name="record">A record of the batch that has a value.</param>
    /// <param name="schemaId">The ID of the value's schema, or null if it is not known.</param>
    /// <returns>Why the value can't be decoded, or null if it has been written as JSON.</returns>
    string? Decode(in RecordView record, Utf8JsonWriter json, out int? schemaId);
}
