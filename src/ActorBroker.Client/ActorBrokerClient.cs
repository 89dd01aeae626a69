using ActorBroker.Client.Connections;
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
    /// <summary>A transaction of <see cref="TransformAsync"/> accepts records for this long, so that slow handlers neither delay the
    /// results nor exceed <c>transaction.timeout.ms</c>.</summary>
    private static readonly TimeSpan TransformInterval = TimeSpan.FromMilliseconds(100);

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
        new(new KafkaClient(_client.Options), options, serializer ?? Serializers.Default<T>());

    /// <summary>Creates a member of a share group, which gets single records instead of partitions. Dispose it before the client.</summary>
    /// <param name="group">The name of the share group. Its configs decide how often a record is delivered.</param>
    /// <param name="topics">The topics to read. They may be created later.</param>
    /// <param name="serializer">The serializer of the values, or null for <see cref="Serializers.Default"/>.</param>
    public ShareConsumer<T> CreateShareConsumer<T>(
        string group, IReadOnlyCollection<string> topics, IAsyncSerializer<T>? serializer = null) =>
        new(new KafkaClient(_client.Options), _consumers with { GroupId = group }, topics, serializer ?? Serializers.Default<T>());

    /// <summary>Creates a member of a share group for workers or a stream.</summary>
    /// <param name="maxOpenTime">How long a record may stay unacknowledged, or null for <c>max.poll.interval.ms</c>.</param>
    internal ShareFlow CreateShareFlow(
        string group, string topic, int maxOpen, TimeSpan? maxOpenTime, Func<ConsumerOptions, ConsumerOptions>? configure, int maxAhead = 0)
    {
        var options = (configure?.Invoke(_consumers) ?? _consumers) with { GroupId = group };
        return new(new KafkaClient(_client.Options), options, topic, maxOpen, maxOpenTime ?? options.MaxPollInterval, maxAhead);
    }

    /// <summary>Reads a topic as a member of a group, and commits the records that the handler sends together with the consumed offsets
    /// (KIP-447). Consumers with <c>read_committed</c> see the results of each record exactly once, also after failures.</summary>
    /// <remarks>The method runs until <paramref name="cancellation"/> or an exception. Call it again after an exception to continue after
    /// the last committed transaction. Other side effects of the handler may be repeated.</remarks>
    /// <param name="topic">The topic to read. It may be created later.</param>
    /// <param name="group">The consumer group, whose members share the topic's partitions.</param>
    /// <param name="handler">Sends the results of a record in the transaction, and must not end it. The handler gets one record at a
    /// time.</param>
    /// <param name="transactionalId">See <see cref="CreateTransactionalProducer"/>.</param>
    /// <param name="configure">Changes the client's settings for the consumer.</param>
    /// <param name="serializer">The serializer of the topic that is read, or null for <see cref="Serializers.Default"/>.</param>
    /// <param name="cancellation">Ends the method with an <see cref="OperationCanceledException"/>.</param>
    /// <exception cref="Exception">The handler threw this exception. Its transaction is aborted.</exception>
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
