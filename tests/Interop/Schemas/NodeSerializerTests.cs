using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop.Schemas;

/// <summary>Confluent's npm client. The script checks its scenarios itself, and prints their names.</summary>
[Collection(RegistryBroker.Collection)]
public sealed class NodeSerializerTests(RegistryBroker broker)
{
    [SkippableFact]
    public async Task All_three_formats_work_on_validated_topics()
    {
        var node = Interpreters.Node("@confluentinc/schemaregistry");
        Skip.If(node is null, "The client is not installed (.ci/run installs it)");
        var script = Path.Combine(Repository.Clients, "node", "schemaregistry.js");
        Assert.Equal(
            ["avro", "jsonSchema", "protobuf", "protobufFromSource", "administration"],
            await ChildProcess.RunAsync(node, [script, broker.Bootstrap, broker.Url]));
    }
}
