using System.Text;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Amqp.Wire;

/// <summary>A valid table. It stays encoded, so it needs no more memory than its frame.</summary>
internal readonly record struct FieldTable
{
    private readonly byte[]? _bytes;

    private FieldTable(byte[] bytes) => _bytes = bytes;

    /// <summary>The names and values, without the table's length.</summary>
    public ReadOnlySpan<byte> Bytes => _bytes;

    /// <summary>The first value with this ASCII name. See <see cref="Field.Exists"/>.</summary>
    public Field this[string name]
    {
        get
        {
            for (var wire = new WireReader(Bytes); wire.Remaining > 0;)
            {
                var isWanted = Ascii.Equals(wire.ShortBytes(), name);
                var value = Field.Read(ref wire);
                if (isWanted) return value;
            }

            return default;
        }
    }

    /// <inheritdoc cref="Checked"/>
    public static FieldTable Read(ReadOnlySpan<byte> bytes) => new(Checked(bytes).ToArray());

    /// <exception cref="WireException">The table is malformed.</exception>
    public static ReadOnlySpan<byte> Checked(ReadOnlySpan<byte> bytes) => new Field('F', bytes).IsValid(Field.MaxDepth + 1)
        ? bytes
        : throw new WireException($"A field table is malformed or nested more than {Field.MaxDepth} levels deep.");

    /// <summary>Makes a table of the values that are not null.</summary>
    public static FieldTable Of(params (string Name, object? Value)[] fields) => new(WireWriter.ToBytes(wire =>
    {
        foreach (var (name, value) in fields)
        {
            if (value is null) continue;
            wire.ShortString(name);
            FieldOf(value).Write(wire);
        }
    }));

    public bool Equals(FieldTable other) => Bytes.SequenceEqual(other.Bytes);

    public override int GetHashCode() => Bytes.Length;

    public override string ToString() => Convert.ToHexString(Bytes);

    private static Field FieldOf(object value) => value switch
    {
        bool flag => new('t', flag ? "\x01"u8 : "\0"u8),
        int number => new('I', WireWriter.ToBytes(wire => wire.Int32(number))),
        long number => new('l', WireWriter.ToBytes(wire => wire.Int64(number))),
        DateTimeOffset time => new('T', WireWriter.ToBytes(wire => wire.Int64(time.ToUnixTimeSeconds()))),
        string text => new('S', Encoding.UTF8.GetBytes(text)),
        FieldTable table => new('F', table.Bytes),
        object[] items => new('A', WireWriter.ToBytes(wire => Array.ForEach(items, item => FieldOf(item).Write(wire)))),
        _ => throw new ArgumentException($"Field tables do not support values of type {value.GetType()}.", nameof(value)),
    };
}
