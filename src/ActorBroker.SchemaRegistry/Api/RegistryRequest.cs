using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.SchemaRegistry.Rules;
using ActorBroker.SchemaRegistry.State;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Primitives;

namespace ActorBroker.SchemaRegistry.Api;

/// <param name="Body">JSON in UTF-8, or the text of a schema.</param>
internal sealed record RegistryResponse(int Status, byte[] Body)
{
    public static implicit operator RegistryResponse(JsonNode json) => new(200, json.ToUtf8());

    public static RegistryResponse Of(RegistryException error) =>
        new(error.Status, new JsonObject { ["error_code"] = (int)error.Error, ["message"] = error.Message }.ToUtf8());
}

/// <summary>A request to the REST API, which arrived over HTTP or over Kafka's protocol.</summary>
internal sealed class RegistryRequest
{
    /// <summary>Leaves room for escaping the largest schema.</summary>
    public const int MaxBodyBytes = 3 << 20;

    private const int MaxSubjectLength = 1024;

    /// <summary>Clients that know about contexts may use this name for the default one.</summary>
    private const string DefaultContext = ":.:";

    private readonly Dictionary<string, StringValues> _query;
    private readonly ReadOnlyMemory<byte> _body;

    /// <param name="target">The path and the query, still URL-encoded, because a subject may contain slashes.</param>
    public RegistryRequest(string method, string target, ReadOnlyMemory<byte> body, Caller caller)
    {
        var parts = target.Split('?', 2);
        Method = method;
        Path = Array.ConvertAll(parts[0].Trim('/').Split('/'), Uri.UnescapeDataString);
        Caller = caller;
        _query = QueryHelpers.ParseQuery(parts is [_, var query] ? query : "");
        _body = body;
    }

    public string Method { get; }

    public string[] Path { get; }

    public Caller Caller { get; }

    /// <summary>Is held by the one expensive query that the caller may run or queue. Null until the request has a slot.</summary>
    public SemaphoreSlim? Turn { get; init; }

    /// <summary>True if even returning a stored schema may require parsing it.</summary>
    public bool MayParse => Text("format") is not null;

    public bool IncludesDeleted => Flag("deleted") || Flag("deletedOnly");

    /// <summary>Validates the name of a subject.</summary>
    public static string SubjectOf(string name)
    {
        if (name.StartsWith(DefaultContext, StringComparison.Ordinal)) name = name[DefaultContext.Length..];
        if (name.StartsWith(":.", StringComparison.Ordinal) || name.StartsWith(":*:", StringComparison.Ordinal))
            throw RegistryException.Unsupported("Schema contexts");
        return name.Length is 0 or > MaxSubjectLength || name.Any(char.IsControl)
            ? throw new RegistryException(
                RegistryError.InvalidSubject, $"A subject must consist of 1 to {MaxSubjectLength} characters, without control characters.")
            : name;
    }

    /// <returns>A positive number or <see cref="Candidate.Latest"/>.</returns>
    public static int VersionOf(string text) =>
        text is "latest" or "-1" ? Candidate.Latest
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var version) && version > 0 ? version
        : throw new RegistryException(RegistryError.InvalidVersion, $"Invalid version. Expected 1 to {int.MaxValue}, or 'latest'.");

    /// <returns>Null if the query parameter is missing or empty.</returns>
    public string? Text(string name) => _query.GetValueOrDefault(name) is [{ Length: > 0 } value, ..] ? value : null;

    public bool Flag(string name) => Text(name) is { } text
        && (bool.TryParse(text, out var flag) ? flag : throw BadRequest($"Query parameter '{name}' must be true or false."));

    /// <summary>Returns the <c>subjectPrefix</c> parameter, without a prefix that selects the default context or all contexts.</summary>
    public string SubjectPrefix() => Text("subjectPrefix") switch
    {
        null or DefaultContext or ":*:" => "",
        [':', '*', ':', .. var rest] => rest,
        var prefix => SubjectOf(prefix),
    };

    /// <summary>Applies the <c>offset</c> and <c>limit</c> parameters. A negative limit means none.</summary>
    public IEnumerable<T> Page<T>(IEnumerable<T> items) =>
        items.Skip(Integer("offset") ?? 0).Take(Integer("limit") is >= 0 and var limit ? limit : int.MaxValue);

    /// <param name="read">Converts the JSON. It throws <see cref="FormatException"/> if a property is invalid.</param>
    /// <param name="error">The error for an invalid property.</param>
    public T ReadBody<T>(Func<JsonElement, T> read, RegistryError error)
    {
        try
        {
            return read(RegistryJson.Parse(_body.Span));
        }
        catch (JsonException e)
        {
            throw BadRequest($"The request body is not valid JSON: {e.Message}");
        }
        catch (FormatException e)
        {
            throw new RegistryException(error, e.Message);
        }
    }

    private static RegistryException BadRequest(string message) => new(RegistryError.BadRequest, message);

    private int? Integer(string name) => Text(name) is not { } text ? null
        : int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number
        : throw BadRequest($"Query parameter '{name}' must be an integer.");
}
