using ActorBroker.Client.Connections;
using ActorBroker.Client.Hosting;
using ActorBroker.Client.Producing;
using ActorBroker.Client.Shares;
using ActorBroker.Client.Workers;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client;

/// <summary>The connections of a program to a cluster, and one producer for all its topics. A program needs one client.</summary>
public sealed class ActorBrokerClient : IAsyncDisposable
{
    private readonly KafkaClient _client;
    private readonly RecordProducer _producer;
    private readonly ProducerOptions _producing;
    private readonly ConsumerOptions _consumers;

    /// <summary>Creates a client that connects on first use, so no broker has to run yet.</summary>
    /// <exception cref="ClientConfigException">A value is not allowed.</exception>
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

    /// <summary>Creates, describes and changes topics, configs, groups, exchanges and ACLs.</summary>
    public AdminClient Admin { get; }

    /// <summary>The <c>LocalStore</c> of the store-and-forward package, or null if <c>store.dir</c> is not set.</summary>
    internal IAsyncDisposable? Store { get; }

    /// <summary>The options for parts of the program that need their own connections.</summary>
    internal ClientOptions Options => _client.Options;

    internal StoppedWorkers StoppedWorkers { get; } = new();

    /// <summary>Connects a program that has no actors. Dispose the client at the end.</summary>
    /// <param name="bootstrapServers">The addresses of some brokers, as HOST:PORT separated by commas.</param>
    /// <param name="settings">The other configs, or null for their defaults.</param>
    /// <param name="logging">Receives the client's log. With null, the client does not log.</param>
    /// <exception cref="IOException">No broker answers and <c>store.dir</c> is not set, or the folder <c>store.dir</c> can't be
    /// used.</exception>
    /// <exception cref="ClientConfigException">A value is not allowed.</exception>
    public static async Task<ActorBrokerClient> ConnectAsync(
        string bootstrapServers, ClientSettings? settings = null, ILoggerFactory? logging = null, CancellationToken cancellation = default)
    {
        var options = new ClientOptions(ClientSettings.For(bootstrapServers, settings));
        var client = new ActorBrokerClient(logging is null ? options : options with { Logging = logging });
        return await client.ConnectedAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Connects to a broker in the same process, without a socket and without serialization. Dispose the client before the
    /// broker.</summary>
    /// <param name="gateway">The broker's <c>EmbeddedBroker.Gateway</c>.</param>
    /// <param name="settings">The configs, or null for their defaults.</param>
    /// <exception cref="IOException">The broker does not answer.</exception>
    /// <exception cref="ClientConfigException">A value is not allowed.</exception>
    public static async Task<ActorBrokerClient> ConnectAsync(
        IActorRef gateway, ClientSettings? settings = null, CancellationToken cancellation = default) =>
        await new ActorBrokerClient(InProcessConnector.OptionsFor(gateway, settings ?? new())).ConnectedAsync(cancellation)
            .ConfigureAwait(false);

    /// <summary>Returns the client of an actor system. The system closes the client when it terminates. The settings come from the section
    /// <c>actorbroker.client</c> of the system's configuration and from <c>WithActorBroker</c>.</summary>
    /// <exception cref="ClientConfigException">A value is not allowed.</exception>
    public static ActorBrokerClient Get(ActorSystem system) => SystemClient.Get(system).Client;

    /// <summary>Creates a producer for values of one type. It needs no disposal, because all producers share the client's buffer.</summary>
    public Producer<T> CreateProducer<T>(IAsyncSerializer<T>? serializer = null) => new(_producer, serializer ?? Serializers.Default<T>());

    /// <summary>Creates a producer for transactions. Dispose it before the client.</summary>
    /// <param name="transactionalId">An id that is unique to this instance of the program and stays the same across restarts. Null means
    /// the <c>transactional.id</c> of the client's settings.</param>
    /// <exception cref="ClientConfigException">There is no id, or the settings exclude transactions, as <c>acks=1</c> does.</exception>
    public TransactionalProducer CreateTransactionalProducer(string? transactionalId = null) =>
        new(_client, _producing with { TransactionalId = transactionalId ?? _client.Options.Settings["transactional.id"] });

    /// <summary>Creates a consumer for values of one type, as a member of a group.</summary>
    /// <param name="group">The name of the group, or null for the <c>group.id</c> of the client's settings.</param>
    /// <param name="configure">Changes the client's settings for this consumer.</param>
    public Consumer<T> CreateConsumer<T>(
        string? group, Func<ConsumerOptions, ConsumerOptions>? configure = null, IAsyncSerializer<T>? serializer = null)
    {
        var options = _consumers with { GroupId = group ?? _consumers.GroupId };
        return CreateConsumer(configure?.Invoke(options) ?? options, serializer);
    }

    /// <summary>Creates a consumer for values of one type, with these options instead of the client's consumer settings.</summary>
    public Consumer<T> CreateConsumer<T>(ConsumerOptions options, IAsyncSerializer<T>? serializer = null) =>
        new(new KafkaClient(_client.Options), options, serializer ?? Serializers.Default<T>(), SendDeadLetterAsync);

    /// <summary>Creates a member of a share group for workers.</summary>
    internal ShareFlow CreateShareFlow(string group, string topic, ShareWorkerOptions workers)
    {
        var options = _consumers with { GroupId = group, OffsetReset = workers.OffsetReset ?? _consumers.OffsetReset };
        return new(new KafkaClient(_client.Options), options, topic, workers);
    }

    internal Task<Stored> SendDeadLetterAsync(Record<byte[]> letter) => CreateProducer<byte[]>().SendAsync(letter);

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
