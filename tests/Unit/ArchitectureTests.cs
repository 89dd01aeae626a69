using System.Reflection;
using System.Runtime.Versioning;
using System.Xml.Linq;
using Microsoft.Extensions.Logging;
using Mono.Cecil;

namespace ActorBroker.Tests.Unit;

/// <summary>Each project refers only to those below it: Server, ActorBroker, then Client, Core and Journal, then Protocol.</summary>
public class ArchitectureTests
{
    private static readonly string[] Ours =
        ["ActorBroker.Protocol", "ActorBroker.Journal", "ActorBroker.Core", "ActorBroker.Broker", "ActorBroker.Client"];

    [Theory]
    [InlineData("ActorBroker.Protocol")]
    [InlineData("ActorBroker.Client", "ActorBroker.Protocol")]
    [InlineData("ActorBroker.Core", "ActorBroker.Protocol")]
    [InlineData("ActorBroker.Journal", "ActorBroker.Protocol")]
    [InlineData("ActorBroker.Broker", "ActorBroker.Client", "ActorBroker.Core", "ActorBroker.Journal", "ActorBroker.Protocol")]
    public void A_project_refers_only_to_projects_below_it(string assembly, params string[] allowed) =>
        Assert.Empty(References(assembly).Intersect(Ours).Except(allowed));

    [Fact]
    public void Project_files_refer_only_to_projects_below()
    {
        var allowed = new Dictionary<string, string[]>
        {
            ["ActorBroker.Protocol"] = [],
            ["ActorBroker.Core"] = ["ActorBroker.Protocol"],
            ["ActorBroker.Journal"] = ["ActorBroker.Protocol"],
            ["ActorBroker"] = ["ActorBroker.Client", "ActorBroker.Core", "ActorBroker.Journal", "ActorBroker.Protocol", "Hocon",
                "ActorBroker.Messages"],
            ["ActorBroker.Messages"] = [],
            ["ActorBroker.Aspire"] = [],
            ["ActorBroker.Client"] = ["ActorBroker.Protocol"],
            ["ActorBroker.Client.Sharding"] = ["ActorBroker.Client"],
            ["ActorBroker.Client.StoreAndForward"] = ["ActorBroker.Client", "ActorBroker.Journal"],
            ["ActorBroker.Persistence"] = ["ActorBroker.Client"],
            ["ActorBroker.Hosting"] = ["ActorBroker"],
            ["ActorBroker.TestKit"] = ["ActorBroker"],
            ["ActorBroker.Server"] =
                ["ActorBroker", "ActorBroker.Client", "ActorBroker.Core", "ActorBroker.Journal", "ActorBroker.Protocol"],
            ["Hocon"] = [],
            ["ActorBroker.Generators"] = [],
        };
        foreach (var file in Directory.GetFiles(Repository.PathOf("src"), "*.csproj", SearchOption.AllDirectories))
        {
            var references = XDocument.Load(file).Descendants("ProjectReference")
                .Select(r => Path.GetFileNameWithoutExtension(r.Attribute("Include")!.Value));
            Assert.Empty(references.Except(allowed[Path.GetFileNameWithoutExtension(file)]));
        }
    }

    [Theory]
    [InlineData("ActorBroker.Protocol")]
    [InlineData("ActorBroker.Client")]
    public void A_client_program_needs_only_dotnet_8_and_no_cluster(string assembly)
    {
        Assert.Equal(".NETCoreApp,Version=v8.0", Assembly.Load(assembly).GetCustomAttribute<TargetFrameworkAttribute>()!.FrameworkName);
        Assert.DoesNotContain(References(assembly), name => name.StartsWith("Akka.Cluster", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("ActorBroker.Core")]
    public void Rules_use_no_actors_and_no_libraries(string assembly) =>
        Assert.All(
            References(assembly),
            name => Assert.True(name.StartsWith("System", StringComparison.Ordinal) || name == "ActorBroker.Protocol", name));

    /// <summary>Only the appender fills in a request's header, and a replica can append nothing without it. The
    /// <c>VoterStore</c> has the controller's journal, which is no topic and has neither a leader nor a topic's rules.</summary>
    [Fact]
    public void There_is_one_way_into_a_log()
    {
        Assert.Equal(["LogAppender"], CallersOf("ActorBroker.Replicas.AppendRequest", "set_Header"));
        Assert.Equal(["LogAppender"], CallersOf("ActorBroker.Protocol.Records.RecordBatchValidator", "CheckProduce", "CheckTopic"));
        Assert.Equal(["LeaderAppends", "VoterStore"], CallersOf("ActorBroker.Journal.PartitionLog", "Stage"));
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

    /// <summary>Readers and coordinators need a leadership, and only the runner makes one.</summary>
    [Fact]
    public void There_is_one_runner_for_the_partitions_that_a_broker_leads() =>
        Assert.Equal(["PartitionRunner"], CallersOf("ActorBroker.Leading.Leadership", ".ctor").Except(["Leadership"]));

    /// <summary>Only the gateway has clients, which work for its peers and with their rights.</summary>
    [Fact]
    public void The_broker_does_not_use_its_own_client_to_append_or_read() =>
        Assert.Equal(["PeerClients"], CallersOf("ActorBroker.Client.Connections.KafkaClient", ".ctor"));

    [Fact]
    public void Logs_need_no_actors() => Assert.DoesNotContain(References("ActorBroker.Journal"), IsAkka);

    /// <summary>Akka finds the serializer of a received message by its identifier.</summary>
    [Fact]
    public void Each_serializer_has_its_own_identifier()
    {
        var identifiers = Directory.GetFiles(Repository.PathOf("src"), "*Serializer.cs", SearchOption.AllDirectories)
            .SelectMany(File.ReadLines).Where(line => line.Contains("int Identifier =>", StringComparison.Ordinal)).ToList();
        Assert.NotEmpty(identifiers);
        Assert.Equal(identifiers.Distinct(), identifiers);
    }

    [Fact]
    public void The_protocol_needs_no_actors_and_the_client_no_remoting()
    {
        Assert.DoesNotContain(References("ActorBroker.Protocol"), IsAkka);
        Assert.DoesNotContain("Akka.Remote", References("ActorBroker.Client"));
    }

    /// <summary>Alerts and searches use the event id, because the text may change.</summary>
    [Fact]
    public void Each_kind_of_log_event_has_its_own_id()
    {
        const BindingFlags Methods = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.DeclaredOnly;
        var ids = Ours.Where(name => name != "ActorBroker.Client").SelectMany(name => Assembly.Load(name).GetTypes())
            .SelectMany(type => type.GetMethods(Methods)).Select(method => method.GetCustomAttribute<LoggerMessageAttribute>())
            .OfType<LoggerMessageAttribute>().Select(message => message.EventId).ToList();
        Assert.True(ids.Count > 100);
        Assert.All(ids, id => Assert.True(id > 1000, $"{id} has no thousand: see the other files named Log.cs"));
        Assert.Empty(ids.GroupBy(id => id).Where(same => same.Count() > 1).Select(same => same.Key));
    }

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

    private static bool IsAkka(string assembly) => assembly == "Akka" || assembly.StartsWith("Akka.", StringComparison.Ordinal);

    private static IEnumerable<string> References(string assembly) =>
        Assembly.Load(assembly).GetReferencedAssemblies().Select(a => a.Name!);
}
