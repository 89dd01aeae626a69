using ActorBroker.Persistence.Events;
using ActorBroker.Persistence.Topics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;

namespace ActorBroker.Persistence.Migration;

/// <summary>One side of a migration.</summary>
/// <param name="Snapshots">Null if the migration copies no snapshots.</param>
internal sealed record MigrationStore(RawJournal Journal, IEventWriter Writer, SnapshotPlugin? Snapshots);

/// <summary>Starts the plugins of a migration. Each journal runs as a second instance, from a copy of its section in which
/// <see cref="RawEventAdapter"/> replaces the application's event adapters. Those would split, drop or convert events on reading, and
/// convert them again on writing.</summary>
internal sealed class MigrationPlugins
{
    private const string Suffix = "-migration";

    private readonly ExtendedActorSystem _system;
    private readonly MigrationOptions _options;
    private readonly PluginCalls _calls;
    private readonly PersistenceExtension _persistence;

    public MigrationPlugins(ExtendedActorSystem system, MigrationOptions options, CancellationToken cancellation)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.Timeout, TimeSpan.Zero);
        _system = system;
        _options = options;
        _calls = new(system, options.Timeout, cancellation);
        _persistence = Akka.Persistence.Persistence.Instance.Apply(system);
        system.Settings.InjectTopLevelFallback(ActorBrokerPersistence.DefaultConfiguration);
    }

    public async Task<MigrationStore> OtherAsync()
    {
        var journalId = CopyJournalSection(_options.JournalId);
        var queriesId = CopySection(_options.ReadJournalId, $"write-plugin = {journalId.ToHocon()}");
        var actor = _persistence.JournalFor(journalId);
        // The read journal of Akka.Persistence.Sql fails unless its journal starts within 5 seconds, so wait for a first response.
        var response = await _calls.AskAsync(actor, static replyTo => new ReplayMessages(1, 0, 0, "migration-probe", replyTo));
        if (response is ReplayMessagesFailure failure)
            throw new IOException($"Can't read from '{_options.JournalId}': {failure.Cause.Message}", failure.Cause);
        var journal = new RawJournal(actor, _system.ReadJournalFor<IReadJournal>(queriesId), _options.ReadJournalId, _calls);
        return new(journal, new PluginWriter(journal, actor, _calls), Snapshots(_options.SnapshotStoreId));
    }

    public MigrationStore ActorBroker()
    {
        var journalId = CopyJournalSection(_options.ActorBrokerJournalId);
        var snapshotsId = _options.SnapshotStoreId is null ? null : _options.ActorBrokerSnapshotStoreId;
        var snapshots = Snapshots(snapshotsId);
        var queries = new ActorBrokerReadJournal(_system, journalId, snapshotsId);
        var journal = new RawJournal(_persistence.JournalFor(journalId), queries, ActorBrokerReadJournal.Identifier, _calls);
        var log = new EventLog(ActorBrokerPersistence.TopicOf(_system, PluginTopic.OfJournal(Section(journalId))));
        return new(journal, new TopicWriter(log, _system, Serializer(), _calls.Cancellation), snapshots);
    }

    public EventComparer Comparer() => new(_system, Serializer(), _options);

    private string? Serializer() => PluginSection.Check(
        _system, Section(_options.ActorBrokerJournalId), ActorBrokerPersistence.JournalId, "akka.persistence.journal-plugin-fallback");

    private SnapshotPlugin? Snapshots(string? id)
    {
        if (id is null) return null;
        Section(id);
        return new(_persistence.SnapshotStoreFor(id), _calls);
    }

    private Config Section(string id) => _system.Settings.Config.HasPath(id) && _system.Settings.Config.GetConfig(id).HasPath("class")
        ? _system.Settings.Config.GetConfig(id)
        : throw new ConfigurationException($"Plugin '{id}' is not configured. Add its section and the plugin's default configuration.");

    private string CopyJournalSection(string id) => CopySection(id, $$"""
        event-adapters.raw = "{{typeof(RawEventAdapter).AssemblyQualifiedName}}"
        event-adapter-bindings { "System.Object" = raw }
        replay-filter.mode = off
        """);

    /// <returns>The id of the copy.</returns>
    private string CopySection(string id, string overrides)
    {
        var copy = new HoconObject();
        foreach (var (key, value) in Section(id).AsEnumerable())
            if (key is not ("event-adapters" or "event-adapter-bindings")) copy.Items[key] = value;
        var root = new HoconValue();
        root.NewValue(copy);
        var section = ConfigurationFactory.ParseString(overrides).WithFallback(new Config(new HoconRoot(root)));
        _system.Settings.InjectTopLevelFallback(section.MoveTo(id + Suffix));
        return id + Suffix;
    }
}

/// <summary>An event as its journal stores it.</summary>
internal sealed record RawEvent(object Payload, string Manifest);

/// <summary>Passes events on unchanged, together with their manifests, which the envelope of a query lacks.</summary>
internal sealed class RawEventAdapter : IReadEventAdapter
{
    public IEventSequence FromJournal(object evt, string manifest) => EventSequence.Single(new RawEvent(evt, manifest ?? ""));
}
