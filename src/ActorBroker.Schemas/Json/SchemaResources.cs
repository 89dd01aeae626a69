namespace ActorBroker.Schemas.Json;

internal enum Draft
{
    V4,
    V6,
    V7,
    V2019,
    V2020,
}

/// <summary>A document, or a subschema with its own <c>$id</c>. References inside it are relative to it.</summary>
internal sealed record SchemaResource(SchemaSource Root, UriReference BaseUri, Draft Draft)
{
    public Dictionary<string, SchemaSource> Anchors { get; } = [];
}

/// <summary>Finds the target of a <c>$ref</c> in a schema and its dependencies. A URI is only an identifier: nothing is fetched.</summary>
internal sealed class SchemaResources
{
    // The base for documents without an absolute ID. The top-level domain is reserved, so it doesn't collide with a real one.
    private static readonly UriReference DefaultBase = UriReference.Parse("https://schema.invalid/");

    private readonly Dictionary<UriReference, SchemaResource> _byUri = [];
    private readonly Dictionary<string, SchemaResource> _byDependencyName = [];

    // Counts toward JsonLimits.MaxExcessUriLength.
    private int _excessUriLength;

    /// <param name="name">The name of a dependency, or empty for the schema itself.</param>
    public SchemaResource AddDocument(string name, SchemaSource root)
    {
        var draft = DraftOf(root) ?? Draft.V7;
        var address = Combine(DefaultBase, name) ?? DefaultBase;
        var resource = new SchemaResource(root, IdOf(root, draft, address) ?? address, draft);
        _byDependencyName.TryAdd(name, resource);
        _byUri.TryAdd(address, resource);
        _byUri.TryAdd(resource.BaseUri, resource);
        return resource;
    }

    /// <summary>Registers the ID and the anchors of a subschema, and returns the resource that the subschema belongs to.</summary>
    public SchemaResource Enter(SchemaSource source, SchemaResource resource)
    {
        if (source != resource.Root && IdOf(source, resource.Draft, resource.BaseUri) is { } id)
        {
            resource = new SchemaResource(source, id, DraftOf(source) ?? resource.Draft);
            _byUri.TryAdd(id, resource);
        }
        string?[] anchors = resource.Draft >= Draft.V2019
            ? [source["$anchor"]?.AsString(), source["$dynamicAnchor"]?.AsString()]
            : [Split(IdKeyword(source, resource.Draft)?.AsString() ?? "").Fragment];
        foreach (var anchor in anchors)
            if (!string.IsNullOrEmpty(anchor)) resource.Anchors.TryAdd(anchor, source);
        return resource;
    }

    /// <exception cref="InvalidSchemaException">The target is in neither the schema nor its dependencies.</exception>
    public (SchemaSource Target, SchemaResource Resource) Resolve(SchemaSource reference, SchemaResource from)
    {
        var text = reference.AsString();
        var (address, fragment) = Split(text);
        var resource = address == "" ? from : Find(address, from) ?? throw Unresolved(
            "Remote schemas are never fetched. Register the schema, and list it under this name in 'references'.");
        if (fragment is not ("" or ['/', ..]))
            return (resource.Anchors.GetValueOrDefault(fragment) ?? throw Unresolved("The anchor does not exist."), resource);
        var target = resource.Root;
        foreach (var segment in fragment.Split('/').Skip(1))
            target = target[segment.Replace("~1", "/").Replace("~0", "~")] ?? throw Unresolved("The target does not exist.");
        return (target, resource);

        InvalidSchemaException Unresolved(string reason) =>
            new($"Unresolved reference '{Excerpt.Of(text)}' at '{reference.Location}'. {reason}");
    }

    // Clients name a dependency either by the text of the reference or by the URI that it resolves to.
    private SchemaResource? Find(string address, SchemaResource from) =>
        _byDependencyName.GetValueOrDefault(address)
        ?? (Combine(from.BaseUri, address) is { } uri ? _byUri.GetValueOrDefault(uri) : null);

    // Before 2019-09, everything next to a $ref is ignored.
    private static SchemaSource? IdKeyword(SchemaSource source, Draft draft) =>
        draft <= Draft.V7 && source["$ref"] is not null ? null : source[draft == Draft.V4 ? "id" : "$id"];

    private UriReference? IdOf(SchemaSource source, Draft draft, UriReference baseUri)
    {
        if (IdKeyword(source, draft) is not { } id) return null;
        var address = Split(id.AsString()).Address;
        if (address == "") return null;
        return Combine(baseUri, address) ?? throw id.Invalid($"a URI of at most {JsonLimits.MaxUriLength} characters");
    }

    private UriReference? Combine(UriReference baseUri, string address)
    {
        _excessUriLength += Math.Max(baseUri.Length - JsonLimits.OrdinaryUriLength, 0);
        if (_excessUriLength > JsonLimits.MaxExcessUriLength)
            throw new InvalidSchemaException("The schema's resolved URIs are too long in total. Shorten the enclosing '$id'.");
        var uri = baseUri.Resolve(UriReference.Parse(address));
        return uri.Length <= JsonLimits.MaxUriLength ? uri : null;
    }

    private static (string Address, string Fragment) Split(string uri) =>
        uri.IndexOf('#') is >= 0 and var hash ? (uri[..hash], Uri.UnescapeDataString(uri[(hash + 1)..])) : (uri, "");

    private static Draft? DraftOf(SchemaSource source)
    {
        if (source["$schema"] is not { } declared) return null;
        return declared.AsString().TrimEnd('#').Replace("https://", "http://") switch
        {
            "http://json-schema.org/draft-04/schema" => Draft.V4,
            "http://json-schema.org/draft-06/schema" => Draft.V6,
            "http://json-schema.org/draft-07/schema" or "http://json-schema.org/schema" => Draft.V7,
            "http://json-schema.org/draft/2019-09/schema" => Draft.V2019,
            "http://json-schema.org/draft/2020-12/schema" => Draft.V2020,

            // A custom meta-schema, such as Snowplow's, is never fetched, so it doesn't select a draft.
            _ => null,
        };
    }
}
