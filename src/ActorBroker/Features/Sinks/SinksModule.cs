using System.Diagnostics.Metrics;
using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.DeadLetters;
using ActorBroker.Journal.Files;
using ActorBroker.Modules;
using ActorBroker.ObjectStorage;
using ActorBroker.Positions;
using ActorBroker.Sinks.Handlers;

namespace ActorBroker.Sinks;

/// <summary>Sinks, which write the records of a topic to files or post them to HTTP servers.</summary>
/// <param name="files">The disk for the files of sinks.</param>
/// <param name="buckets">Null unless the application has the object storage package.</param>
/// <param name="schemas">Null unless the broker has a schema registry.</param>
internal sealed class SinksModule(
    BrokerParts parts, IController controller, PositionStore positions, DeadLetterEnvironment deadLetters, ILogFileSystem files,
    CreateBuckets? buckets, ISinkSchemas? schemas) : IBrokerModule
{
    private readonly SinkMetrics _metrics = new();

    public void Start(IBrokerActors actors)
    {
        var environment = new SinksEnvironment(
            parts.Options.Id, parts.Options.Settings, parts.Replicas, deadLetters, positions, _metrics,
            files, parts.Environment.NewId, parts.Environment.Time, parts.Environment.ClientTime, parts.LogOf<SinkRunner>())
        {
            Buckets = buckets,
            Schemas = schemas,
        };
        actors.StartWithMetadata(SinkRunner.Props(environment), "sinks");
    }

    public IEnumerable<IApiHandler> CreateHandlers() =>
        [new DescribeSinksHandler(parts.Metadata), new AlterSinkHandler(controller, new(parts.Environment.NewId), schemas is not null)];

    public void AddMetrics(Meter meter) => _metrics.AddTo(meter, parts.Metadata);
}
