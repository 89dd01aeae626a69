using System.Text.Json;

namespace ActorBroker.Schemas.Avro;

internal enum LogicalKind
{
    None,
    Decimal,
    Uuid,
    Date,
    Time,
    Timestamp,
    LocalTimestamp,
}

/// <summary>An interpretation of an underlying type that changes the JSON form of its values.</summary>
/// <param name="Precision">The total number of digits of a decimal.</param>
/// <param name="Scale">The number of fractional digits of a decimal, or of the seconds in a time or a timestamp.</param>
internal readonly record struct LogicalType(LogicalKind Kind, int Precision = 0, int Scale = 0)
{
    public bool IsTemporal => Kind is LogicalKind.Date or LogicalKind.Time or LogicalKind.Timestamp or LogicalKind.LocalTimestamp;

    /// <summary>The specification requires that an unknown or invalid logical type be ignored.</summary>
    /// <param name="sizeBytes">The size of a fixed type.</param>
    public static LogicalType Of(AvroKind kind, IReadOnlyDictionary<string, JsonElement> attributes, int sizeBytes = 0)
    {
        var name = attributes.GetValueOrDefault("logicalType");
        if (name.ValueKind != JsonValueKind.String) return default;
        return (name.GetString(), kind) switch
        {
            ("decimal", AvroKind.Bytes) => Decimal(attributes, AvroLimits.MaxDecimalBytes),
            ("decimal", AvroKind.Fixed) when sizeBytes <= AvroLimits.MaxDecimalBytes => Decimal(attributes, sizeBytes),
            ("uuid", AvroKind.Fixed) when sizeBytes == 16 => new(LogicalKind.Uuid),
            ("date", AvroKind.Int) => new(LogicalKind.Date),
            ("time-millis", AvroKind.Int) => new(LogicalKind.Time, Scale: 3),
            ("time-micros", AvroKind.Long) => new(LogicalKind.Time, Scale: 6),
            ("timestamp-millis", AvroKind.Long) => new(LogicalKind.Timestamp, Scale: 3),
            ("timestamp-micros", AvroKind.Long) => new(LogicalKind.Timestamp, Scale: 6),
            ("timestamp-nanos", AvroKind.Long) => new(LogicalKind.Timestamp, Scale: 9),
            ("local-timestamp-millis", AvroKind.Long) => new(LogicalKind.LocalTimestamp, Scale: 3),
            ("local-timestamp-micros", AvroKind.Long) => new(LogicalKind.LocalTimestamp, Scale: 6),
            ("local-timestamp-nanos", AvroKind.Long) => new(LogicalKind.LocalTimestamp, Scale: 9),
            _ => default,
        };
    }

    public override string ToString() => Kind switch
    {
        LogicalKind.Decimal => $"decimal with precision {Precision} and scale {Scale}",
        LogicalKind.Uuid => "uuid",
        LogicalKind.Date => "date",
        LogicalKind.Time => $"time-{Unit}",
        LogicalKind.Timestamp => $"timestamp-{Unit}",
        LogicalKind.LocalTimestamp => $"local-timestamp-{Unit}",
        _ => "none",
    };

    private string Unit => Scale switch
    {
        3 => "millis",
        6 => "micros",
        _ => "nanos",
    };

    private static LogicalType Decimal(IReadOnlyDictionary<string, JsonElement> attributes, int sizeBytes)
    {
        var maxPrecision = Math.Min(AvroLimits.MaxDecimalPrecision, Math.Floor(((8 * sizeBytes) - 1) * Math.Log10(2)));
        var precision = attributes.GetValueOrDefault("precision").AsInt32() ?? 0;
        var scale = attributes.TryGetValue("scale", out var declared) ? declared.AsInt32() ?? -1 : 0;
        var isValid = precision > 0 && precision <= maxPrecision && scale >= 0 && scale <= precision;
        return isValid ? new LogicalType(LogicalKind.Decimal, precision, scale) : default;
    }
}
