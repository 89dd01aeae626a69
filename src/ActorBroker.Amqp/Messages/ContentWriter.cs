using System.Text;
using System.Text.Unicode;
using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Routing;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Amqp.Messages;

/// <summary>Makes the properties of a delivery from a record. A Kafka client may have written anything, so the writer omits what AMQP
/// can't express, and never fails.</summary>
internal sealed class ContentWriter(int frameMax) : IDisposable
{
    /// <summary>The header with the number of headers that the delivery lacks.</summary>
    public const string Omitted = "x-omitted-headers";

    private const int OmittedBytes = 32;

    private readonly WireWriter _properties = new(256);

    /// <summary>The position of each property's text in the record's headers.</summary>
    private readonly Range[] _found = new Range[HeaderNames.Properties.Length];

    /// <summary>The exchange of the last record.</summary>
    public string Exchange { get; private set; } = "";

    /// <summary>The routing key of the last record.</summary>
    public string Key { get; private set; } = "";

    /// <summary>Returns the flags and properties, which fit in one frame. They are valid until the next call.</summary>
    /// <param name="returns">The value of <c>x-delivery-count</c>, or 0 for none.</param>
    public ReadOnlySpan<byte> PropertiesOf(scoped in RecordView record, int returns = 0)
    {
        Span<byte> buffer = stackalloc byte[FieldText.BufferBytes];
        var (flags, added) = Find(record, returns, out var otherBytes);
        _properties.Clear();
        _properties.UInt16((ushort)flags);
        for (var property = Property.ContentType; property <= Property.ClusterId; property++)
        {
            if ((flags & property.Flag()) == 0) continue;
            var text = record.HeaderBytes[_found[(int)property]];
            if (property == Property.Headers) WriteTable(record, text, added, frameMax - otherBytes);
            else if (property.TypeTag() == 'S') _properties.ShortBytes(text);
            else _properties.Raw(FieldText.Parse(property.TypeTag(), text, buffer).Value);
        }

        return _properties.WrittenSpan;
    }

    public void Dispose() => _properties.Dispose();

    private static bool IsShortString(ReadOnlySpan<byte> bytes) => bytes.Length <= byte.MaxValue && Utf8.IsValid(bytes);

    private static string TextOf(ReadOnlySpan<byte> bytes, string last) =>
        Ascii.Equals(bytes, last) ? last : IsShortString(bytes) ? Encoding.UTF8.GetString(bytes) : "";

    /// <summary>Returns the bytes that a property has in a frame, or null if the text is no such property.</summary>
    private static int? SizeOf(Property property, ReadOnlySpan<byte> text)
    {
        if (property == Property.Headers) return 0;
        if (property.TypeTag() == 'S') return text.Length <= byte.MaxValue ? 1 + text.Length : null;
        var number = FieldText.Parse(property.TypeTag(), text, stackalloc byte[FieldText.BufferBytes]);
        return number.Type == 'S' ? null : number.Value.Length;
    }

    private static Property? PropertyOf(ReadOnlySpan<byte> name)
    {
        for (var i = 0; i < HeaderNames.Properties.Length; i++)
            if (name.SequenceEqual(HeaderNames.Properties[i])) return (Property)i;
        return null;
    }

    /// <param name="otherBytes">The size of the frame without the entries of its table.</param>
    private (int Flags, FieldTable Added) Find(in RecordView record, int returns, out int otherBytes)
    {
        otherBytes = Frame.OverheadBytes + Frame.PropertiesAt + sizeof(ushort) + sizeof(int);
        ReadOnlySpan<byte> exchange = default;
        var isDeadLetter = false;
        var flags = 0;
        var hasTable = false;
        _found[(int)Property.Headers] = default;
        foreach (var header in record.Headers)
        {
            if (HeaderNames.TryUnescape(header.Key, out _)) hasTable = true;
            else if (header.Key.SequenceEqual(HeaderNames.Exchange)) exchange = header.Value;
            else if (HeaderNames.IsOfDeadLetter(header.Key)) isDeadLetter = true;
            else if (PropertyOf(header.Key) is { } property && (flags & property.Flag()) == 0 && SizeOf(property, header.Value) is { } size)
            {
                _found[(int)property] = record.HeaderBytes.Overlaps(header.Value, out var at) ? at..(at + header.Value.Length) : default;
                flags = flags | property.Flag();
                otherBytes = otherBytes + size;
            }
        }

        Exchange = TextOf(exchange, Exchange);
        Key = TextOf(ExchangeRouter.KeyOf(record), Key);
        var added = isDeadLetter ? HistoryHeaders.Of(record, returns) : returns > 0 ? HistoryHeaders.Of(returns) : default;
        return (hasTable || !added.Bytes.IsEmpty ? flags | Property.Headers.Flag() : flags, added);
    }

    private void WriteTable(in RecordView record, ReadOnlySpan<byte> types, FieldTable added, int room)
    {
        var start = _properties.BeginFrame();
        if (WriteEntries(record, types, added, start + room) > 0)
        {
            _properties.Truncate(start);
            var omitted = WriteEntries(record, types, added, start + room - OmittedBytes);
            _properties.Raw(FieldTable.Of((Omitted, omitted)).Bytes);
        }

        _properties.EndFrame(start);
    }

    /// <returns>The number of omitted headers.</returns>
    private int WriteEntries(in RecordView record, ReadOnlySpan<byte> types, FieldTable added, int end)
    {
        Span<byte> buffer = stackalloc byte[FieldText.BufferBytes];
        var omitted = 0;
        var index = -1;
        for (var wire = new WireReader(added.Bytes); wire.Remaining > 0;)
            if (!TryWrite(wire.ShortBytes(), Field.Read(ref wire), end)) omitted++;
        foreach (var header in record.Headers)
        {
            if (!HeaderNames.TryUnescape(header.Key, out var name)) continue;
            var type = ++index < types.Length ? (char)types[index] : 'S';
            // The broker's history replaces the history that a client has published again.
            if (!added.Bytes.IsEmpty && name.StartsWith("x-"u8) && added[Encoding.UTF8.GetString(name)].Exists) continue;
            if (!TryWrite(name, header.HasValue ? FieldText.Parse(type, header.Value, buffer) : new('V', []), end)) omitted++;
        }

        return omitted;
    }

    private bool TryWrite(ReadOnlySpan<byte> name, Field field, int end)
    {
        var start = _properties.Length;
        if (!IsShortString(name) || field.Value.Length > end - start) return false;
        _properties.ShortBytes(name);
        field.Write(_properties);
        if (_properties.Length <= end) return true;
        _properties.Truncate(start);
        return false;
    }
}
