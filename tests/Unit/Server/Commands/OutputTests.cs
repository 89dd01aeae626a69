using System.Text;
using ActorBroker.Server.Commands;

namespace ActorBroker.Tests.Unit.Server.Commands;

public sealed class OutputTests
{
    [Fact]
    public void A_name_can_neither_forge_a_line_nor_control_the_terminal()
    {
        const string name = "g\e[2J\n\u009B", escaped = @"g\u001B[2J\u000A\u009B";
        using var written = new MemoryStream();
        using var errors = new StringWriter();
        var io = new CommandIo(Stream.Null, written, errors, InIsTerminal: false, ErrorIsTerminal: false);
        var output = new Output(io, json: false);
        output.Line(name);
        output.Table(["Group"], [[name]]);
        output.Fields("", ("group", name));
        io.Fail(name);
        Assert.Equal($"{escaped}\nGroup\n{escaped}\ngroup: {escaped}\n", Encoding.UTF8.GetString(written.ToArray()));
        Assert.DoesNotContain('\e', errors.ToString());
    }
}
