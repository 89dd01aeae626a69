using Hocon;
using static ActorBroker.Tests.Unit.Hocon.Read;

namespace ActorBroker.Tests.Unit.Hocon;

public class HoconValueTests
{
    private static readonly HoconObject A = Parsed("a { b = 1, c = [x, y], d = text, e = on, n = null }").GetObject("a");

    [Theory]
    [InlineData("b", HoconType.Number)]
    [InlineData("c", HoconType.Array)]
    [InlineData("d", HoconType.String)]
    [InlineData("e", HoconType.Boolean)]
    [InlineData("n", HoconType.String)]
    internal void A_value_has_the_type_of_its_text(string key, HoconType type) => Assert.Equal(type, A[key].Value.Type);

    [Fact]
    public void Fields_keep_their_order() => Assert.Equal(["b", "c", "d", "e", "n"], A.Keys);

    [Fact]
    public void Null_has_no_text() => Assert.Null(A["n"].Value.GetString());

    [Fact]
    public void An_error_for_a_value_of_another_type_names_its_line()
    {
        Assert.Equal("line 1: expected text, but found a list", Message(() => A["c"].Value.GetString()));
        Assert.EndsWith("expected a list, but found text", Message(() => A["d"].Value.GetArray()), StringComparison.Ordinal);
        Assert.EndsWith("expected an object, but found text", Message(() => A["d"].Value.GetObject()), StringComparison.Ordinal);

        static string Message(Func<object?> read) => Assert.Throws<HoconException>(read).Message;
    }
}
