using ActorBroker.SchemaRegistry.State;

namespace ActorBroker.SchemaRegistry.Rules;

/// <summary>The <c>error_code</c> values of Confluent's REST API. Their first three digits are the HTTP status.</summary>
internal enum RegistryError
{
    BadRequest = 400,
    Unauthenticated = 401,
    PathNotFound = 404,
    MethodNotAllowed = 405,
    Incompatible = 409,
    TooLarge = 413,
    TooManyRequests = 429,
    InternalError = 500,
    Forbidden = 40301,
    SubjectNotFound = 40401,
    VersionNotFound = 40402,
    SchemaNotFound = 40403,
    SubjectSoftDeleted = 40404,
    SubjectNotSoftDeleted = 40405,
    VersionSoftDeleted = 40406,
    VersionNotSoftDeleted = 40407,
    ConfigNotFound = 40408,
    ModeNotFound = 40409,
    InvalidSchema = 42201,
    InvalidVersion = 42202,
    InvalidCompatibility = 42203,
    InvalidMode = 42204,
    NotPermitted = 42205,
    StillReferenced = 42206,
    InvalidSubject = 42208,
    StoreError = 50001,
}

/// <summary>A request is rejected. The message is meant for the client.</summary>
internal sealed class RegistryException(RegistryError error, string message, Exception? cause = null) : Exception(message, cause)
{
    public RegistryError Error => error;

    public int Status => (int)error < 1000 ? (int)error : (int)error / 100;

    public static RegistryException SubjectNotFound(string subject) =>
        new(RegistryError.SubjectNotFound, $"Subject '{subject}' not found.");

    public static RegistryException VersionNotFound(VersionKey key) =>
        new(RegistryError.VersionNotFound, $"Version {key.Version} of subject '{key.Subject}' not found.");

    /// <param name="feature">A plural noun.</param>
    public static RegistryException Unsupported(string feature) =>
        new(RegistryError.NotPermitted, $"{feature} are not supported by ActorBroker's schema registry.");
}
