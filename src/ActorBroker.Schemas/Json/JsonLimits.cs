namespace ActorBroker.Schemas.Json;

/// <summary>The limits that apply to JSON Schema in addition to <see cref="SchemaLimits"/>.</summary>
internal static class JsonLimits
{
    /// <summary>The number of subschemas in a schema and its dependencies.</summary>
    public const int MaxSubschemas = 100_000;

    /// <summary>The length of a chain of subschemas that apply to one value, such as <c>$ref</c> to <c>allOf</c> to <c>$ref</c>.</summary>
    public const int MaxChainLength = 64;

    public const int MaxUriLength = 2048;

    /// <summary>Resolving a relative URI copies its base. The characters of each base beyond this length count toward
    /// <see cref="MaxExcessUriLength"/>.</summary>
    public const int OrdinaryUriLength = 256;

    public const int MaxExcessUriLength = 256 << 10;
    public const int MaxNumberLength = 1000;
    public const int MaxExponentDigits = 9;
    public const int MaxMultipleOfDigits = 40;

    /// <summary>The size of a pattern that can be evaluated, after counted repetitions have been expanded.</summary>
    public const int MaxPatternStates = 50_000;

    public const int MaxPatternDepth = 32;

    /// <summary>About a second of work.</summary>
    public const int MaxValidationSteps = 25_000_000;

    /// <summary>The number of subschemas that validation can be inside of at once. It bounds the stack.</summary>
    public const int MaxValidationDepth = 600;

    public const int ComparisonSteps = 3_000_000;

    /// <summary>The number of subschemas that a compatibility check can be inside of at once. It bounds the stack.</summary>
    public const int MaxComparisonDepth = 300;

    /// <summary>Enough to apply every subschema to every value, as a wide <c>oneOf</c> does, but not to follow exponentially many paths.
    /// </summary>
    public static long ValidationSteps(int payloadBytes, long schemaSize) =>
        Math.Min(20_000 + (payloadBytes * (32 + (8 * schemaSize))), MaxValidationSteps);
}
