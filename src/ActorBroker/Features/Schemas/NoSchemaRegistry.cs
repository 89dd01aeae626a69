using System.Text;
using ActorBroker.Apis;
using ActorBroker.Appending;
using ActorBroker.Modules;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Schemas;

/// <summary>Takes the place of the schema registry on a broker that has none, and rejects everything that needs one.</summary>
internal sealed class NoSchemaRegistry(BrokerId self) : IBrokerModule, ISchemaValidator
{
    private string Problem =>
        $"The schema registry is not enabled on broker {self}. Start it with --schema-registry 8081, or add a REGISTRY entry to listeners.";

    public BatchError Check(RecordBatchReader records, string topic, SchemaRules rules, out int costBytes)
    {
        costBytes = 0;
        return new(ErrorCode.InvalidRecord, $"Topic '{topic}' requires schema validation. {Problem}");
    }

    public IEnumerable<IApiHandler> CreateHandlers() => [new Handler(this)];

    private sealed class Handler(NoSchemaRegistry module) : ApiHandler<SchemaRegistryRequest, SchemaRegistryResponse>
    {
        protected override Rule Permissions => Rule.Anyone;

        protected override ValueTask<SchemaRegistryResponse> HandleAsync(SchemaRegistryRequest request, RequestContext context) =>
            new(new SchemaRegistryResponse(501, Encoding.UTF8.GetBytes($$"""{"error_code":501,"message":"{{module.Problem}}"}""")));
    }
}
