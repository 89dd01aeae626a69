using System.Reflection;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using Mono.Cecil;

namespace ActorBroker.Tests.Unit;

/// <summary>Rules about the whole source. <see cref="ReferenceRuleTests"/> has those about references.</summary>
public class ArchitectureTests
{
    private const int MaxLineLength = 140;

    private static readonly string[] ThatLog =
    [
        "ActorBroker.Protocol", "ActorBroker.Journal", "ActorBroker.Core", "ActorBroker.Broker", "actorbroker", "ActorBroker.Client",
        "ActorBroker.Client.StoreAndForward", "ActorBroker.Persistence", "ActorBroker.Streams", "ActorBroker.Amqp",
    ];

    /// <summary>Only the appender fills in a request's header, and a replica can append nothing without it. The
    /// <c>VoterStore</c> has the controller's journal, which is no topic and has neither a leader nor a topic's rules.</summary>
    [Fact]
    public void There_is_one_way_into_a_log()
    {
        Assert.Equal(["LogAppender"], CallersOf("ActorBroker.Replicas.AppendRequest", "set_Header"));
        Assert.Equal(["LogAppender"], CallersOf("ActorBroker.Protocol.Records.RecordBatchValidator", "CheckProduce", "CheckTopic"));
        Assert.Equal(["LeaderAppends", "VoterStore"], CallersOf("ActorBroker.Journal.LogAppending", "Stage"));
    }

    /// <summary>Fetch sends the files unread, and its receivers check the CRCs. The <c>VoterStore</c> checks the controller's
    /// journal itself, and must not skip damage.</summary>
    [Fact]
    public void There_is_one_way_out_of_a_log()
    {
        Assert.Equal(["LogReader", "PartitionFetch"], CallersOf("ActorBroker.Replicas.ReadRequest", ".ctor"));
        Assert.Equal(
            ["LogReader", "ResponseStream", "VoterStore"],
            CallersOf("ActorBroker.Journal.Segments.LogRange", "Read", "ToArray", "get_File"));
    }

    /// <summary>So no consumer can skip records silently, or keep its progress where a client reaches it. A coordinator's replay reads a
    /// compacted log to its end, and a mirror reads only to compare its log with the source's, so neither has a position. The offsets that
    /// a mirror commits are those of clients.</summary>
    [Fact]
    public void Consumers_inside_the_broker_have_one_pull_loop_and_one_position_store()
    {
        Assert.Equal(["JournalReplay", "PartitionJob", "PullLoop"], CallersOf("ActorBroker.Reading.LogReader", ".ctor"));
        Assert.Equal(["PositionClient"], CallersOf("ActorBroker.Core.Positions.PositionWriter", ".ctor"));
        Assert.Equal(
            ["MirroredOffsets", "OffsetCommitHandler", "TxnOffsetCommitHandler"],
            CallersOf("ActorBroker.Core.Groups.GroupInput/CommitOffsets", ".ctor"));
    }

    /// <summary>Readers and coordinators need a leadership, and only the runner makes one.</summary>
    [Fact]
    public void There_is_one_runner_for_the_partitions_that_a_broker_leads() =>
        Assert.Equal(["PartitionRunner"], CallersOf("ActorBroker.Leading.Leadership", ".ctor").Except(["Leadership"]));

    /// <summary>Only the writer runs the policy and gives letters to a target, and only its targets make their records.</summary>
    [Fact]
    public void There_is_one_writer_of_dead_letters()
    {
        Assert.Equal(["DeadLetterWriter"], CallersOf("ActorBroker.Core.DeadLetters.DeadLetterFlow", ".ctor"));
        Assert.Equal(["DeadLetterWriter"], CallersOf("ActorBroker.DeadLetters.IDeadLetterTarget", "Send"));
        Assert.Empty(CallersOf("ActorBroker.DeadLetters.TopicTarget", "Send"));
        Assert.Empty(CallersOf("ActorBroker.Queues.ExchangeTarget", "Send"));
        Assert.Equal(["TopicTarget"], CallersOf("ActorBroker.Core.DeadLetters.DeadLetter", "ToRecord"));
        Assert.Equal(["ExchangeTarget"], CallersOf("ActorBroker.Core.Queues.Death", "RecordOf"));
        Assert.Empty(CallersOf("ActorBroker.Protocol.Records.DeadLetterInfo", "ToHeaders"));
    }

    /// <summary>All projects write the headers through <c>DeadLetterInfo</c>. The two other files only publish or reserve the
    /// names.</summary>
    [Fact]
    public void There_is_one_format_of_dead_letters() => Assert.Equal(
        ["DeadLetterHeaders.cs", "DeadLetterInfo.cs", "DeadLetterNames.cs", "HeaderNames.cs"],
        SourcesIn(Repository.PathOf("src"))
            .Where(file => File.ReadAllText(file) is var text
                && (text.Contains("DeadLetterNames.", StringComparison.Ordinal) || text.Contains("\"__dlq.", StringComparison.Ordinal)))
            .Select(Path.GetFileName).Order(StringComparer.Ordinal));

    /// <summary>Only the gateway has clients, which work for its peers and with their permissions. A mirror's client connects to
    /// another cluster.</summary>
    [Fact]
    public void The_broker_does_not_use_its_own_client_to_append_or_read() =>
        Assert.Equal(["PeerClients", "SourceCluster"], CallersOf("ActorBroker.Client.Connections.KafkaClient", ".ctor"));

    /// <summary>.NET's own ways to flush report success after <c>fsync</c> has failed, or bypass the handling of that failure.</summary>
    [Fact]
    public void There_is_one_way_to_flush_to_disk()
    {
        var flush = new Regex(
            @"FlushToDisk\b|flushToDisk|\.Flush\(true\)|FileOptions\.WriteThrough|FlushFileBuffers"
            + "|\"(fsync|fdatasync|msync|syncfs|sync_file_range)\"|(extern|partial) int f(data)?sync");
        string[] folders = ["src", "tests", "docs"];
        Assert.Equal(
            ["ArchitectureTests.cs", "DiskFlush.cs"],
            folders.SelectMany(folder => SourcesIn(Repository.PathOf(folder))).Where(file => flush.IsMatch(File.ReadAllText(file)))
                .Select(Path.GetFileName).Order(StringComparer.Ordinal));

        // Only the compiled code shows which overload a variable selects.
        var assemblies = Directory.GetFiles(
            AppContext.BaseDirectory, "ActorBroker*.dll", new EnumerationOptions { MatchCasing = MatchCasing.CaseInsensitive });
        Assert.NotEmpty(assemblies);
        Assert.All(assemblies, assembly =>
        {
            using var module = ModuleDefinition.ReadModule(assembly);
            Assert.DoesNotContain(
                module.GetMemberReferences(), member => member.FullName == "System.Void System.IO.FileStream::Flush(System.Boolean)");
        });
    }

    /// <summary>The other ways replace invalid bytes silently. <c>BuiltInFiles</c> reads only its assembly's resources, and the files
    /// that are read as bytes are binary or the broker's own.</summary>
    [Fact]
    public void There_is_one_way_to_read_text()
    {
        Assert.Equal(
            ["BuiltInFiles.cs", "TextInput.cs"],
            SourcesWith(@"StreamReader|File\.(ReadAllText|ReadAllLines|ReadLines|OpenText)|\.OpenText\(|Console\.(In|ReadLine)\b|PemFile"));
        Assert.Equal(
            ["AlarmFile.cs", "CertificateFiles.cs", "ProduceCommand.cs", "TextInput.cs"],
            SourcesWith(@"File\.(ReadAllBytes|OpenRead)"));
    }

    /// <summary>By default, .NET follows redirects, which can lead to a host that the operator has not allowed.</summary>
    [Fact]
    public void There_is_one_way_to_send_HTTP_requests() => Assert.Equal(
        ["OutboundHttp.cs"], SourcesWith(@"SocketsHttpHandler|HttpClientHandler|new HttpClient\b|HttpClient \w+ = new\b"));

    /// <summary>Akka finds the serializer of a received message by its identifier.</summary>
    [Fact]
    public void Each_serializer_has_its_own_identifier()
    {
        var identifiers = Directory.GetFiles(Repository.PathOf("src"), "*Serializer.cs", SearchOption.AllDirectories)
            .SelectMany(File.ReadLines).Where(line => line.Contains("int Identifier =>", StringComparison.Ordinal)).ToList();
        Assert.NotEmpty(identifiers);
        Assert.Equal(identifiers.Distinct(), identifiers);
    }

    /// <summary>Alerts and searches use the event id, because the text may change.</summary>
    [Fact]
    public void Each_kind_of_log_event_has_its_own_id()
    {
        const BindingFlags Methods = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.DeclaredOnly;
        var ids = ThatLog.SelectMany(name => Assembly.Load(name).GetTypes())
            .SelectMany(type => type.GetMethods(Methods)).Select(method => method.GetCustomAttribute<LoggerMessageAttribute>())
            .OfType<LoggerMessageAttribute>().Select(message => message.EventId).ToList();
        Assert.True(ids.Count > 100);
        Assert.All(ids, id => Assert.True(id > 1000, $"{id} has no thousand: see the other files named Log.cs"));
        Assert.Empty(ids.GroupBy(id => id).Where(same => same.Count() > 1).Select(same => same.Key));
    }

    /// <summary>Otherwise <c>.ci/long</c> could miss a property test. See <see cref="CaseCounts"/>.</summary>
    [Fact]
    public void There_is_one_way_to_configure_a_property_test()
    {
        string[] ways = ["QuickCheck", "VerboseCheck", "Check.Quick", "Config.Quick", "(Config.Default", "_LONG_TESTS\""];
        Assert.Equal(
            ["ArchitectureTests.cs", "CaseCounts.cs", "Runs.cs"],
            SourcesIn(Repository.PathOf("tests"))
                .Where(file => File.ReadAllText(file) is var text && ways.Any(way => text.Contains(way, StringComparison.Ordinal)))
                .Select(Path.GetFileName).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void No_line_is_longer_than_140_characters()
    {
        var tooLong =
            from file in SourcesIn(Repository.PathOf("src")).Concat(SourcesIn(Repository.PathOf("tests")))
            from line in File.ReadLines(file).Index()
            where line.Item.Length > MaxLineLength
            select $"{file}:{line.Index + 1}";
        Assert.True(!tooLong.Any(), string.Join('\n', tooLong.Prepend("These lines are too long:")));
    }

    private static IEnumerable<string?> SourcesWith(string pattern) => SourcesIn(Repository.PathOf("src"))
        .Where(file => Regex.IsMatch(File.ReadAllText(file), pattern)).Select(Path.GetFileName).Order(StringComparer.Ordinal);

    private static IEnumerable<string> SourcesIn(string folder) => Directory.GetFiles(folder, "*.cs").Concat(
        Directory.GetDirectories(folder).Where(inner => Path.GetFileName(inner) is not ("bin" or "obj" or "node_modules"))
            .SelectMany(SourcesIn));

    /// <summary>The broker's top-level types that call one of these methods, in alphabetical order.</summary>
    private static List<string> CallersOf(string type, params string[] methods)
    {
        using var broker = ModuleDefinition.ReadModule(typeof(EmbeddedBroker).Assembly.Location);
        return
        [
            .. broker.GetTypes().Where(each => each.Methods.Any(method => method.HasBody && method.Body.Instructions.Any(IsCall)))
                .Select(each => each.FullName.Split('/')[0].Split('.')[^1]).Distinct().Order(StringComparer.Ordinal),
        ];

        bool IsCall(Mono.Cecil.Cil.Instruction code) =>
            code.Operand is MethodReference called && called.DeclaringType.FullName == type && methods.Contains(called.Name);
    }
}
