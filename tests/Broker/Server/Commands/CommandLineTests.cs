using System.Text;
using ActorBroker.Server.Commands;
using ActorBroker.Tests.Broker.Hosting;
using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.Server.Commands;

public sealed class CommandLineTests
{
    [Theory]
    [InlineData("topics", "create")]
    [InlineData("topics", "create", "--topic", "t", "--partitions", "many")]
    [InlineData("topics", "alter", "--topic", "t")]
    [InlineData("topics", "create", "a", "--topic", "b")]
    [InlineData("topics", "delete")]
    [InlineData("topics", "delete-records", "t")]
    [InlineData("topics", "delete-records", "--all")]
    [InlineData("topics", "delete-records", "t", "--all", "--before-offset", "1")]
    [InlineData("topics", "delete-records", "t", "--before-offset", "-1")]
    [InlineData("topics", "alter", "t", "--replication-factor", "0")]
    [InlineData("topics", "alter", "t", "--partitions", "2", "--throttle", "1")]
    [InlineData("produce", "t", "--repartition")]
    [InlineData("produce", "t", "--key", "k", "--key-separator", ":")]
    [InlineData("produce", "t", "--input-format", "json", "--property", "parse.key=true")]
    [InlineData("produce", "t", "--header", "name")]
    [InlineData("consume", "t", "--from-time", "soon")]
    [InlineData("consume", "t", "--from-time", "2026-01-31", "--group", "g")]
    [InlineData("topics", "alter", "--topic", "t", "--config", "nokey")]
    [InlineData("topics", "list", "--bootstrap-server", "a:b")]
    [InlineData("topics", "list", "--no-such-flag")]
    [InlineData("nosuchverb")]
    [InlineData("produce", "--topic", "t", "--acks", "2")]
    [InlineData("produce", "--topic", "t", "--compression-codec", "rar")]
    [InlineData("consume")]
    [InlineData("consume", "--include", ".*")]
    [InlineData("consume", "--topic", "t", "--offset", "soon")]
    [InlineData("consume", "--topic", "t", "--consumer-property", "auto.offset.reset=middle")]
    [InlineData("consume", "--topic", "t", "--consumer-property", "group.protocol=modern")]
    [InlineData("produce", "--topic", "t", "--producer-property", "linger=1")]
    [InlineData("groups", "describe")]
    [InlineData("groups", "alter", "g")]
    [InlineData("groups", "reset-offsets", "--group", "g", "--topic", "t")]
    [InlineData("groups", "reset-offsets", "--group", "g", "--topic", "t", "--to-earliest", "--to-latest")]
    [InlineData("configs", "describe")]
    [InlineData("configs", "alter", "topic", "--add", "a=b")]
    [InlineData("configs", "alter", "topic", "t")]
    [InlineData("quotas", "alter", "--add", "producer_byte_rate=1")]
    [InlineData("quotas", "alter", "--user", "u", "--add", "producer_byte_rate=fast")]
    [InlineData("log", "dump")]
    [InlineData("log", "dump", "/no/such/file.log")]
    public async Task A_wrong_command_line_exits_with_2_and_an_error_message(params string[] args)
    {
        var (exit, io) = await TestIo.RunAsync("", args);
        Assert.Equal(ExitCode.Usage, exit);
        Assert.Contains("error: ", io.Error, StringComparison.Ordinal);
        Assert.Empty(io.Out);
    }

    [Theory]
    [InlineData("group list", "Unknown command 'group'. Did you mean groups?", "actorbroker")]
    [InlineData("topics lst --json", "Unknown command 'lst'. Did you mean list?", "actorbroker topics")]
    [InlineData("topics create t --partition=3", "Unknown option '--partition'. Did you mean --partitions?", "actorbroker topics create")]
    [InlineData("consume t --from-begining", "Unknown option '--from-begining'. Did you mean --from-beginning?", "actorbroker consume")]
    [InlineData("serve --confg f", "Unknown option '--confg'. Did you mean --config?", "actorbroker serve")]
    [InlineData("dance", "Unknown command 'dance'", "actorbroker")]
    public async Task An_unknown_word_is_the_only_error_with_similar_words_and_the_help_of_the_command_before_it(
        string line, string error, string command)
    {
        var (_, io) = await TestIo.RunAsync("", TestIo.Split(line));
        Assert.Equal($"error: {error}\nTry: {command} --help\n", io.Error);
    }

    [Fact]
    public async Task If_no_broker_answers_the_command_exits_with_1_and_names_the_address()
    {
        var (exit, io) = await TestIo.RunAsync("", "topics", "list", "--bootstrap-server", "127.0.0.1:1");
        Assert.Equal(ExitCode.Failed, exit);
        Assert.Contains("127.0.0.1:1", io.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_help_lists_the_commands()
    {
        var (exit, io) = await TestIo.RunAsync("", "--help");
        Assert.Equal(ExitCode.Ok, exit);
        foreach (var verb in new[] { "topics", "produce", "consume", "groups", "log" })
            Assert.Contains(verb, io.Out, StringComparison.Ordinal);
    }

    [Fact]
    public void Each_command_has_examples_that_can_be_parsed()
    {
        var root = Cli.Commands(new(Stream.Null, Stream.Null, TextWriter.Null, InIsTerminal: false, ErrorIsTerminal: false));
        foreach (var command in root.Subcommands.SelectMany(c => c.Subcommands.Count > 0 ? c.Subcommands : [c]))
        {
            Assert.NotEmpty(Examples.Of(command));
            Assert.All(Examples.Of(command), example =>
            {
                var parsed = root.Parse(example.Split(" >>")[0]);
                Assert.Empty(parsed.Errors);
                Assert.Equal(command, parsed.CommandResult.Command);
            });
        }
    }

    [Fact]
    public async Task The_help_ends_with_examples()
    {
        var (_, io) = await TestIo.RunAsync("", "topics", "delete", "--help");
        Assert.EndsWith("Examples:\n  actorbroker topics delete orders\n\n", io.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("topics cr", "create")]
    [InlineData("topics create --part", "--partitions")]
    [InlineData("completion ", "zsh")]
    public async Task A_shell_gets_completions(string line, string expected)
    {
        var (exit, io) = await TestIo.RunAsync("", $"[suggest:{line.Length}]", line);
        Assert.Equal(ExitCode.Ok, exit);
        Assert.Contains(expected, io.Lines);
    }

    [Fact]
    public async Task Without_a_broker_a_shell_gets_no_names_and_no_message()
    {
        const string Line = "groups describe -b 127.0.0.1:1 g";
        var (exit, io) = await TestIo.RunAsync("", $"[suggest:{Line.Length}]", Line);
        Assert.Equal((ExitCode.Ok, ""), (exit, io.Error));
    }

    [Fact]
    public async Task The_version_is_printed_alone()
    {
        var (exit, io) = await TestIo.RunAsync("", "--version");
        Assert.Equal(ExitCode.Ok, exit);
        Assert.Matches(@"^\d+\.\d+\.\d+", Assert.Single(io.Lines)); // Of the program that runs, here the test host.
    }

    [Theory]
    [InlineData("", "serve")]
    [InlineData("topics", "elect-leaders")]
    public async Task A_command_line_without_a_verb_shows_the_help(string line, string expected)
    {
        var (exit, io) = await TestIo.RunAsync("", line.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal(ExitCode.Ok, exit);
        Assert.Contains(expected, io.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "0 B")]
    [InlineData(1023, "1023 B")]
    [InlineData(1288490189, "1.2 GiB")]
    [InlineData(1048575, "1.0 MiB")]
    public void Sizes_have_units(long bytes, string expected) => Assert.Equal(expected, ByteSize.Text(bytes));

    [Fact]
    public void Long_cells_of_a_table_are_complete()
    {
        using var output = new MemoryStream();
        var partitions = new string('1', 20_000);
        new Output(new(Stream.Null, output, TextWriter.Null, InIsTerminal: false, ErrorIsTerminal: false), json: false)
            .Table(["ID", "PARTITIONS", "HOST"], [["member", partitions, null]]);
        Assert.Equal(["member", partitions, "-"],
            Encoding.UTF8.GetString(output.ToArray()).Split('\n')[1].Split(' ', StringSplitOptions.RemoveEmptyEntries));
    }

    [Theory]
    [InlineData("topics --create --topic t", "topics create --topic t")]
    [InlineData("topics --bootstrap-server h:1 --describe --topic t", "topics describe --bootstrap-server h:1 --topic t")]
    [InlineData("topics create --topic list", "topics create --topic list")]
    [InlineData("groups --reset-offsets --group g", "groups reset-offsets --group g")]
    [InlineData("topics --help", "topics --help")]
    [InlineData("consume --topic t", "consume --topic t")]
    [InlineData("kafka-console-consumer --topic t", "consume --topic t")]
    [InlineData("kafka-consumer-groups.sh --describe --group g", "groups describe --group g")]
    [InlineData("kafka-metadata-quorum.sh --bootstrap-server b:1 describe --status", "cluster voters --bootstrap-server b:1 --status")]
    [InlineData("kafka-metadata-quorum.sh --command-config f add-controller", "cluster add-voter --config f")]
    [InlineData("kafka-metadata-quorum.sh --command-config f add-controller -i 4", "cluster add-voter --command-config f 4")]
    [InlineData("kafka-metadata-quorum.sh remove-controller --controller-id 4 -d x", "cluster remove-voter 4 -d x")]
    [InlineData("kafka-transactions.sh --bootstrap-server b:1 list", "transactions list --bootstrap-server b:1")]
    [InlineData("kafka-transactions.sh --bootstrap-server b:1 abort --topic t --partition 0 --start-offset 7",
        "transactions abort --bootstrap-server b:1 --topic t --partition 0 --start-offset 7")]
    [InlineData("kafka-topics --list --bootstrap-server h:1", "topics list --bootstrap-server h:1")]
    [InlineData("kafka-topics --describe --topic t", "topics describe --kafka-lines --topic t")]
    [InlineData("kafka-configs --describe --entity-type topics --entity-name users",
        "configs describe --kafka-lines --entity-type topics --entity-name users")]
    [InlineData("configs describe group clients", "configs describe group clients")]
    [InlineData("configs --describe --entity-type users --entity-name ips", "quotas describe --user ips")]
    [InlineData("kafka-server-start s.properties --override a=b", "serve --config=s.properties --override a=b")]
    [InlineData("kafka-server-start -daemon../s.properties", "serve --config=-daemon../s.properties")]
    [InlineData("kafka-features.sh --bootstrap-server b:1 describe", "cluster features --kafka-lines --bootstrap-server b:1")]
    [InlineData("kafka-features.sh -b b:1 upgrade --feature metadata.version=2", "cluster upgrade -b b:1 --feature metadata.version=2")]
    [InlineData("kafka-features.sh downgrade --unsafe --metadata 1", "cluster upgrade --metadata 1")]
    [InlineData("kafka-features.sh downgrade", "cluster upgrade --metadata 0")]
    [InlineData("kafka-features.sh disable --feature share.version", "cluster upgrade --feature share.version=0")]
    [InlineData("zookeeper-shell h:2181 ls /brokers/ids", "cluster registry --zookeeper h:2181 ls /brokers/ids")]
    [InlineData("zookeeper-shell.sh h:2181", "cluster registry --zookeeper h:2181")]
    [InlineData("zookeeper-shell.sh", "cluster registry --help")]
    public void A_verb_can_be_a_flag_as_in_Kafkas_scripts(string given, string expected) =>
        Assert.Equal(expected.Split(' '), KafkaScripts.Normalize(given.Split(' ')));

    [Fact]
    public async Task The_flag_zookeeper_is_deprecated_and_the_warning_names_the_new_one()
    {
        using var folder = new TempFolder();
        var config = folder.Write("empty.properties", "");
        var (_, io) = await TestIo.RunAsync("", "topics", "list", "--zookeeper", "127.0.0.1:2181/chroot", "--command-config", config);
        Assert.Contains("--zookeeper is deprecated", io.Error, StringComparison.Ordinal);
        Assert.Contains("use --bootstrap-server 127.0.0.1:9092", io.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("2026-01-31T12:00:00.000", "2026-01-31T12:00:00Z")]
    [InlineData("2026-01-31T12:00:00.000+05:30", "2026-01-31T06:30:00Z")]
    [InlineData("1969-12-31", "1969-12-31T00:00:00Z")]
    public void Times_without_a_zone_are_UTC(string text, string expected)
    {
        Assert.True(OffsetTarget.TryParseTime(text, out var time));
        Assert.Equal(DateTimeOffset.Parse(expected, System.Globalization.CultureInfo.InvariantCulture), time);
    }
}
