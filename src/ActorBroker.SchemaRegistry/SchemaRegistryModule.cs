using System.Diagnostics.Metrics;
using ActorBroker.Apis;
using ActorBroker.Appending;
using ActorBroker.Client.Connections;
using ActorBroker.Controller;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Quotas;
using ActorBroker.Hosting;
using ActorBroker.Kafka;
using ActorBroker.Modules;
using ActorBroker.SchemaRegistry.Api;
using ActorBroker.SchemaRegistry.Http;
using ActorBroker.SchemaRegistry.Rules;
using ActorBroker.SchemaRegistry.Sinks;
using ActorBroker.SchemaRegistry.Storage;
using ActorBroker.SchemaRegistry.Validation;
using ActorBroker.Sinks;

namespace ActorBroker.SchemaRegistry;

/// <summary>Assembles the schema registry of one broker. See docs/internals/schema-registry.md.</summary>
internal sealed class SchemaRegistryModule : ISchemaRegistry
{
    /// <summary>A leader that stays silent for this long has probably failed.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private readonly BrokerParts _parts;
    private readonly RegistryTopic _topic;
    private readonly RegistryStore _store;
    private readonly RegistryApi _api;
    private readonly RecordValidator _validator;
    private KafkaClient? _client;

    public SchemaRegistryModule(BrokerParts parts, IController controller)
    {
        var time = parts.Environment.ClientTime;
        var log = parts.LogOf<SchemaRegistryModule>();
        var cache = new SchemaCache();
        _parts = parts;
        _topic = new(parts, controller, log);
        _store = new(BrokerConfigs.SchemaRegistryMaxBytes.Of(parts.Options.Settings), time, log)
        {
            Memory = parts.State[StateKind.Schemas].Open(),
            Losses = () => parts.Metadata.Newest.SchemaLosses,
            Backoff = new((int)(uint)parts.Environment.NewId()),
        };
        _api = new(_store, cache, log);
        _validator = new(_store, cache);
        SinkSchemas = new SinkSchemas(_store, cache, () => parts.Metadata.Current.MirrorOf(_topic.Name) is not null);
    }

    public ISchemaValidator Validator => _validator;

    public ISinkSchemas SinkSchemas { get; }

    public IClientListener Bind(ListenerParts parts) => new RegistryListener(parts, _api);

    public IEnumerable<IApiHandler> CreateHandlers() => [new SchemaRegistryHandler(_api)];

    public void Open(ClientOptions own)
    {
        _client = new(own with
        {
            ClientId = $"schema-registry-{_parts.Options.Id}",
            RequestTimeout = RequestTimeout,
        });
        _store.Start(new RegistryLog(_client, _topic, _parts));
    }

    /// <summary>The gauges have no value until the schemas are loaded, because unknown must not look like zero.</summary>
    public void AddMetrics(Meter meter)
    {
        Gauge("actorbroker_schema_registry_schemas", state => state.Schemas.Count, "Schemas in the registry, including soft-deleted ones");
        Gauge("actorbroker_schema_registry_subjects", state => state.Subjects.Count, "Subjects, including soft-deleted ones");
        Gauge("actorbroker_schema_registry_bytes", state => state.SizeBytes, "Size that counts toward schema.registry.max.bytes");
        meter.CreateObservableGauge(
            "actorbroker_schema_registry_available", () => _store.IsAvailable ? 1 : 0,
            description: "1 if this broker's last read of the schema registry's topic succeeded");
        meter.CreateObservableCounter(
            "actorbroker_schema_validation_rejected_batches_total", () => _validator.RejectedBatches,
            description: "Batches rejected by schema validation");

        void Gauge(string name, Func<State.RegistryState, long> value, string description) => meter.CreateObservableGauge<long>(
            name, () => _store.Current is { } state ? [new Measurement<long>(value(state))] : [], description: description);
    }

    public async ValueTask DisposeAsync()
    {
        await _store.DisposeAsync().ConfigureAwait(false);
        if (_client is not null) await _client.DisposeAsync().ConfigureAwait(false);
    }
}
