namespace ActorBroker.Schemas;

/// <summary>Limits on the time, memory and stack that an untrusted schema or payload can use.</summary>
internal static class SchemaLimits
{
    public const int MaxSchemaBytes = 1 << 20;

    /// <summary>The total size of a schema's direct and indirect references.</summary>
    public const int MaxDependencyBytes = 8 << 20;

    /// <summary>The nesting depth of the JSON or the braces in a schema's text.</summary>
    public const int MaxSchemaDepth = 128;

    /// <summary>The nesting depth of a value, which is Protobuf's default recursion limit.</summary>
    public const int MaxValueDepth = 100;

    /// <summary>A compatibility check stops after it has found this many problems.</summary>
    public const int MaxIncompatibilities = 20;
}
