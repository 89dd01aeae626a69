using System.Text.Json;

namespace ActorBroker.Server.Schemas;

/// <summary>An error response from a schema registry.</summary>
/// <param name="status">The HTTP status.</param>
/// <param name="code">Confluent's <c>error_code</c>, or the status if the response has none.</param>
internal sealed class RegistryErrorException(int status, int code, string message) : IOException(message)
{
    /// <summary>The status with which a broker without a registry responds.</summary>
    public const int NoRegistry = 501;

    private static readonly JsonSerializerOptions Style = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    public int Status => status;

    public int Code => code;

    public bool IsNotFound => status == 404;

    /// <summary>True for a 404 without an error code that says which subject, version or schema is missing.</summary>
    public bool IsUnknownPath => code == 404;

    public bool IsForbidden => status == 403;

    public static RegistryErrorException Of(int status, byte[] body)
    {
        var fallback = $"The schema registry responded with HTTP status {status}.";
        try
        {
            var error = JsonSerializer.Deserialize<Error>(body, Style);
            return new(status, error?.ErrorCode ?? status, error?.Message ?? fallback);
        }
        catch (JsonException)
        {
            return new(status, status, fallback); // A proxy's error page is not JSON.
        }
    }

    private sealed record Error(int? ErrorCode, string? Message);
}
