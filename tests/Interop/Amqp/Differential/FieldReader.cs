using System.Text;

namespace ActorBroker.Tests.Interop.Amqp.Differential;

/// <summary>Reads the payload of a frame. A table becomes a text with the type of each value, sorted by names.</summary>
internal sealed class FieldReader(byte[] bytes)
{
    private int _position;

    public bool IsAtEnd => _position == bytes.Length;

    public long Number(int size) => Take(size).Aggregate(0L, (number, next) => (number << 8) | next);

    public bool Flag() => (Number(1) & 1) == 1;

    public string ShortText() => Encoding.UTF8.GetString(Take(Number(1)));

    public Method Method() => (Method)((1000 * Number(2)) + Number(2));

    public byte[] Rest() => Take(bytes.Length - _position);

    public string Properties()
    {
        var flags = Number(2);
        var present = typeof(Properties).GetProperties().Where((_, index) => (flags & (0x8000 >> index)) != 0);
        return string.Join(' ', present.Select(property => $"{property.Name}={Property(property.PropertyType)}"));
    }

    private string Property(Type type) =>
        type == typeof(string) ? ShortText() : type == typeof(Table) ? Value('F') : $"{Number(type == typeof(long?) ? 8 : 1)}";

    private string Value() => Value((char)Number(1));

    private string Value(char type) => type switch
    {
        'V' => "void",
        't' or 'b' or 'B' => $"{Number(1)}{type}",
        's' or 'u' => $"{Number(2)}{type}",
        'I' or 'i' or 'f' => $"{Number(4)}{type}",
        'D' => $"{Number(5)}{type}",
        'l' or 'd' or 'T' => $"{Number(8)}{type}",
        'S' => $"'{Encoding.UTF8.GetString(Take(Number(4)))}'",
        'x' => $"0x{Convert.ToHexString(Take(Number(4)))}",
        'A' => $"[{string.Join(',', Items(item => item.Value()))}]",
        'F' => $"{{{string.Join(',', Items(item => item.Field()).Order(StringComparer.Ordinal))}}}",
        _ => throw new InvalidDataException($"Unknown type of a field: {type}"),
    };

    /// <summary>The times in <c>x-death</c> differ between two brokers, so only their type remains.</summary>
    private string Field() => (ShortText(), Value()) switch
    {
        ("time", var value) => $"time:{value[^1]}",
        var (name, value) => $"{name}:{value}",
    };

    private IEnumerable<string> Items(Func<FieldReader, string> read)
    {
        for (var items = new FieldReader(Take(Number(4))); !items.IsAtEnd;) yield return read(items);
    }

    private byte[] Take(long count) => bytes[_position..(_position += (int)count)];
}
