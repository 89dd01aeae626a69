using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Hosting;
using ActorBroker.Client.Producing;
using ActorBroker.Client.Shares;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client;

/// <summary>The connections of a program to a cluster, and one producer for all its topics. A program needs one client.</summary>
public sealed class ActorBrokerClient : IAsyncDisposable
{
    /// <summary>When a transaction of <see cref="TransformAsync"/> gets no further records, so that slow handlers neither delay the results
    /// nor exceed <c>transaction.timeout.ms</c>.</summary>
    private static readonly TimeSpan TransformInterval = TimeSpan.FromMilliseconds(100);

    private readonly KafkaClient _client;
    private readonly RecordProducer _producer;
    private readonly ProducerOptions _producing;
    private readonly ConsumerOptions _consumers;

    /// <summary>Connects when it is first used, so it can be created while no broker runs.</summary>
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

    /// <summary>The <c>LocalStore</c> of the package for store and forward; null: <c>store.dir</c> is not set.</summary>
    internal IAsyncDisposable? Store { get; }

    /// <summary>For parts of the program that need connections of their own.</summary>
    internal ClientOptions Options => _client.Options;

    /// <summary>Connects a program that has no actors. Dispose the client at the end.</summary>
    /// <param name="bootstrapServers">Addresses of some brokers, HOST:PORT separated by commas.</param>
    /// <param name="settings">Other configs; null: their defaults.</param>
    /// <param name="logging">Gets the client's log; null: none.</param>
    /// <exception cref="IOException">No broker answers, which does not matter if <c>store.dir</c> is set; or this folder can't be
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
    /// <param name="gateway"><c>EmbeddedBroker.Gateway</c>.</param>
    /// <param name="settings">Configs; null: their defaults.</param>
    /// <exception cref="IOException">The broker does not answer.</exception>
    /// <exception cref="ClientConfigException">A value is not allowed.</exception>
    public static async Task<ActorBrokerClient> ConnectAsync(
        IActorRef gateway, ClientSettings? settings = null, CancellationToken cancellation = default) =>
        await new ActorBrokerClient(InProcessConnector.OptionsFor(gateway, settings ?? new())).ConnectedAsync(cancellation)
            .ConfigureAwait(false);

    /// <summary>The client of an actor system, which stops it at its own end. Its settings are the section <c>actorbroker.client</c> of the
    /// system's configuration, and those of <c>WithActorBroker</c>.</summary>
    /// <exception cref="ClientConfigException">A value is not allowed.</exception>
    public static ActorBrokerClient Get(ActorSystem system) => SystemClient.Get(system).Client;

    /// <summary>A producer for values of one type. It needs no disposal, because all producers share the client's buffer.</summary>
    public Producer<T> CreateProducer<T>(IAsyncSerializer<T>? serializer = null) => new(_producer, serializer ?? Serializers.Default<T>());

    /// <summary>A producer for transactions. Dispose it before the client.</summary>
    /// <param name="transactionalId">The same after each start of this instance, and another one for each other instance; null: that of the
    /// client's settings.</param>
    /// <exception cref="ClientConfigException">There is no id, or the settings exclude transactions, as <c>acks=1</c> does.</exception>
    public TransactionalProducer CreateTransactionalProducer(string? transactionalId = null) =>
        new(_client, _producing with { TransactionalId = transactionalId ?? _client.Options.Settings["transactional.id"] });

    /// <summary>A new consumer for values of one type, as a member of a group.</summary>
    /// <param name="group">Its name; null: that of the client's settings.</param>
    /// <param name="configure">Changes the client's settings for this consumer.</param>
    public Consumer<T> CreateConsumer<T>(
        string? group, Func<ConsumerOptions, ConsumerOptions>? configure = null, IAsyncSerializer<T>? serializer = null)
    {
        var options = _consumers with { GroupId = group ?? _consumers.GroupId };
        return CreateConsumer(configure?.Invoke(options) ?? options, serializer);
    }

    /// <summary>A new consumer for values of one type, without the client's settings.</summary>
    public Consumer<T> CreateConsumer<T>(ConsumerOptions options, IAsyncSerializer<T>? serializer = null) =>
        new(new KafkaClient(_client.Options), options, serializer ?? Serializers.Default<T>());

    /// <summary>Creates a member of a share group, which gets single records instead of partitions. Dispose it before the client.</summary>
    /// <param name="group">The configs of the group decide how often it delivers a record.</param>
    /// <param name="topics">They may be created later.</param>
    /// <param name="serializer">Null stands for <see cref="Serializers.Default"/>.</param>
    public ShareConsumer<T> CreateShareConsumer<T>(
        string group, IReadOnlyCollection<string> topics, IAsyncSerializer<T>? serializer = null) =>
        new(new KafkaClient(_client.Options), _consumers with { GroupId = group }, topics, serializer ?? Serializers.Default<T>());

    /// <summary>Creates a member of a share group for workers or a stream.</summary>
    /// <param name="maxOpenTime">Null: <c>max.poll.interval.ms</c>.</param>
    internal ShareFlow CreateShareFlow(
        string group, string topic, int maxOpen, TimeSpan? maxOpenTime, Func<ConsumerOptions, ConsumerOptions>? configure, int maxAhead = 0)
    {
        var options = (configure?.Invoke(_consumers) ?? _consumers) with { GroupId = group };
        return new(new KafkaClient(_client.Options), options, topic, maxOpen, maxOpenTime ?? options.MaxPollInterval, maxAhead);
    }

    /// <summary>Reads a topic as a member of a group, and commits what the handler sends together with the offsets of the records
    /// (KIP-447). So each record has its results exactly once for consumers with <c>read_committed</c>, whatever fails.</summary>
    /// <remarks>Runs until <paramref name="cancellation"/> or an exception. Call it again after an exception: it continues after the last
    /// transaction. Other effects of the handler may be repeated.</remarks>
    /// <param name="topic">It may be created later.</param>
    /// <param name="group">The members of a group share the topic's partitions.</param>
    /// <param name="handler">Sends the results of a record by the transaction, which it does not end. Called for one record after the
    /// other.</param>
    /// <param name="transactionalId">See <see cref="CreateTransactionalProducer"/>.</param>
    /// <param name="configure">Changes the client's settings for the consumer.</param>
    /// <param name="serializer">Of the topic that is read; null: <see cref="Serializers.Default"/>.</param>
    /// <param name="cancellation">Ends the method by an <see cref="OperationCanceledException"/>.</param>
    /// <exception cref="Exception">What the handler has thrown. Its transaction is aborted.</exception>
    /// <exception cref="KafkaException">For example, another instance with the same transactional id has taken over.</exception>
    public async Task TransformAsync<T>(
        string topic, string? group, Func<Record<T>, Transaction, Task> handler, string? transactionalId = null,
        Func<ConsumerOptions, ConsumerOptions>? configure = null, IAsyncSerializer<T>? serializer = null,
        CancellationToken cancellation = default)
    {
        var producer = CreateTransactionalProducer(transactionalId);
        await using var closing = producer.ConfigureAwait(false);
        while (true)
        {
            var consumer = CreateConsumer(
                group,
                options =>
                    (configure?.Invoke(options) ?? options) with { AutoCommit = false, IsolationLevel = IsolationLevel.ReadCommitted },
                serializer);
            await using var leaving = consumer.ConfigureAwait(false);
            consumer.Subscribe(topic);
            try
            {
                await foreach (var batch in consumer.ReadBatchesAsync(cancellation: cancellation).ConfigureAwait(false))
                    for (var next = 0; next < batch.Count;)
                    {
                        var transaction = await producer.BeginAsync(cancellation).ConfigureAwait(false);
                        await using var ending = transaction.ConfigureAwait(false);
                        var started = _client.Options.Time.GetTimestamp();
                        do await handler(batch[next++], transaction).ConfigureAwait(false);
                        while (next < batch.Count && _client.Options.Time.GetElapsedTime(started) < TransformInterval);
                        await consumer.CommitAsync(transaction, batch[next - 1], cancellation).ConfigureAwait(false);
                        await transaction.CommitAsync(cancellation).ConfigureAwait(false);
                    }
            }
            catch (KafkaException e) when (e.Code is ErrorCode.StaleMemberEpoch or ErrorCode.UnknownMemberId or ErrorCode.IllegalGeneration)
            {
                // Another member processes the records. The next consumer starts after its last transaction.
            }
        }
    }

    /// <summary>Sends what is buffered, then disconnects. What is not delivered after <c>delivery.timeout.ms</c> fails.</summary>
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
