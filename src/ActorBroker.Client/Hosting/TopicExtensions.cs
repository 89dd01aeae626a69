using Akka.Actor;
using Akka.Hosting;

namespace ActorBroker.Client;

/// <summary>Adds topics to a program's actor system, after <c>WithActorBroker</c>.</summary>
public static class TopicExtensions
{
    /// <summary>Adds an actor that stores values in a topic. Other classes get it through a constructor parameter of type
    /// <c>IRequiredActor&lt;Topic&lt;T&gt;&gt;</c>. See <see cref="Topic{T}"/> for its messages.</summary>
    /// <param name="builder">The builder of the program's actor system.</param>
    /// <param name="topic">The name of the topic. Each type of values can have only one topic.</param>
    /// <param name="key">Returns the key of a value. Values with the same key keep their order. With null, records have no key.</param>
    /// <param name="serializer">The serializer of the values, or null for <see cref="Serializers.Default{T}"/>.</param>
    /// <returns>The same builder.</returns>
    public static AkkaConfigurationBuilder WithTopic<T>(
        this AkkaConfigurationBuilder builder, string topic, Func<T, RecordKey?>? key = null, IAsyncSerializer<T>? serializer = null) =>
        builder.WithActors((system, registry) =>
        {
            var producer = ActorBrokerClient.Get(system).CreateProducer(serializer);
            registry.Register<Topic<T>>(
                system.ActorOf(Props.Create(() => new Topic<T>(topic, key ?? (_ => null), producer)), $"topic-{topic}"));
        });
}
