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
internal sealed record MigrationStore(RawJournal Journal, IEventWriter Writer, SnapshotPlugin? Snapshots)
{
    /// <summary>The topics that get their configs once the target has been checked.</summary>
    public IReadOnlyList<KeyedTopic> Topics { get; init; } = [];

    /// <summary>The other plugin's older snapshots were not written by a migration, so an export leaves them.</summary>
    public bool KeepsOlderSnapshots { get; init; }
}

/// <summary>Starts the plugins of a migration. Each journal runs as a second instance, from a copy of its section in which
/// <see cref="RawEventAdapter"/> replaces the application's event adapters. Those would split, drop or convert events on reading, and
/// convert them again on writing.</summary>
internal sealed class MigrationPlugins
{
    private readonly ExtendedActorSystem _system;
    private readonly MigrationOptions _options;
    private readonly PluginCalls _calls;
    private readonly PersistenceExtension _persistence;

    public MigrationPlugins(ExtendedActorSystem system, MigrationOptions options, CancellationToken cancellation)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.Timeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.PageSize, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.PageSize, 10_000);
        _system = system;
        _options = options;
        _calls = new(system, options.Timeout, cancellation);
        _persistence = Akka.Persistence.Persistence.Instance.Apply(system);
        system.Settings.InjectTopLevelFallback(ActorBrokerPersistence.DefaultConfiguration);
    }

    /// <param name="access">Applies if the other plugins are ActorBroker's too.</param>
    public async Task<MigrationStore> OtherAsync(TopicAccess access)
    {
        var journalId = CopyJournalSection(_options.JournalId, access);
        var queriesId = CopySection(_options.ReadJournalId, access, $"write-plugin = {journalId.ToHocon()}");
        var actor = _persistence.JournalFor(journalId);
        // The read journal of Akka.Persistence.Sql fails unless its journal starts within 5 seconds, so wait for a first response.
        var response = await _calls.AskAsync(actor, static replyTo => new ReplayMessages(1, 0, 0, "migration-probe", replyTo));
        if (response is ReplayMessagesFailure failure)
            throw new IOException($"Can't read from '{_options.JournalId}': {failure.Cause.Message}", failure.Cause);
        var journal = new RawJournal(actor, _system.ReadJournalFor<IReadJournal>(queriesId), _options.ReadJournalId, _calls);
        var snapshots = Snapshots(_options.SnapshotStoreId, access);
        return new(journal, new PluginWriter(journal, actor, _calls), snapshots) { KeepsOlderSnapshots = true };
    }

    /// <param name="access">Applies to reading. Events and snapshots are written with the application's settings.</param>
    public MigrationStore ActorBroker(TopicAccess access)
    {
        var journalId = CopyJournalSection(_options.ActorBrokerJournalId, access);
        var snapshotsId = _options.SnapshotStoreId is null ? null : _options.ActorBrokerSnapshotStoreId;
        var queries = new ActorBrokerReadJournal(_system, journalId, snapshotsId is null ? null : CopySection(snapshotsId, access));
        var journal = new RawJournal(_persistence.JournalFor(journalId), queries, ActorBrokerReadJournal.Identifier, _calls);
        List<KeyedTopic> topics = [ActorBrokerPersistence.TopicOf(_system, PluginTopic.OfJournal(Section(_options.ActorBrokerJournalId)))];
        if (snapshotsId is not null) topics.Add(ActorBrokerPersistence.TopicOf(_system, PluginTopic.OfSnapshots(Section(snapshotsId))));
        var writer = new TopicWriter(new(topics[0]), _system, Serializer(), _calls.Cancellation);
        return new(journal, writer, Snapshots(snapshotsId, access)) { Topics = topics };
    }

    public EventComparer Comparer()
    {
        var events = Equality(_options.ActorBrokerJournalId, _options.JournalId);
        var snapshots = _options.SnapshotStoreId is { } id ? Equality(_options.ActorBrokerSnapshotStoreId, id) : events;
        return new(events, snapshots, _options);
    }

    private Func<object, object, bool> Equality(string ours, string other) => _options.PayloadComparer is { } custom
        ? custom.Equals
        : new PayloadEquality(_system, Section(ours).GetString("serializer"), Section(other).GetString("serializer")).AreEqual;

    private string? Serializer() => PluginSection.Check(
        _system, Section(_options.ActorBrokerJournalId), ActorBrokerPersistence.JournalId, "akka.persistence.journal-plugin-fallback");

    private SnapshotPlugin? Snapshots(string? id, TopicAccess access)
    {
        if (id is null) return null;
        var readerId = HasTopic(id) ? CopySection(id, access) : id;
        return new(_persistence.SnapshotStoreFor(readerId), _persistence.SnapshotStoreFor(id), _calls);
    }

    private bool HasTopic(string id) =>
        Type.GetType(Section(id).GetString("class")) is { } type
        && (type == typeof(ActorBrokerJournal) || type == typeof(ActorBrokerSnapshotStore));

    private Config Section(string id) => _system.Settings.Config.HasPath(id) && _system.Settings.Config.GetConfig(id).HasPath("class")
        ? _system.Settings.Config.GetConfig(id)
        : throw new ConfigurationException($"Plugin '{id}' is not configured. Add its section and the plugin's default configuration.");

    private string CopyJournalSection(string id, TopicAccess access) => CopySection(id, access, $$"""
        event-adapters.raw = "{{typeof(RawEventAdapter).AssemblyQualifiedName}}"
        event-adapter-bindings { "System.Object" = raw }
        replay-filter.mode = off
        """);

    /// <returns>The id of the copy.</returns>
    private string CopySection(string id, TopicAccess access, string overrides = "")
    {
        var copyId = $"{id}-migration-{access}";
        if (HasTopic(id)) overrides += $"\n{PluginTopic.AccessKey} = {access}";
        var copy = new HoconObject();
        foreach (var (key, value) in Section(id).AsEnumerable())
            if (key is not ("event-adapters" or "event-adapter-bindings")) copy.Items[key] = value;
        var root = new HoconValue();
        root.NewValue(copy);
        var section = ConfigurationFactory.ParseString(overrides).WithFallback(new Config(new HoconRoot(root)));
        _system.Settings.InjectTopLevelFallback(section.MoveTo(copyId));
        return copyId;
    }
}

/// <summary>An event as its journal stores it.</summary>
internal sealed record RawEvent(object Payload, string Manifest);

/// <summary>Passes events on unchanged, together with their manifests, which the envelope of a query lacks.</summary>
internal sealed class RawEventAdapter : IReadEventAdapter
{
    public IEventSequence FromJournal(object evt, string manifest) => EventSequence.Single(new RawEvent(evt, manifest ?? ""));
}
