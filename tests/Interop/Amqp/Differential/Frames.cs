using System.Text;

namespace ActorBroker.Tests.Interop.Amqp.Differential;

/// <summary>Encodes steps. A client library would refuse to send many of them, and the broker's codec would hide its own errors.</summary>
internal static class Frames
{
    public const byte MethodType = 1, HeaderType = 2, BodyType = 3;

    public static byte[] Of(Step step)
    {
        var (classId, methodId) = Math.DivRem((int)step.Method, 1000);
        var method = Frame(MethodType, Fields([(short)classId, (short)methodId, .. ValuesOf(step.Fields)]));
        if (step.Content is null) return method;

        var properties = ValuesOf(step.Content.Properties);
        var body = Encoding.UTF8.GetBytes(step.Content.Body);
        var flags = (short)properties.Select((value, index) => value is null ? 0 : 0x8000 >> index).Sum();
        var header = Fields([(short)classId, (short)0, body.LongLength, flags, .. properties]);
        return [.. method, .. Frame(HeaderType, header), .. Frame(BodyType, body)];

        byte[] Frame(byte type, byte[] payload) => [type, .. Number(step.Place.Channel, 2), .. Sized(payload), 0xCE];
    }

    private static object?[] ValuesOf(object fields) => [.. fields.GetType().GetProperties().Select(field => field.GetValue(fields))];

    private static byte[] Fields(object?[] values)
    {
        var bytes = new List<byte>();
        var bits = 0;
        foreach (var value in values)
        {
            if (value is bool flag && bits > 0) bytes[^1] |= (byte)(flag ? 1 << bits : 0); // Consecutive flags share a byte.
            else bytes.AddRange(value is string text ? ShortText(text) : Typed(value)[1..]);
            bits = value is bool ? bits + 1 : 0;
        }
        return [.. bytes];
    }

    private static byte[] Typed(object? value) => value switch
    {
        null => [.. "V"u8],
        bool flag => [.. "t"u8, flag ? (byte)1 : (byte)0],
        sbyte number => [.. "b"u8, (byte)number],
        byte number => [.. "B"u8, number],
        short number => [.. "s"u8, .. Number(number, 2)],
        ushort number => [.. "u"u8, .. Number(number, 2)],
        int number => [.. "I"u8, .. Number(number, 4)],
        uint number => [.. "i"u8, .. Number(number, 4)],
        long number => [.. "l"u8, .. Number(number, 8)],
        float number => [.. "f"u8, .. Number(BitConverter.SingleToInt32Bits(number), 4)],
        double number => [.. "d"u8, .. Number(BitConverter.DoubleToInt64Bits(number), 8)],
        decimal number => [.. "D"u8, number.Scale, .. Number(decimal.GetBits(number)[0], 4)],
        DateTimeOffset time => [.. "T"u8, .. Number(time.ToUnixTimeSeconds(), 8)],
        string text => [.. "S"u8, .. Sized(Encoding.UTF8.GetBytes(text))],
        byte[] bytes => [.. "x"u8, .. Sized(bytes)],
        object?[] array => [.. "A"u8, .. Sized([.. array.SelectMany(Typed)])],
        Table table => [.. "F"u8, .. Sized([.. table.SelectMany(field => ShortText(field.Key).Concat(Typed(field.Value)))])],
        _ => throw new ArgumentException($"AMQP has no type for {value.GetType()}"),
    };

    private static byte[] ShortText(string text) => [(byte)Encoding.UTF8.GetByteCount(text), .. Encoding.UTF8.GetBytes(text)];

    private static byte[] Sized(byte[] bytes) => [.. Number(bytes.Length, 4), .. bytes];

    private static byte[] Number(long number, int size) => [.. Enumerable.Range(1, size).Select(n => (byte)(number >> (8 * (size - n))))];
}
