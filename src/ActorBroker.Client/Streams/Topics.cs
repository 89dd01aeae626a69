using System.Runtime.CompilerServices;
using ActorBroker.Client.Streams;
using Akka;
using Akka.Actor;
using Akka.Streams.Dsl;
using Dsl = Akka.Streams.Dsl;

namespace ActorBroker.Client;

/// <summary>Akka.Streams sources and sinks for topics, backed by the actor system's client.</summary>
/// <remarks>Each materialization of a source creates its own consumer, so <c>RestartSource</c> can restart it after an error.</remarks>
public static class Topics
{
    /// <summary>The maximum number of unacknowledged records of a sink.</summary>
    private const int MaxInFlight = 1000;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Emits the records of a topic as a member of a group. An offset is committed when all results of its record and of the earlier
    /// records are stored or dropped. The stream may filter, expand and reorder the records.
    /// </summary>
    /// <remarks>
    /// A record that is silently dropped inside the stream is not committed and fails the stream with an error that explains the fix.
    /// <see cref="ConsumerOptions.FailurePolicy"/> applies to records that can't be deserialized. An exception in a later stage fails the
    /// stream, and its record is not committed.
    /// </remarks>
    /// <param name="system">The application's actor system.</param>
    /// <param name="topic">The topic to read. It doesn't have to exist yet.</param>
    /// <param name="group">The consumer group, whose members share the topic's partitions.</param>
    /// <param name="configure">Overrides the client's settings for this source.</param>
    /// <param name="serializer">The value serializer, or null to use <see cref="Serializers.Default"/>.</param>
    public static Source<CommittableRecord<T>, NotUsed> CommittableSource<T>(
        ActorSystem system, string topic, string group, Func<ConsumerOptions, ConsumerOptions>? configure = null,
        IAsyncSerializer<T>? serializer = null) =>
        SourceLoop<CommittableRecord<T>>.ToSource(system, closing => TrackAsync(
            () => ActorBrokerClient.Get(system).CreateConsumer(
                group, options => (configure?.Invoke(options) ?? options) with { AutoCommit = true, CommitsOnReceipt = false }, serializer),
            topic, closing)).Via(new SourceEnd<T>());

    /// <summary>
    /// Sends each record to its topic, in stream order. The task completes when the stream has ended and all records are acknowledged, or
    /// fails with the first record that is not delivered.
    /// </summary>
    /// <param name="system">The application's actor system.</param>
    /// <param name="serializer">The value serializer, or null to use <see cref="Serializers.Default"/>.</param>
    public static Sink<Record<T>, Task<Done>> Sink<T>(ActorSystem system, IAsyncSerializer<T>? serializer = null)
    {
        var producer = ActorBrokerClient.Get(system).CreateProducer(serializer);
        return Flow.Create<Record<T>>()
            .SelectAsync(MaxInFlight, record => producer.SendAsync(record))
            .ToMaterialized(Dsl.Sink.Ignore<Stored>(), Keep.Right);
    }

    /// <summary>Works like <see cref="Sink"/>, and commits each record of a <see cref="CommittableSource"/> when its results are
    /// stored.</summary>
    /// <inheritdoc cref="Sink"/>
    public static Sink<CommittableRecord<T>, Task<Done>> CommittableSink<T>(ActorSystem system, IAsyncSerializer<T>? serializer = null)
    {
        var producer = ActorBrokerClient.Get(system).CreateProducer(serializer);
        return ForEachRun(() =>
        {
            var sources = new SinkSources();
            return Flow.Create<CommittableRecord<T>>()
                .SelectAsync(MaxInFlight, async result =>
                {
                    var source = sources.Of(result.Claim);
                    var sending = source.Send(result.Claim);
                    var stored = await producer.SendAsync(result.Record).ConfigureAwait(false);
                    source.Stored(sending);
                    return stored;
                })
                .WatchTermination((_, sink) => sources.EndAsync(sink));
        });
    }

    /// <summary>Works like <see cref="CommittableSink"/>, but exactly once. The results and the offsets of their source records are
    /// committed together in transactions (KIP-447).</summary>
    /// <remarks>
    /// A transaction contains either all of a record's results or none of them. If the stream fails, a <c>RestartSource</c> around the
    /// source and sink resumes from the last committed transaction.
    /// </remarks>
    /// <param name="system">The application's actor system.</param>
    /// <param name="transactionalId">See <see cref="ActorBrokerClient.CreateTransactionalProducer"/>.</param>
    /// <param name="serializer">The value serializer, or null to use <see cref="Serializers.Default"/>.</param>
    public static Sink<CommittableRecord<T>, Task<Done>> TransactionalSink<T>(
        ActorSystem system, string? transactionalId = null, IAsyncSerializer<T>? serializer = null) =>
        ForEachRun(() =>
        {
            var writer = new TransactionalWriter<T>(ActorBrokerClient.Get(system).CreateTransactionalProducer(transactionalId), serializer);
            return Flow.Create<CommittableRecord<T>>()
                .Via(writer.Failure.Flow<CommittableRecord<T>>())
                .Select(writer.Add)
                .WatchTermination((_, sink) => writer.RunAsync(sink));
        });

    private static Sink<T, Task<Done>> ForEachRun<T, TOut>(Func<Flow<T, TOut, Task<Done>>> create) =>
        Flow.Setup((_, _) => create()).ToMaterialized(Dsl.Sink.Ignore<TOut>(), (run, _) => run.Unwrap());

    /// <param name="create">Creates the consumer lazily, because a stream that ends before its first demand would not dispose it.</param>
    private static async IAsyncEnumerable<CommittableRecord<T>> TrackAsync<T>(
        Func<Consumer<T>> create, string topic, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var consumer = create();
        await using var closing = consumer.ConfigureAwait(false);
        var records = consumer.Records;
        var open = new OpenRecords(records, consumer.Options.MaxPollInterval, consumer.Time);
        records.OnRevoking = open.ReleaseAsync;
        records.OnLost = open.LoseAsync;
        records.BeforeLeaving = open.CloseAsync;
        using var checks = consumer.Time.CreateTimer(_ => open.Check(), null, CheckInterval, CheckInterval);
        consumer.Subscribe(topic);
        await foreach (var record in consumer.TrackAsync(cancellation).ConfigureAwait(false))
        {
            if (open.Open(records.Reading!, new(record.Offset)) is not { } claim) continue;
            yield return new(record, claim, isResult: false);
            await open.PassAsync(cancellation).ConfigureAwait(false);
        }
    }
}
