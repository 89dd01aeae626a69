using System.Buffers.Binary;
using System.Globalization;
using System.Text.Json;

namespace ActorBroker.Schemas.Avro;

/// <summary>Writes a payload as plain JSON. It relies on <see cref="PayloadValidator"/> for the payload's structure and depth.</summary>
internal ref struct PayloadDecoder(ReadOnlySpan<byte> payload, Utf8JsonWriter json)
{
    private readonly long _maxBytes = AvroLimits.MaxDecodedBytes(payload.Length);

    /// <summary>The size of what the caller had already written.</summary>
    private readonly long _startBytes = json.BytesCommitted + json.BytesPending;

    private AvroReader _reader = new(payload);

    /// <exception cref="InvalidPayloadException">The payload is malformed, or its JSON is too large.</exception>
    public static void Decode(AvroType root, ReadOnlySpan<byte> payload, Utf8JsonWriter json)
    {
        if (PayloadValidator.Validate(root, payload) is { } problem) throw new InvalidPayloadException(problem.Describe(root));
        var decoder = new PayloadDecoder(payload, json);
        if (root.Kind == AvroKind.Bytes) decoder.WriteBytes(root.Logical, payload);
        else decoder.Write(root);
    }

    private void Write(AvroType type)
    {
        CheckRoomFor(0);
        switch (type.Kind)
        {
            case AvroKind.Null:
                json.WriteNullValue();
                break;
            case AvroKind.Boolean:
                json.WriteBooleanValue(_reader.ReadFixed(1)[0] == 1);
                break;
            case AvroKind.Int or AvroKind.Long:
                WriteInteger(type.Logical, _reader.ReadLong());
                break;
            case AvroKind.Float:
                var single = BinaryPrimitives.ReadSingleLittleEndian(_reader.ReadFixed(sizeof(float)));
                if (float.IsFinite(single)) json.WriteNumberValue(single);
                else json.WriteStringValue(single.ToString(CultureInfo.InvariantCulture));
                break;
            case AvroKind.Double:
                var number = BinaryPrimitives.ReadDoubleLittleEndian(_reader.ReadFixed(sizeof(double)));
                if (double.IsFinite(number)) json.WriteNumberValue(number);
                else json.WriteStringValue(number.ToString(CultureInfo.InvariantCulture));
                break;
            case AvroKind.Bytes:
                WriteBytes(type.Logical, _reader.ReadBytes());
                break;
            case AvroKind.Fixed:
                WriteBytes(type.Logical, _reader.ReadFixed(((FixedType)type).SizeBytes));
                break;
            case AvroKind.String:
                json.WriteStringValue(ReadString());
                break;
            case AvroKind.Enum:
                json.WriteStringValue(((EnumType)type).Symbols.GetAt(_reader.ReadInt()).Key);
                break;
            case AvroKind.Union:
                Write(((UnionType)type).Branches[_reader.ReadInt()]);
                break;
            case AvroKind.Record:
                WriteRecord((RecordType)type);
                break;
            case AvroKind.Array:
                json.WriteStartArray();
                WriteItems((CollectionType)type);
                json.WriteEndArray();
                break;
            case AvroKind.Map:
                json.WriteStartObject();
                WriteItems((CollectionType)type);
                json.WriteEndObject();
                break;
        }
    }

    private void WriteRecord(RecordType record)
    {
        json.WriteStartObject();
        foreach (var (name, field) in record.Fields)
        {
            json.WritePropertyName(name);
            Write(field.Type);
        }
        json.WriteEndObject();
    }

    private void WriteItems(CollectionType collection)
    {
        while (_reader.ReadBlockHeader(out _) is > 0 and var count)
        {
            for (var index = 0L; index < count; index++)
            {
                if (collection.Kind == AvroKind.Map) json.WritePropertyName(ReadString());
                Write(collection.Items);
            }
        }
    }

    /// <summary>Times and local timestamps are <see cref="FieldType.String"/> fields, so they are strings even when out of range.</summary>
    private readonly void WriteInteger(LogicalType logical, long value)
    {
        if (logical.IsTemporal && TemporalText.Format(value, logical) is { } text)
            json.WriteStringValue(text);
        else if (logical.Kind is LogicalKind.Time or LogicalKind.LocalTimestamp)
            json.WriteStringValue(value.ToString(CultureInfo.InvariantCulture));
        else
            json.WriteNumberValue(value);
    }

    private readonly void WriteBytes(LogicalType logical, ReadOnlySpan<byte> bytes)
    {
        CheckRoomFor(bytes.Length);
        if (logical.Kind == LogicalKind.Decimal) json.WriteRawValue(DecimalText.Format(bytes, logical.Scale), skipInputValidation: true);
        else if (logical.Kind == LogicalKind.Uuid) json.WriteStringValue(new Guid(bytes, bigEndian: true));
        else json.WriteBase64StringValue(bytes);
    }

    private ReadOnlySpan<byte> ReadString()
    {
        var text = _reader.ReadBytes();
        CheckRoomFor(text.Length);
        return text;
    }

    private readonly void CheckRoomFor(int sizeBytes)
    {
        if (json.BytesCommitted + json.BytesPending - _startBytes + sizeBytes > _maxBytes)
            throw new InvalidPayloadException($"The value is too large to decode: its JSON exceeds {_maxBytes} bytes.");
    }
}
