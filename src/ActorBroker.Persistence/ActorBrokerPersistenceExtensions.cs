using System.Globalization;
using System.Text;
using ActorBroker.Client;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence.Hosting;

namespace ActorBroker.Persistence;

/// <summary>Adds ActorBroker's journal, snapshot store and queries to Akka.Hosting.</summary>
public static class ActorBrokerPersistenceExtensions
{
    /// <summary>Makes ActorBroker the default journal and snapshot store of the actor system.</summary>
    /// <param name="builder">The builder of the program's actor system.</param>
    /// <param name="bootstrapServers">Addresses of some brokers, HOST:PORT separated by commas. Null: the plugins connect as
    /// <c>WithActorBroker</c> or the section <c>actorbroker.client</c> says, which can also be a broker in this process.</param>
    /// <param name="name">The topics are NAME-events and NAME-snapshots. Programs that share a cluster need different names. Null: as the
    /// configuration says, by default <c>akka</c>.</param>
    /// <param name="partitions">Of both topics. It can't change later. Null: as the configuration says, by default 1.</param>
    /// <param name="journal">Adds event adapters or a health check.</param>
    /// <returns>The same builder.</returns>
    public static AkkaConfigurationBuilder WithActorBrokerPersistence(
        this AkkaConfigurationBuilder builder, string? bootstrapServers = null, string? name = null, int? partitions = null,
        Action<AkkaPersistenceJournalBuilder>? journal = null)
    {
        if (bootstrapServers is not null) builder.WithActorBroker(bootstrapServers);
        var hocon = new StringBuilder($"akka.persistence.snapshot-store.plugin = {ActorBrokerPersistence.SnapshotStoreId}\n");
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

    private sealed class Journal() : JournalOptions(isDefault: true)
    {
        public override string Identifier { get; set; } = "actorbroker";

        protected override Config InternalDefaultConfig =>
            ActorBrokerPersistence.DefaultConfiguration.GetConfig(ActorBrokerPersistence.JournalId);
    }
}
