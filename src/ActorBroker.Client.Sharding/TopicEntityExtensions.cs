using ActorBroker.Client.Sharding;
using Akka.Actor;
using Akka.Delivery;
using Akka.Hosting;

namespace ActorBroker.Client;

/// <summary>Extension methods for delivering topics to Akka.Cluster.Sharding entities. Call them after <c>WithActorBroker</c>.</summary>
public static class TopicEntityExtensions
{
    private static readonly TimeSpan DefaultResendAfter = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Sends each record of a topic to the entity whose ID is the record's key, on whichever node the entity runs. Call it on every node
    /// that hosts entities, because it also registers the delivery serializer.
    /// </summary>
    /// <remarks>
    /// <para>An entity receives a <see cref="ConsumerController.Delivery{T}"/> and replies in the same way as a <c>WithTopicWorkers</c>
    /// worker. It receives the next record for its key after confirming the previous one. Values sent between nodes use the serializer that
    /// Akka.NET binds to their type.</para>
    /// <para>A message can be lost if its node stops, its shard moves or its entity throws. Records are therefore resent until confirmed,
    /// and an entity may receive duplicates. It should detect them by <c>ProducerId</c> and <c>SeqNr</c> (the partition and offset) and
    /// confirm them again. Only a <see cref="Status.Failure"/> or exceeding <see cref="DeliveryOptions.ConfirmTimeout"/> counts as a failed
    /// attempt.</para>
    /// <para>A record with a null or empty key can't be routed to an entity and fails.</para>
    /// </remarks>
    /// <param name="builder">The actor system builder.</param>
    /// <param name="topic">The topic to read. It doesn't have to exist yet.</param>
    /// <param name="group">The consumer group in which the nodes share the topic's partitions.</param>
    /// <param name="region">Returns the shard region or its proxy, for example <c>(_, registry) => registry.Get&lt;Account&gt;()</c>. The
    /// region receives each delivery in a <c>ShardingEnvelope</c>.</param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <param name="serializer">The value serializer, or null to use <see cref="Serializers.Default{T}"/>.</param>
    /// <param name="resendAfter">How long to wait before resending an unconfirmed record. The delay doubles with each resend and should
    /// exceed the time an entity takes to process a record. The default is 5 seconds.</param>
    /// <returns>The same builder, for chaining.</returns>
    public static AkkaConfigurationBuilder WithTopicEntities<T>(
        this AkkaConfigurationBuilder builder, string topic, string group, Func<ActorSystem, IActorRegistry, IActorRef> region,
        WorkerOptions? options = null, IAsyncSerializer<T>? serializer = null, TimeSpan? resendAfter = null)
    {
        var given = options ?? new();
        var resend = resendAfter ?? DefaultResendAfter;
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(resend, TimeSpan.Zero, nameof(resendAfter));
        return builder
            .WithCustomSerializer("actorbroker-deliveries", DeliverySerializer.TypesFor<T>(), system => new DeliverySerializer(system))
            .WithActors((system, registry) =>
            {
                var entities = region(system, registry);
                TopicWorkerExtensions.Start(
                    system, topic, group,
                    key => given.DeliversRecords
                        ? EntityRelay<Record<T>>.Props(entities, IdOf(key), resend)
                        : EntityRelay<T>.Props(entities, IdOf(key), resend),
                    given, serializer);
            });
    }

    private static string IdOf(RecordKey? key) =>
        key?.ToString() is { Length: > 0 } id ? id : throw new InvalidDataException(
            "The record can't be routed to an entity because it has no key");
}
