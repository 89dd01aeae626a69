using Akka.Actor;
using Akka.Hosting;

namespace ActorBroker.Client;

/// <summary>Adds topics to a program's actor system, after <c>WithActorBroker</c>.</summary>
public static class TopicExtensions
{
    /// <summary>Adds an actor that stores values in a topic. Classes have it as a constructor parameter:
    /// <c>IRequiredActor&lt;Topic&lt;T&gt;&gt;</c>. See <see cref="Topic{T}"/> for its messages.</summary>
    /// <param name="builder">The builder of the program's actor system.</param>
    /// <param name="topic">A type of values has one topic.</param>
    /// <param name="key">Values with the same key keep their order. Null: no keys.</param>
    /// <param name="serializer">Null: <see cref="Serializers.Default{T}"/>.</param>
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
