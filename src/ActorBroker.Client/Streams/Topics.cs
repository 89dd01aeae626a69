using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using ActorBroker.Client.Hosting;
using ActorBroker.Client.Shares;
using ActorBroker.Client.Streams;
using Akka;
using Akka.Actor;
using Akka.Streams.Dsl;
using Dsl = Akka.Streams.Dsl;

namespace ActorBroker.Client;

/// <summary>Topics as sources and sinks of Akka.Streams. They use the client of the actor system.</summary>
/// <remarks>Each run of a source has its own consumer, so that <c>RestartSource</c> can run it again after an error.</remarks>
public static class Topics
{
    /// <summary>The maximum number of unacknowledged records of a sink.</summary>
    private const int MaxInFlight = 1000;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>After the end of a share group's source, the rest of the stream has this time to answer its records.</summary>
    private static readonly TimeSpan LastAnswers = TimeSpan.FromSeconds(5);

    /// <summary>Emits the records of a topic, for a stream that needs them all after each start, for example to fill a cache. The source
    /// commits nothing, because it can't know when the stream has processed a record. It starts at the group's offsets, or as
    /// <c>auto.offset.reset</c> says.</summary>
    /// <remarks>Use <see cref="CommittableSource"/> to continue where the last run has ended.</remarks>
    /// <param name="system">The program's actor system.</param>
    /// <param name="topic">The topic to read. It may be created later.</param>
    /// <param name="group">The consumer group, whose members share the topic's partitions.</param>
    /// <param name="configure">Changes the client's settings for this source.</param>
    /// <param name="serializer">The serializer of the values, or null for <see cref="Serializers.Default"/>.</param>
    public static Source<Record<T>, NotUsed> Source<T>(
        ActorSystem system, string topic, string group, Func<ConsumerOptions, ConsumerOptions>? configure = null,
        IAsyncSerializer<T>? serializer = null) =>
        SourceLoop<Record<T>>.ToSource(system, closing => ReadAsync(
            () => ActorBrokerClient.Get(system).CreateConsumer(group, options => WithoutCommits(options, configure), serializer),
            topic, closing));

    /// <summary>Emits the records of a topic as a member of a group. An offset is committed when all results of its record and of the
    /// earlier records are stored or dropped. The stream may filter, multiply and reorder the records.</summary>
    /// <remarks>A record that vanishes inside the stream is not committed, and fails the stream with an error that names the
    /// remedy.</remarks>
    /// <inheritdoc cref="Source"/>
    public static Source<CommittableRecord<T>, NotUsed> CommittableSource<T>(
        ActorSystem system, string topic, string group, Func<ConsumerOptions, ConsumerOptions>? configure = null,
        IAsyncSerializer<T>? serializer = null) =>
        SourceLoop<CommittableRecord<T>>.ToSource(system, closing => TrackAsync(
            () => ActorBrokerClient.Get(system).CreateConsumer(
                group, options => (configure?.Invoke(options) ?? options) with { AutoCommit = true, CommitsOnReceipt = false }, serializer),
            topic, closing)).Via(new SourceEnd<T>());

    /// <summary>Emits the records of a topic as a member of a share group. The stream must accept, release or reject each record, in any
    /// order. Until then, the source renews the record's lock.</summary>
    /// <remarks>The stream fails if a record has no answer after <c>max.poll.interval.ms</c>, so answer a record before you drop
    /// it.</remarks>
    /// <param name="group">The share group. Each record goes to one of its members.</param>
    /// <param name="maxOpenRecords">The source fetches no records while this many have no answer.</param>
    /// <inheritdoc cref="Source" path="/*[not(@name='group')]"/>
    public static Source<SharedRecord<T>, NotUsed> ShareSource<T>(
        ActorSystem system, string topic, string group, int maxOpenRecords = 100, Func<ConsumerOptions, ConsumerOptions>? configure = null,
        IAsyncSerializer<T>? serializer = null)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(maxOpenRecords);
        return SourceLoop<SharedRecord<T>>.ToSource(system, closing => ShareAsync(
            () => ActorBrokerClient.Get(system).CreateShareFlow(group, topic, maxOpenRecords, maxOpenTime: null, configure),
            serializer ?? Serializers.Default<T>(), SystemClient.Get(system).Sources, closing));
    }

    /// <summary>Sends each record to its topic, in the order of the stream. The task completes when the stream has ended and all records
    /// are acknowledged, or fails with the first record that is not delivered.</summary>
    /// <param name="system">The program's actor system.</param>
    /// <param name="serializer">The serializer of the values, or null for <see cref="Serializers.Default"/>.</param>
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
    /// <remarks>A transaction has all results of a record or none. If the stream fails, a <c>RestartSource</c> around source and sink
    /// continues after the last transaction.</remarks>
    /// <param name="system">The program's actor system.</param>
    /// <param name="transactionalId">See <see cref="ActorBrokerClient.CreateTransactionalProducer"/>.</param>
    /// <param name="serializer">The serializer of the values, or null for <see cref="Serializers.Default"/>.</param>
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

    /// <summary>Turns off automatic commits. A program can still set <see cref="ConsumerOptions.CommitsOnReceipt"/> for
    /// at-most-once.</summary>
    private static ConsumerOptions WithoutCommits(ConsumerOptions options, Func<ConsumerOptions, ConsumerOptions>? configure) =>
        (configure?.Invoke(options) ?? options) with { AutoCommit = false };

    private static Sink<T, Task<Done>> ForEachRun<T, TOut>(Func<Flow<T, TOut, Task<Done>>> create) =>
        Flow.Setup((_, _) => create()).ToMaterialized(Dsl.Sink.Ignore<TOut>(), (run, _) => run.Unwrap());

    /// <param name="create">Creates the consumer lazily, because a stream that ends before its first demand would not dispose it.</param>
    private static async IAsyncEnumerable<Record<T>> ReadAsync<T>(
        Func<Consumer<T>> create, string topic, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var consumer = create();
        await using var closing = consumer.ConfigureAwait(false);
        consumer.Subscribe(topic);
        await foreach (var record in consumer.ReadAsync(cancellation).ConfigureAwait(false)) yield return record;
    }

    /// <param name="join">The member joins when the stream asks for the first record, so that it acquires none in vain.</param>
    private static async IAsyncEnumerable<SharedRecord<T>> ShareAsync<T>(
        Func<ShareFlow> join, IAsyncSerializer<T> serializer, RunningSources running,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var flow = join();
        try
        {
            while (await flow.ReadAsync(cancellation).ConfigureAwait(false) is { } range)
            {
                var record = await SharedRecord<T>.OfAsync(range, flow, serializer, cancellation).ConfigureAwait(false);
                if (cancellation.IsCancellationRequested) record.Release();
                else yield return record;
            }
            if (await flow.Ended.ConfigureAwait(false) is { } error) ExceptionDispatchInfo.Throw(error);
        }
        finally
        {
            flow.Close(running.Shorten(LastAnswers));
            await flow.Ended.ConfigureAwait(false);
        }
    }

    private static async IAsyncEnumerable<CommittableRecord<T>> TrackAsync<T>(
        Func<Consumer<T>> create, string topic, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var consumer = create();
        await using var closing = consumer.ConfigureAwait(false);
        var records = consumer.Records;
        var open = new OpenRecords(records, consumer.Options.MaxPollInterval, consumer.Time);
        (records.OnRevoking, records.OnLost, records.BeforeLeaving) = (open.ReleaseAsync, open.LoseAsync, open.CloseAsync);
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
