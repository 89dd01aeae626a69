namespace ActorBroker.Schemas;

/// <summary>A top-level field of a schema. It may be null or missing in any value.</summary>
/// <param name="Name">The name of the property in the decoded JSON.</param>
/// <param name="Precision">The total number of digits of a <see cref="FieldType.Decimal"/>, otherwise 0.</param>
/// <param name="Scale">The number of digits after the decimal point of a <see cref="FieldType.Decimal"/>, otherwise 0.</param>
internal sealed record SchemaField(string Name, FieldType Type, int Precision = 0, int Scale = 0);

/// <summary>The type of a field, which determines its form in decoded JSON.</summary>
internal enum FieldType
{
    Boolean,
    Int32,

    /// <summary>A JSON number, in all formats.</summary>
    Int64,

    /// <summary>A JSON number, or one of the strings "NaN", "Infinity" and "-Infinity".</summary>
    Float,

    /// <inheritdoc cref="Float"/>
    Double,

    /// <summary>A JSON number with all of its digits.</summary>
    Decimal,

    /// <summary>Text, including enum symbols and UUIDs.</summary>
    String,

    /// <summary>A Base64 string.</summary>
    Bytes,

    /// <summary>A string such as "2027-01-05". A value outside the years 1 to 9999 is written in its underlying form.</summary>
    Date,

    /// <summary>An ISO 8601 string in UTC. A value outside the years 1 to 9999 is written in its underlying form.</summary>
    Timestamp,

    /// <summary>Any JSON value: a nested record, an array, a map, or a union of several types.</summary>
    Json,
}
