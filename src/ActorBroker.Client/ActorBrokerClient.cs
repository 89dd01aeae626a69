using ActorBroker.Client.Connections;
using ActorBroker.Client.Hosting;
using ActorBroker.Client.Producing;
using ActorBroker.Client.Shares;
using ActorBroker.Client.Workers;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client;

/// <summary>
/// Manages an application's connections to a cluster, along with a producer shared by all topics. Use one client per application.
/// </summary>
public sealed class ActorBrokerClient : IAsyncDisposable
{
    private readonly KafkaClient _client;
    private readonly RecordProducer _producer;
    private readonly ProducerOptions _producing;
    private readonly ConsumerOptions _consumers;

    /// <summary>Creates a client that connects on first use, so no broker has to run yet.</summary>
    /// <exception cref="ClientConfigException">A setting has an invalid value.</exception>
    /// <exception cref="IOException">The folder <c>store.dir</c> can't be used.</exception>
    internal ActorBrokerClient(ClientOptions options)
    {
        _consumers = new ConsumerOptions(options.Settings);
        _client = new KafkaClient(options);
        _producing = new ProducerOptions(options.Settings);
        if (options.Settings["store.dir"] is not null) Store = StorePackage.Open(_client);
        _producer = new RecordProducer(_client, _producing);
        Admin = new(_client);
    }

    /// <summary>Manages topics, configs, groups, exchanges and ACLs.</summary>
    public AdminClient Admin { get; }

    /// <summary>The <c>LocalStore</c> of the store-and-forward package, or null if <c>store.dir</c> is not set.</summary>
    internal IAsyncDisposable? Store { get; }

    /// <summary>The options for parts of the program that need their own connections.</summary>
    internal ClientOptions Options => _client.Options;

    internal StoppedWorkers StoppedWorkers { get; } = new();

    /// <summary>Connects to a cluster without an actor system. Dispose the client when you no longer need it.</summary>
    /// <param name="bootstrapServers">A comma-separated list of HOST:PORT broker addresses.</param>
    /// <param name="settings">Additional settings, or null to use the defaults.</param>
    /// <param name="logging">The logger factory, or null to disable logging.</param>
    /// <exception cref="IOException">No broker is reachable and <c>store.dir</c> is not set, or the <c>store.dir</c> directory can't be
    /// used.</exception>
    /// <exception cref="ClientConfigException">A setting has an invalid value.</exception>
    public static async Task<ActorBrokerClient> ConnectAsync(
        string bootstrapServers, ClientSettings? settings = null, ILoggerFactory? logging = null, CancellationToken cancellation = default)
    {
        var options = new ClientOptions(ClientSettings.For(bootstrapServers, settings));
        var client = new ActorBrokerClient(logging is null ? options : options with { Logging = logging });
        return await client.ConnectedAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Connects to a broker in the same process, bypassing sockets and serialization. Dispose the client before the broker.
    /// </summary>
    /// <param name="gateway">The broker's <c>EmbeddedBroker.Gateway</c>.</param>
    /// <param name="settings">The client settings, or null to use the defaults.</param>
    /// <exception cref="IOException">The broker did not respond.</exception>
    /// <exception cref="ClientConfigException">A setting has an invalid value.</exception>
    public static async Task<ActorBrokerClient> ConnectAsync(
        IActorRef gateway, ClientSettings? settings = null, CancellationToken cancellation = default) =>
        await new ActorBrokerClient(InProcessConnector.OptionsFor(gateway, settings ?? new())).ConnectedAsync(cancellation)
            .ConfigureAwait(false);

    /// <summary>
    /// Returns the actor system's client, which is closed when the system terminates. Its settings come from the <c>actorbroker.client</c>
    /// configuration section and from <c>WithActorBroker</c>.
    /// </summary>
    /// <exception cref="ClientConfigException">A setting has an invalid value.</exception>
    public static ActorBrokerClient Get(ActorSystem system) => SystemClient.Get(system).Client;

    /// <summary>Creates a typed producer. Producers share the client's buffer and don't need to be disposed.</summary>
    public Producer<T> CreateProducer<T>(IAsyncSerializer<T>? serializer = null) => new(_producer, serializer ?? Serializers.Default<T>());

    /// <summary>Creates a transactional producer. Dispose it before the client.</summary>
    /// <param name="transactionalId">An ID that is unique to this application instance and stable across restarts, or null to use the
    /// client's <c>transactional.id</c> setting.</param>
    /// <exception cref="ClientConfigException">No ID was specified, or a setting such as <c>acks=1</c> is incompatible with
    /// transactions.</exception>
    public TransactionalProducer CreateTransactionalProducer(string? transactionalId = null) =>
        new(_client, _producing with { TransactionalId = transactionalId ?? _client.Options.Settings["transactional.id"] });

    /// <summary>Creates a typed consumer that belongs to a consumer group.</summary>
    /// <param name="group">The group name, or null to use the client's <c>group.id</c> setting.</param>
    /// <param name="configure">Overrides the client's settings for this consumer.</param>
    public Consumer<T> CreateConsumer<T>(
        string? group, Func<ConsumerOptions, ConsumerOptions>? configure = null, IAsyncSerializer<T>? serializer = null)
    {
        var options = _consumers with { GroupId = group ?? _consumers.GroupId };
        return CreateConsumer(configure?.Invoke(options) ?? options, serializer);
    }

    /// <summary>Creates a typed consumer that uses the specified options instead of the client's consumer settings.</summary>
    public Consumer<T> CreateConsumer<T>(ConsumerOptions options, IAsyncSerializer<T>? serializer = null) =>
        new(new KafkaClient(_client.Options), options, serializer ?? Serializers.Default<T>(), SendDeadLetterAsync);

    /// <summary>Creates a member of a share group for workers.</summary>
    internal ShareFlow CreateShareFlow(string group, string topic, ShareWorkerOptions workers)
    {
        var options = _consumers with { GroupId = group, OffsetReset = workers.OffsetReset ?? _consumers.OffsetReset };
        return new(new KafkaClient(_client.Options), options, topic, workers);
    }

    internal Task<Stored> SendDeadLetterAsync(Record<byte[]> deadLetter) => CreateProducer<byte[]>().SendAsync(deadLetter);

    /// <summary>Sends the buffered records, then disconnects. Records that are not delivered within <c>delivery.timeout.ms</c>
    /// fail.</summary>
    public async ValueTask DisposeAsync() => await CloseAsync(CancellationToken.None).ConfigureAwait(false);

    /// <summary>Returns when a broker answers.</summary>
    /// <returns>The number of brokers.</returns>
    /// <exception cref="IOException">No broker answers.</exception>
    internal async Task<int> PingAsync(CancellationToken cancellation)
    {
        try
        {
            return (await _client.RefreshAsync([], cancellation).ConfigureAwait(false)).Brokers.Count;
        }
        catch (IOException e) when (e is not NoBrokerException)
        {
            // The broker has stopped before it answered. Another one may answer.
            return (await _client.RefreshAsync([], cancellation).ConfigureAwait(false)).Brokers.Count;
        }
    }

    private async Task<ActorBrokerClient> ConnectedAsync(CancellationToken cancellation)
    {
        try
        {
            if (Store is null) await PingAsync(cancellation).ConfigureAwait(false);
            return this;
        }
        catch
        {
            await DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    internal Task FlushAsync(CancellationToken cancellation) => _producer.FlushAsync(cancellation);

    /// <summary>Disconnects when all records are delivered, or at the cancellation.</summary>
    internal async Task CloseAsync(CancellationToken cancellation)
    {
        if (Store is not null) await Store.DisposeAsync().ConfigureAwait(false);
        await _producer.FlushAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _producer.DisposeAsync().ConfigureAwait(false);
        await _client.DisposeAsync().ConfigureAwait(false);
    }
}
