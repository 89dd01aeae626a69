namespace ActorBroker.Schemas.Avro;

/// <summary>The limits that Avro needs in addition to <see cref="SchemaLimits"/>.</summary>
internal static class AvroLimits
{
    /// <summary>The length of a name, a namespace, an alias or a symbol.</summary>
    public const int MaxNameLength = 1000;

    /// <summary>The total length of all full names that a schema and its references declare or mention. Each repeats its namespace, so
    /// the size of the text doesn't limit it.</summary>
    public const int MaxTotalNameLength = 16 << 20;

    /// <summary>The total length of the full names and aliases that one text declares. They stay in memory with the schema.</summary>
    public static long MaxDeclaredNameLength(int textLength) => 4096 + (8L * textLength);

    /// <summary>The most steps that wide unions add to <see cref="MaxEncodingSteps"/>.</summary>
    public const int MaxUnionSteps = 20_000_000;

    /// <summary>The types, fields, symbols and aliases that one compatibility check visits.</summary>
    public const int MaxResolutionSteps = 1_000_000;

    /// <summary>The array items in one payload that take no bytes. A few bytes could otherwise exhaust a consumer's memory.</summary>
    public const int MaxZeroWidthItems = 1_000_000;

    /// <summary>Converting a decimal to digits takes more than linear time. A type with a higher precision is treated as plain bytes.
    /// </summary>
    public const int MaxDecimalPrecision = 1000;

    /// <summary>Enough for any value of <see cref="MaxDecimalPrecision"/> digits.</summary>
    public const int MaxDecimalBytes = 512;

    /// <summary>The output of one conversion to or from JSON.</summary>
    public const int MaxOutputBytes = 64 << 20;

    /// <summary>Field names and zero-width values make the JSON larger than the payload by a factor that the schema's author controls.
    /// </summary>
    public static long MaxDecodedBytes(int payloadBytes) => Math.Min((1 << 20) + (256L * payloadBytes), MaxOutputBytes);

    /// <summary>The work of encoding JSON, in values and characters visited. Defaults can expand exponentially, and so can the search
    /// for matching union branches.</summary>
    public static long MaxEncodingSteps(int jsonBytes) => Math.Min(1_000_000 + (32L * jsonBytes), MaxOutputBytes);
}
