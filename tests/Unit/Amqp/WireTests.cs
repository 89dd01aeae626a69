using ActorBroker.Amqp.Wire;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Amqp.Wire.Method;

namespace ActorBroker.Tests.Unit.Amqp;

public class WireTests
{
    /// <summary>The bytes are encoded by hand, from the specification.</summary>
    [Fact]
    public void Methods_have_the_layout_of_the_specification()
    {
        var declare = new QueueDeclare("q", Durable: true, AutoDelete: true, Arguments: FieldTable.Of(("a", 1)));
        Assert.Equal("01000500000014" + "0032000A" + "0000" + "0171" + "0A" + "00000007016149" + "00000001CE", Hex(declare));
        Assert.Equal("0100050000000D" + "003C0078" + "0000000000000007" + "02CE", Hex(new BasicNack(7, Requeue: true)));
    }

    [Fact]
    [Trait("Category", "Property")]
    public void Each_method_is_read_as_it_was_written_and_never_from_a_part() => AnyAmqp.ForAll(1000, random =>
    {
        var method = random.AnyMethod();
        var payload = Convert.FromHexString(Hex(method))[7..^1];
        Assert.Equal((method.ToString(), Hex(method)), (Read(payload).ToString(), Hex(Read(payload))));
        Assert.Throws<WireException>(() => Read(payload.AsSpan(0, random.Next(payload.Length))));
    });

    [Fact]
    public void Tables_have_a_limited_depth()
    {
        Assert.Equal(Nested(Field.MaxDepth), FieldTable.Read(Nested(Field.MaxDepth).Bytes));
        Assert.Throws<WireException>(() => FieldTable.Read(Nested(Field.MaxDepth + 1).Bytes));

        static FieldTable Nested(int depth) => depth == 0 ? default : FieldTable.Of(("t", Nested(depth - 1)));
    }

    [Fact]
    public void A_long_reply_text_is_shortened_between_characters() =>
        Assert.Equal($"NOT_FOUND - x{new string('€', 79)}...", ReplyCode.NotFound.Because("x" + new string('€', 200)).Message);

    private static string Hex(Method method) => Convert.ToHexString(WireWriter.ToBytes(wire => wire.Method(5, method)));
}
