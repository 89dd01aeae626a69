namespace ActorBroker.Core.Metadata;

/// <summary>
/// The cluster-wide feature level, like Kafka's <c>metadata.version</c>. It determines which events and messages every broker can read. It
/// can only increase, and only when all registered brokers support the new level. <see cref="Controller.VersionGate"/> lists the level that
/// each feature requires.
/// </summary>
internal enum MetadataVersion : short
{
    /// <summary>The level is unknown. No cluster has this level.</summary>
    None = 0,

    /// <summary>The level of the releases that had no such version.</summary>
    V1 = 1,

    /// <summary>This level adds changes of the voters, balancing, and brokers that rejoin without a restart of their process.</summary>
    V2 = 2,

    /// <summary>This level adds topics with a key index. An older leader would ignore conditions, and an older replica would compact events
    /// away. It also adds sinks, which an older leader would not run.</summary>
    V3 = 3,

    /// <summary>This level adds queues, exchanges without a topic, and bindings to both, which AMQP's clients need.</summary>
    V4 = 4,

    /// <summary>This level adds the health of partitions: log comparison, repair between replicas, and records of data loss.</summary>
    V5 = 5,

    /// <summary>This level adds topic kinds, sinks and bindings as metadata objects, and the position store with its deltas.</summary>
    V6 = 6,

    /// <summary>This level adds priorities, byte limits and exact length limits of queues, and their management.</summary>
    V7 = 7,
}

/// <summary>The levels at which a broker's program can run.</summary>
internal readonly record struct MetadataVersions(MetadataVersion Min, MetadataVersion Max)
{
    /// <summary>The levels that this release supports.</summary>
    public static readonly MetadataVersions Supported = new(MetadataVersion.V1, MetadataVersion.V7);

    /// <summary>The levels of a broker that reports none.</summary>
    public static readonly MetadataVersions Unreported = new(MetadataVersion.V1, MetadataVersion.V1);

    public bool Contains(MetadataVersion level) => Min <= level && level <= Max;

    public override string ToString() => Min == Max ? $"{(short)Min}" : $"{(short)Min} to {(short)Max}";
}
