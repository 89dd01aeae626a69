using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Persistence.Topics;
using Akka.Actor;
using Akka.Configuration;

namespace ActorBroker.Persistence;

/// <summary>
/// Akka.Persistence on ActorBroker. Add this extension to <c>akka.extensions</c> to load the plugins' default configuration. Then set
/// <c>akka.persistence.journal.plugin</c> to <see cref="JournalId"/> and <c>snapshot-store.plugin</c> to <see cref="SnapshotStoreId"/>.
/// </summary>
public sealed class ActorBrokerPersistence : IExtensionId
{
    public const string JournalId = "akka.persistence.journal.actorbroker";

    public const string SnapshotStoreId = "akka.persistence.snapshot-store.actorbroker";

    /// <summary>The defaults from hocon/persistence.conf, which explains each key. You can use them as a fallback instead of the
    /// extension.</summary>
    public static Config DefaultConfiguration { get; } = ConfigurationFactory.FromResource<ActorBrokerPersistence>("persistence.conf");

    Type IExtensionId.ExtensionType => typeof(OpenTopics);

    object IExtensionId.Apply(ActorSystem system) => system.WithExtension<OpenTopics>(typeof(ActorBrokerPersistence));

    object IExtensionId.Get(ActorSystem system) => ((IExtensionId)this).Apply(system);

    object IExtensionId.CreateExtension(ExtendedActorSystem system) => new OpenTopics(system);

    /// <summary>The topic of a plugin. Plugins of an actor system with the same settings share it.</summary>
    internal static KeyedTopic TopicOf(ActorSystem system, PluginTopic options) =>
        system.WithExtension<OpenTopics>(typeof(ActorBrokerPersistence)).Of(options);

    private sealed class OpenTopics : IExtension
    {
        /// <summary>A leader whose machine has died gives no answer, and its successor is elected within seconds.</summary>
        private static readonly TimeSpan MaxRequestTimeout = TimeSpan.FromSeconds(10);

        private readonly ConcurrentDictionary<PluginTopic, Lazy<KeyedTopic>> _topics = new();
        private readonly ActorSystem _system;

        public OpenTopics(ActorSystem system)
        {
            _system = system;
            system.Settings.InjectTopLevelFallback(DefaultConfiguration);
        }

        public KeyedTopic Of(PluginTopic options) => _topics.GetOrAdd(options, _ => new(() => Open(options))).Value;

        private KeyedTopic Open(PluginTopic options)
        {
            var client = ActorBrokerClient.Get(_system).Options;
            if (client.RequestTimeout > MaxRequestTimeout) client = client with { RequestTimeout = MaxRequestTimeout };
            var topic = new KeyedTopic(new KafkaClient(client), options);
            _system.RegisterOnTermination(() => _ = topic.DisposeAsync().AsTask());
            return topic;
        }
    }
}
