using ActorBroker.Client.Workers;
using Akka;
using Akka.Actor;
using Akka.DependencyInjection;
using Akka.Hosting;

namespace ActorBroker.Client;

/// <summary>Adds workers for the records of topics to a program's actor system, after <c>WithActorBroker</c>.</summary>
public static class TopicWorkerExtensions
{
    private static readonly WorkerOptions Defaults = new();

    /// <summary>Processes the records of a topic with one actor for each key.</summary>
    /// <remarks>
    /// <para>The worker of a key gets one record at a time as <see cref="Akka.Delivery.ConsumerController.Delivery{T}"/>, whose producer id
    /// is the partition (<c>orders-3</c>) and whose number is the offset. It answers
    /// <see cref="Akka.Delivery.ConsumerController.Confirmed"/> to <c>ConfirmTo</c>, or <see cref="Status.Failure"/>. If it fails or
    /// throws, the worker is replaced, and <see cref="DeliveryOptions.FailurePolicy"/> decides what happens to the record. With
    /// <see cref="DeliveryOptions.DeliversRecords"/> the worker also sees key, headers and timestamp.</para>
    /// <para>Keys are processed in parallel, also those of one partition. Records without a key are processed one after the other in each
    /// partition, by workers with an empty key. A key that is not UTF-8 has its own worker, which gets the key as in
    /// <c>0x000000C8</c>.</para>
    /// <para>The committed offset of a partition is that of its first unconfirmed record. After a crash, records from there on are
    /// processed again. When the host stops, or a partition goes to another program, the workers first finish the records before the last
    /// one that was begun, so that no record is processed twice. That ends after half of the timeout of the phase <c>service-unbind</c>, or
    /// after 10 seconds.</para>
    /// </remarks>
    /// <param name="builder">The builder of the program's actor system.</param>
    /// <param name="topic">The topic to read. It may be created later.</param>
    /// <param name="group">The consumer group. Each group gets all records, and the programs of a group share the partitions.</param>
    /// <param name="worker">Creates the worker of a key.</param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <param name="serializer">The serializer of the values, or null for <see cref="Serializers.Default{T}"/>.</param>
    /// <returns>The same builder.</returns>
    public static AkkaConfigurationBuilder WithTopicWorkers<T>(
        this AkkaConfigurationBuilder builder, string topic, string group, Func<string, Props> worker, WorkerOptions? options = null,
        IAsyncSerializer<T>? serializer = null) =>
        builder.WithTopicWorkers(topic, group, (key, _) => worker(key), options, serializer);

    /// <param name="worker">Creates the worker of a key with services of the host, for example <c>(key, services) =>
    /// services.Props&lt;MailWorker&gt;(key)</c>.</param>
    /// <inheritdoc path="/*[not(@name='worker')]"
    /// cref="WithTopicWorkers{T}(AkkaConfigurationBuilder, string, string, Func{string, Props}, WorkerOptions?, IAsyncSerializer{T}?)"/>
    public static AkkaConfigurationBuilder WithTopicWorkers<T>(
        this AkkaConfigurationBuilder builder, string topic, string group, Func<string, IDependencyResolver, Props> worker,
        WorkerOptions? options = null, IAsyncSerializer<T>? serializer = null) =>
        builder.WithActors((system, _, services) =>
            Start(system, topic, group, key => worker(key?.ToString() ?? "", services), options ?? Defaults, serializer));

    /// <summary>Processes a topic as a queue. Each record goes to one worker of one program, in no particular order. There may be more
    /// workers than partitions, and a slow record does not delay the others.</summary>
    /// <remarks>
    /// <para>A worker gets one <see cref="Akka.Delivery.ConsumerController.Delivery{T}"/> at a time. It answers
    /// <see cref="Akka.Delivery.ConsumerController.Confirmed"/> to <c>ConfirmTo</c>, or <see cref="Rejected"/>, or
    /// <see cref="Status.Failure"/>. The lock of its record is renewed meanwhile.</para>
    /// <para>If it fails or throws, <see cref="DeliveryOptions.FailurePolicy"/> decides what happens to the record. Retries keep the
    /// record's lock, so they don't count as deliveries, but restarts do. The workers therefore raise the group's
    /// <c>share.delivery.count.limit</c> to its maximum, unless the policy skips records or the group has a dead-letter topic. They log a
    /// warning if they can't, or if the group has a limit of its own.</para>
    /// </remarks>
    /// <param name="builder">The builder of the program's actor system.</param>
    /// <param name="topic">The topic to read. It may be created later.</param>
    /// <param name="group">The share group.</param>
    /// <param name="worker">Creates a worker: <c>services => services.Props&lt;JobWorker&gt;()</c>.</param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <param name="serializer">The serializer of the values, or null for <see cref="Serializers.Default{T}"/>.</param>
    /// <returns>The same builder.</returns>
    public static AkkaConfigurationBuilder WithShareWorkers<T>(
        this AkkaConfigurationBuilder builder, string topic, string group, Func<IDependencyResolver, Props> worker,
        ShareWorkerOptions? options = null, IAsyncSerializer<T>? serializer = null) =>
        builder.WithActors((system, _, services) =>
        {
            var client = ActorBrokerClient.Get(system);
            var given = options ?? new();
            given.FailurePolicy.ThrowIfDeadLetterTopic(topic);
            Start(system, topic, group, Props.Create(
                () => new ShareWorkers<T>(client, topic, group, serializer ?? Serializers.Default<T>(), () => worker(services), given)));
        });

    /// <summary>Starts the workers of a consumer group.</summary>
    internal static void Start<T>(
        ActorSystem system, string topic, string group, Func<RecordKey?, Props> worker, WorkerOptions options,
        IAsyncSerializer<T>? serializer)
    {
        options.FailurePolicy.ThrowIfDeadLetterTopic(topic);
        var client = ActorBrokerClient.Get(system);
        Start(system, topic, group, Props.Create(() => new TopicWorkers<T>(
            report => new ConsumedTopic(client, topic, group, options, report), serializer ?? Serializers.Default<T>(), worker, options,
            record => client.SendDeadLetterAsync(record), cause => client.StoppedWorkers.Add(topic, group, cause))));
    }

    private static void Start(ActorSystem system, string topic, string group, Props props)
    {
        var workers = system.ActorOf(props, $"workers-{topic}-{Uri.EscapeDataString(group)}");
        var shutdown = CoordinatedShutdown.Get(system);
        shutdown.AddTask(CoordinatedShutdown.PhaseServiceUnbind, $"stop-{workers.Path.Name}", async () =>
        {
            var limit = shutdown.Timeout(CoordinatedShutdown.PhaseServiceUnbind);
            await workers.GracefulStop(limit, new StopGracefully(limit / 2));
            return Done.Instance;
        });
    }
}
