using System.CommandLine;
using ActorBroker.Server.Commands;
using ActorBroker.Server.Web.Dashboard;

namespace ActorBroker.Tests.Unit.Server.Web;

public sealed class DashboardCommandsTests
{
    private static readonly CommandIo Io = new(Stream.Null, Stream.Null, TextWriter.Null, InIsTerminal: false, ErrorIsTerminal: false);

    [Theory]
    [InlineData(true, "topics create orders --config retention.ms=-1")]
    [InlineData(true, "groups reset-offsets g --all-topics --shift-by -5 --execute")]
    [InlineData(true, "groups delete -- --bootstrap-server")]
    [InlineData(false, "serve")]
    [InlineData(false, "[suggest] topics delete")]
    [InlineData(false, "--version topics delete t")]
    [InlineData(false, "produce orders --file /etc/passwd")]
    [InlineData(false, "produce orders -f /etc/passwd")]
    [InlineData(false, "produce orders --producer-property bootstrap.servers=other:9092")]
    [InlineData(false, "groups reset-offsets g --from-file /etc/passwd")]
    [InlineData(false, "groups reset-offsets g --from-file=/etc/passwd")]
    [InlineData(false, "topics create orders --bootstrap-server other:9092")]
    [InlineData(false, "topics create orders -b:other:9092")]
    [InlineData(false, "topics create orders --profile production")]
    [InlineData(false, "topics delete-records --offset-json-file /etc/passwd")]
    [InlineData(false, "cluster add-voter --config /etc/passwd")]
    [InlineData(false, "profiles set x --command-config /etc/passwd")]
    [InlineData(true, "mirror promote dr --topic orders --force")]
    [InlineData(false, "mirror create dr --from other:9092 --topics orders")]
    [InlineData(false, "mirror update dr --from-command-config /etc/passwd")]
    public void The_dashboard_only_runs_changes_of_this_cluster(bool isAllowed, string line) =>
        Assert.Equal(isAllowed, ProblemWith(line, isQuery: false) is null);

    [Theory]
    [InlineData(true, "topics reassign --list --json")]
    [InlineData(false, "topics reassign t --cancel")]
    [InlineData(false, "topics delete t")]
    [InlineData(false, "dlq redrive t")]
    [InlineData(true, "dlq redrive t --dry-run")]
    [InlineData(false, "dlq redrive t --dry-run false")]
    [InlineData(false, "dlq redrive t --dry-run=false")]
    [InlineData(false, "dlq redrive -- --dry-run")]
    [InlineData(true, "topics delete-records t --all")]
    [InlineData(false, "topics delete-records t --all --execute")]
    public void A_query_changes_nothing(bool isAllowed, string line) => Assert.Equal(isAllowed, ProblemWith(line, isQuery: true) is null);

    [Fact]
    public void A_name_that_begins_with_an_at_sign_is_not_a_file()
    {
        var parsed = Cli.Parse(Cli.Commands(Io), ["groups", "delete", "@/etc/passwd"]);
        Assert.Empty(parsed.Errors);
        Assert.Equal("@/etc/passwd", parsed.Tokens[^1].Value);
    }

    [Fact]
    public void Each_listed_flag_exists_and_takes_no_file() => Assert.All(DashboardCommands.All, entry =>
    {
        var command = entry.Command.Split(' ')
            .Aggregate((Command)Cli.Commands(Io), (parent, verb) => parent.Subcommands.Single(c => c.Name == verb));
        Assert.All(entry.Flags, flag => Assert.NotEqual("FILE", Assert.Single(command.Options, option => option.Name == flag).HelpName));
    });

    private static string? ProblemWith(string line, bool isQuery) =>
        DashboardCommands.ProblemWith(Cli.Parse(Cli.Commands(Io), line.Split(' ')), isQuery);
}
