using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Hosting;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Hosting;
using Akka.Persistence.Hosting;

namespace ActorBroker.Persistence;

/// <summary>Adds ActorBroker's journal, snapshot store and queries to Akka.Hosting.</summary>
public static class ActorBrokerPersistenceExtensions
{
    private static readonly ConditionalWeakTable<AkkaConfigurationBuilder, object> Configured = [];

    /// <summary>Makes ActorBroker the default journal and snapshot store of the actor system.</summary>
    /// <param name="builder">The actor system builder.</param>
    /// <param name="bootstrapServers">A comma-separated list of HOST:PORT broker addresses for the actor system's client, or null to use
    /// the <c>actorbroker.client</c> section. <c>WithActorBroker</c> overrides both and can also configure TLS and authentication.</param>
    /// <param name="name">The prefix for the NAME-events and NAME-snapshots topics. Applications that share a cluster must use different
    /// names. If null, the configured value is used (<c>akka</c> by default).</param>
    /// <param name="partitions">The partition count for both topics, which can't be changed later. If null, the configured value is used (1
    /// by default).</param>
    /// <param name="journal">Adds event adapters or a health check.</param>
    /// <returns>The same builder, for chaining.</returns>
    /// <exception cref="InvalidOperationException">This method was already called for the builder.</exception>
    public static AkkaConfigurationBuilder WithActorBrokerPersistence(
        this AkkaConfigurationBuilder builder, string? bootstrapServers = null, string? name = null, int? partitions = null,
        Action<AkkaPersistenceJournalBuilder>? journal = null)
    {
        if (!Configured.TryAdd(builder, builder))
            throw new InvalidOperationException(
                "WithActorBrokerPersistence has already been called. Use HOCON to configure a second journal.");
        var hocon = new StringBuilder($"akka.persistence.snapshot-store.plugin = {ActorBrokerPersistence.SnapshotStoreId}\n");
        if (bootstrapServers is not null)
        {
            hocon.AppendLine(CultureInfo.InvariantCulture, $"{ClientKeys.Section}.bootstrap.servers = {bootstrapServers.ToHocon()}");
            builder.StartActors((system, _) => StartClient(system, bootstrapServers));
        }
        (string Id, string Kind)[] plugins =
            [(ActorBrokerPersistence.JournalId, "events"), (ActorBrokerPersistence.SnapshotStoreId, "snapshots")];
        foreach (var (id, kind) in plugins)
        {
            if (name is not null) hocon.AppendLine(CultureInfo.InvariantCulture, $"{id}.topic = {$"{name}-{kind}".ToHocon()}");
            if (partitions is not null) hocon.AppendLine(CultureInfo.InvariantCulture, $"{id}.partitions = {partitions}");
        }
        return builder
            .WithJournal(new Journal(), journal)
            .AddHocon(hocon.ToString(), HoconAddMode.Prepend)
            .AddHocon(ActorBrokerPersistence.DefaultConfiguration, HoconAddMode.Append);
    }

    /// <summary>Starts the client, so that a wrong setting stops the program at its start and not at its first persistent actor.</summary>
    private static void StartClient(ActorSystem system, string bootstrapServers)
    {
        if (system.Settings.Setup.Get<ClientSetup>() is not { HasValue: true, Value: var setup }) ActorBrokerClient.Get(system);
        else if (setup.Gateway is not null || setup.Settings["bootstrap.servers"] != bootstrapServers)
            system.Log.Warning("The journal is ignoring {0} because WithActorBroker specifies different brokers", bootstrapServers);
    }

    private sealed class Journal() : JournalOptions(isDefault: true)
    {
        public override string Identifier { get; set; } = "actorbroker";

        protected override Config InternalDefaultConfig =>
            ActorBrokerPersistence.DefaultConfiguration.GetConfig(ActorBrokerPersistence.JournalId);
    }
}
