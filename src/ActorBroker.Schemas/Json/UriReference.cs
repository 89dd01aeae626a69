namespace ActorBroker.Schemas.Json;

/// <summary>A URI or a relative reference without a fragment, as defined by RFC 3986. Each part includes its delimiter, and is empty if it
/// is absent.</summary>
/// <remarks><see cref="Uri"/> treats some text as file paths, and throws undocumented exceptions for some malformed input.</remarks>
internal sealed record UriReference(string Scheme, string Authority, string Path, string Query)
{
    public int Length => Scheme.Length + Authority.Length + Path.Length + Query.Length;

    public static UriReference Parse(string text)
    {
        var query = text.IndexOf('?') is >= 0 and var mark ? text[mark..] : "";
        var rest = text[..^query.Length];
        var delimiter = rest.AsSpan().IndexOfAny(':', '/');
        var scheme = delimiter > 0 && rest[delimiter] == ':' ? rest[..(delimiter + 1)] : "";
        rest = rest[scheme.Length..];
        var authority = "";
        if (rest is ['/', '/', ..]) authority = rest.IndexOf('/', 2) is >= 0 and var slash ? rest[..slash] : rest;
        return new(scheme.ToLowerInvariant(), authority.ToLowerInvariant(), rest[authority.Length..], query);
    }

    /// <summary>Resolves a reference against this URI (RFC 3986, section 5.2).</summary>
    public UriReference Resolve(UriReference reference)
    {
        var target = reference switch
        {
            { Scheme: not "" } => reference,
            { Authority: not "" } => reference with { Scheme = Scheme },
            { Path: "" } => reference.Query == "" ? this : this with { Query = reference.Query },
            { Path: ['/', ..] } => this with { Path = reference.Path, Query = reference.Query },
            _ => this with { Path = Directory() + reference.Path, Query = reference.Query },
        };
        return target with { Path = RemoveDotSegments(target.Path) };
    }

    private string Directory() => Authority != "" && Path == "" ? "/" : Path[..(Path.LastIndexOf('/') + 1)];

    private static string RemoveDotSegments(string path)
    {
        var segments = path.Split('/');
        var kept = new List<string>();
        foreach (var segment in segments)
        {
            if (segment == ".." && kept is not ([] or [""])) kept.RemoveAt(kept.Count - 1);
            if (segment is not ("." or "..")) kept.Add(segment);
        }
        if (segments[^1] is "." or "..") kept.Add("");
        return string.Join('/', kept);
    }
}
