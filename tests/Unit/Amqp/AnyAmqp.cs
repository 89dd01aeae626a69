using ActorBroker.Amqp.Wire;
using ActorBroker.Protocol.Kafka;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Amqp;

/// <summary>Makes random values of AMQP.</summary>
internal static class AnyAmqp
{
    private static readonly string[] Names = ["", "a", "größe", "ab-exchange", "amqp-types", "amqp-header-a", "x-delay", new('n', 255)];

    public static void ForAll(int cases, Action<Random> check) =>
        Check.One(Runs.Of(cases), Prop.ForAll(Gen.Choose(0, 1 << 30).ToArbitrary(), seed => check(new Random(seed))));

    public static T Pick<T>(this Random random, params T[] items) => items[random.Next(items.Length)];

    public static byte[] Bytes(this Random random, int count)
    {
        var bytes = new byte[count];
        random.NextBytes(bytes);
        return bytes;
    }

    public static byte[] Entries(this Random random, bool haveNames = true, int depth = 2) => WireWriter.ToBytes(wire =>
    {
        for (var left = random.Next(6); left > 0; left--)
        {
            if (haveNames) wire.ShortString(random.Pick(Names));
            var type = random.Pick("VtbBsuIifDlLdTSxAF".ToCharArray());
            byte[] value = type switch
            {
                't' => [(byte)random.Next(2)],
                'f' or 'd' => [(byte)(random.Next(256) & 0xFE), .. random.Bytes(Field.SizeOf(type) - 1)], // The number is never a NaN.
                'A' or 'F' => depth == 0 ? [] : random.Entries(type == 'F', depth - 1),
                _ => random.Bytes(type is 'S' or 'x' ? random.Next(200) : Field.SizeOf(type)),
            };
            new Field(type, value).Write(wire);
        }
    });

    public static Method AnyMethod(this Random random)
    {
        var constructor = random.Pick(typeof(Method).GetNestedTypes()).GetConstructors().Single();
        return (Method)constructor.Invoke([.. constructor.GetParameters().Select(object (field) => field.ParameterType.Name switch
        {
            nameof(Boolean) => random.Next(2) == 0,
            nameof(Byte) => (byte)random.Next(),
            nameof(UInt16) => (ushort)random.Next(),
            nameof(Int32) => random.Next(),
            nameof(Int64) => random.NextInt64(),
            nameof(String) => random.Pick(Names),
            nameof(FieldTable) => FieldTable.Read(random.Entries()),
            _ => random.Bytes(random.Next(20)),
        })]);
    }
}
