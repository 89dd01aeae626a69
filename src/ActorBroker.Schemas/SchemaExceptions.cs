namespace ActorBroker.Schemas;

/// <summary>A schema is malformed, exceeds a limit, or has an unresolved reference. The message is meant for the schema's author.</summary>
internal sealed class InvalidSchemaException(string message, Exception? cause = null) : Exception(message, cause);

/// <summary>A value doesn't match its schema. The message names the field.</summary>
internal sealed class InvalidPayloadException(string message, Exception? cause = null) : Exception(message, cause);
