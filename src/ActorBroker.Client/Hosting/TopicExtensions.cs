using Akka.Actor;
using Akka.Hosting;

namespace ActorBroker.Client;

/// <summary>Extension methods for adding topic actors to an actor system. Call them after <c>WithActorBroker</c>.</summary>
public static class TopicExtensions
{
    /// <summary>
    /// Adds an actor that stores values in a topic. Other classes obtain it through a constructor parameter of type
    /// <c>IRequiredActor&lt;Topic&lt;T&gt;&gt;</c>. See <see cref="Topic{T}"/> for its messages.
    /// </summary>
    /// <param name="builder">The actor system builder.</param>
    /// <param name="topic">The topic name. Only one topic can be registered per value type.</param>
    /// <param name="key">Selects the key for a value. Values with the same key stay in order. If null, records have no key.</param>
    /// <param name="serializer">The value serializer, or null to use <see cref="Serializers.Default{T}"/>.</param>
    /// <returns>The same builder, for chaining.</returns>
    public static AkkaConfigurationBuilder WithTopic<T>(
        this AkkaConfigurationBuilder builder, string topic, Func<T, RecordKey?>? key = null, IAsyncSerializer<T>? serializer = null) =>
        builder.WithActors((system, registry) =>
        {
            var producer = ActorBrokerClient.Get(system).CreateProducer(serializer);
            registry.Register<Topic<T>>(
                system.ActorOf(Props.Create(() => new Topic<T>(topic, key ?? (_ => null), producer)), $"topic-{topic}"));
        });
}
