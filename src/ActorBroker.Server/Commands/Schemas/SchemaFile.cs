using System.Globalization;
using ActorBroker.Server.Schemas;

namespace ActorBroker.Server.Commands;

/// <summary>The argument and flags that describe a schema in a file.</summary>
internal sealed class SchemaFile(Verb command)
{
    private const int MaxBytes = 8 << 20;

    private readonly Operand<string> _path = command.Argument<string>("FILE", "The file that contains the schema");
    private readonly Flag<string?> _type = command.Flag<string?>(
        "--type", "avro, protobuf or json; default: based on the file's extension (.avsc, .proto or .json)", "TYPE");
    private readonly Flag<string[]> _references = command.Flag<string[]>(
        "--reference", "A registered schema that the file refers to by NAME; may be repeated. The default version is the latest",
        "NAME=SUBJECT[:VERSION]");
    private readonly Flag<bool> _normalize = command.Switch(
        "--normalize", "Ignore differences that have no meaning, such as the order of attributes");

    public string Path => _path.Value;

    /// <summary>True if a flag was given that only a registry can honor.</summary>
    public bool NeedsRegistry => _references.IsGiven || _normalize.Value;

    /// <summary>The query parameter for <c>--normalize</c>.</summary>
    public string Normalize => $"normalize={RegistryClient.TextOf(_normalize.Value)}";

    /// <exception cref="InvalidDataException">The file is too large to be a schema.</exception>
    public static async Task<string> TextOfAsync(string path, CancellationToken cancellation)
    {
        using var file = File.OpenText(path);
        var text = new char[MaxBytes + 1];
        var length = await file.ReadBlockAsync(text, cancellation);
        return length <= MaxBytes ? new(text, 0, length) : throw new InvalidDataException($"File '{path}' is too large for a schema");
    }

    /// <summary>Reads the schema without its references.</summary>
    public async Task<StoredSchema> ReadAsync(CancellationToken cancellation)
    {
        var type = (_type.Value ?? System.IO.Path.GetExtension(Path)).ToUpperInvariant() switch
        {
            "AVRO" or ".AVSC" => "AVRO",
            "PROTOBUF" or ".PROTO" => "PROTOBUF",
            "JSON" or ".JSON" => "JSON",
            _ => throw new UsageException($"Specify the type of '{Path}' with {_type.Name} avro, protobuf or json"),
        };
        return new(await TextOfAsync(Path, cancellation), type);
    }

    /// <summary>Reads the schema, and pins its references to versions.</summary>
    public async Task<StoredSchema> ReadAsync(RegistryClient registry, CancellationToken cancellation)
    {
        var schema = await ReadAsync(cancellation);
        List<StoredSchema.Reference> references = [];
        foreach (var (name, target) in KeyValues.Of(_references))
        {
            var colon = target.LastIndexOf(':');
            if (colon > 0 && int.TryParse(target.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var version))
                references.Add(new(name, target[..colon], version));
            else references.Add(new(name, target, await LatestAsync(target)));
        }
        return schema with { References = [.. references] };

        async Task<int> LatestAsync(string subject) =>
            (await registry.VersionsAsync(subject, includeDeleted: false, cancellation)).LastOrDefault();
    }
}
