namespace ActorBroker.Core.Metadata;

/// <summary>The cluster-wide version, as Kafka's <c>metadata.version</c>: it says which events and messages all brokers can read. It only
/// rises, and only when all registered brokers support the new level. <see cref="Controller.VersionGate"/> says what needs which
/// level.</summary>
internal enum MetadataVersion : short
{
    /// <summary>Not known. No cluster has this level.</summary>
    None = 0,

    /// <summary>The releases that had no such version.</summary>
    V1 = 1,

    /// <summary>Voters that change, balancing, and brokers that join again in their process.</summary>
    V2 = 2,

    /// <summary>Topics with a key index. An older leader would ignore conditions, and an older replica would compact events away.</summary>
    V3 = 3,
}

/// <summary>The levels at which a broker's program can run.</summary>
internal readonly record struct MetadataVersions(MetadataVersion Min, MetadataVersion Max)
{
    /// <summary>Of this program.</summary>
    public static readonly MetadataVersions Supported = new(MetadataVersion.V1, MetadataVersion.V3);

    /// <summary>Of a broker that reports none.</summary>
    public static readonly MetadataVersions Unreported = new(MetadataVersion.V1, MetadataVersion.V1);

    public bool Contains(MetadataVersion level) => Min <= level && level <= Max;

    public override string ToString() => Min == Max ? $"{(short)Min}" : $"{(short)Min} to {(short)Max}";
}
