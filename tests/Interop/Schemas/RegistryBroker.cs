using ActorBroker.Client;
using ActorBroker.Tests.Interop.Processes;
using Confluent.SchemaRegistry;

namespace ActorBroker.Tests.Interop.Schemas;

/// <summary>A broker with a schema registry and default settings, shared by several classes. Each test uses its own topics.</summary>
public sealed class RegistryBroker : IAsyncLifetime
{
    public const string Collection = "Schema registry";

    private readonly TempFolder _folder = new();
    private readonly string _address = $"127.0.0.1:{Ports.Free()}";
    private BrokerProcess? _broker;
    private ActorBrokerClient? _client;

    public string Bootstrap => _broker!.Bootstrap;

    public string Url => $"http://{_address}";

    public ActorBrokerClient Client => _client!;

    public async Task InitializeAsync()
    {
        _broker = await BrokerProcess.StartWithRegistryAsync(_folder["data"], _address);
        _client = await ActorBrokerClient.ConnectAsync(Bootstrap);
    }

    /// <summary>Creates a client with an empty cache, so that a reader must fetch what a writer has registered.</summary>
    public CachedSchemaRegistryClient Connect() => new(new SchemaRegistryConfig { Url = Url });

    /// <summary>Creates a topic on which the broker validates the payload of each value, and optionally of each key.</summary>
    public async Task<string> CreateValidatedTopicAsync(bool validatesKeys = false)
    {
        var topic = $"orders-{Guid.NewGuid():N}";
        var configs = new Dictionary<string, string>
        {
            ["value.schema.validation"] = "payload",
            ["key.schema.validation"] = validatesKeys ? "payload" : "none",
        };
        await Client.Admin.CreateTopicAsync(topic, new() { Partitions = 1, Configs = configs });
        return topic;
    }

    public async Task DisposeAsync()
    {
        if (_client is not null) await _client.DisposeAsync();
        if (_broker is not null) await _broker.DisposeAsync();
        _folder.Dispose();
    }
}

[CollectionDefinition(RegistryBroker.Collection)]
public sealed class RegistryBrokerUsers : ICollectionFixture<RegistryBroker>;
