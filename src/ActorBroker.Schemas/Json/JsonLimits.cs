namespace ActorBroker.Schemas.Json;

/// <summary>The limits that apply to JSON Schema in addition to <see cref="SchemaLimits"/>.</summary>
internal static class JsonLimits
{
    /// <summary>The number of subschemas in a schema and its dependencies.</summary>
    public const int MaxSubschemas = 100_000;

    /// <summary>The length of a chain of subschemas that apply to one value, such as <c>$ref</c> to <c>allOf</c> to <c>$ref</c>.</summary>
    public const int MaxChainLength = 64;

    public const int MaxUriLength = 2048;
    public const int MaxNumberLength = 1000;
    public const int MaxExponentDigits = 9;
    public const int MaxMultipleOfDigits = 40;

    /// <summary>The size of all patterns in a schema and its dependencies, after counted repetitions have been expanded.</summary>
    public const int MaxPatternStates = 50_000;

    public const int MaxPatternDepth = 32;

    /// <summary>Validation may take this many steps, plus <see cref="ValidationStepsPerByte"/> for each byte of the payload.</summary>
    public const int ValidationSteps = 20_000;

    public const int ValidationStepsPerByte = 32;

    /// <summary>The number of subschemas that validation can be inside of at once. It bounds the stack.</summary>
    public const int MaxValidationDepth = 600;

    public const int ComparisonSteps = 3_000_000;

    /// <summary>The number of subschemas that a compatibility check can be inside of at once. It bounds the stack.</summary>
    public const int MaxComparisonDepth = 300;
}
