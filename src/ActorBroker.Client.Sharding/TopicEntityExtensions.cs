using ActorBroker.Client.Sharding;
using Akka.Actor;
using Akka.Delivery;
using Akka.Hosting;

namespace ActorBroker.Client;

/// <summary>Delivers topics to the entities of Akka.Cluster.Sharding, after <c>WithActorBroker</c>.</summary>
public static class TopicEntityExtensions
{
    private static readonly TimeSpan DefaultResendAfter = TimeSpan.FromSeconds(5);

    /// <summary>Sends each record of a topic to the entity whose id is the record's key, on whichever node the entity runs. Call it on each
    /// node that has entities, because it also adds the serializer of the deliveries.</summary>
    /// <remarks>
    /// <para>An entity gets <see cref="ConsumerController.Delivery{T}"/> and answers it, as a worker of <c>WithTopicWorkers</c> does. It
    /// gets the next record of its key after it has confirmed the last one. Between nodes, the value has the serializer that Akka.NET
    /// binds to its type.</para>
    /// <para>A message is lost if its node ends, its shard moves or its entity throws. So a record is sent again until it is confirmed, and
    /// an entity may get it twice. It recognizes that by <c>ProducerId</c> and <c>SeqNr</c>, which are partition and offset, and confirms
    /// again. Only a <see cref="Status.Failure"/> or the <see cref="DeliveryOptions.ConfirmTimeout"/> counts as a failed attempt.</para>
    /// <para>A record without a key, or with an empty one, has no entity and fails.</para>
    /// </remarks>
    /// <param name="builder">The builder of the program's actor system.</param>
    /// <param name="topic">The topic to read. It may be created later.</param>
    /// <param name="group">The consumer group in which the nodes share the topic's partitions.</param>
    /// <param name="region">Returns the shard region or its proxy, for example <c>(_, registry) => registry.Get&lt;Account&gt;()</c>. The
    /// region gets each delivery in a <c>ShardingEnvelope</c>.</param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <param name="serializer">The serializer of the topic's values, or null for <see cref="Serializers.Default{T}"/>.</param>
    /// <param name="resendAfter">The time after which an unanswered record is sent again. It doubles with each resend, and should be longer
    /// than an entity needs for a record. Null means 5 seconds.</param>
    /// <returns>The same builder.</returns>
    public static AkkaConfigurationBuilder WithTopicEntities<T>(
        this AkkaConfigurationBuilder builder, string topic, string group, Func<ActorSystem, IActorRegistry, IActorRef> region,
        WorkerOptions? options = null, IAsyncSerializer<T>? serializer = null, TimeSpan? resendAfter = null)
    {
        var (given, resend) = (options ?? new(), resendAfter ?? DefaultResendAfter);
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
