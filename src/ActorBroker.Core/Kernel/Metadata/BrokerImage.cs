using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Metadata;

/// <summary>The address of a listener for clients.</summary>
/// <param name="Listener">The name of the listener, for example <c>PLAINTEXT</c>.</param>
internal sealed record BrokerEndpoint(string Listener, string Host, int Port);

/// <summary>The identity of a data directory.</summary>
/// <param name="Id">The <c>directory.id</c> of its <c>meta.properties</c>. A new disk gets another id.</param>
/// <param name="Generation">A number that the broker raises in the directory before each registration. A directory with a lower number
/// than the recorded one is an older copy.</param>
internal readonly record struct DirectoryImage(TopicId Id, long Generation);

/// <summary>One registered broker.</summary>
/// <param name="Epoch">The number of this registration. A broker that restarts gets a higher number.</param>
/// <param name="Endpoints">Advertised addresses, one for each listener.</param>
internal sealed record BrokerImage(BrokerId Id, long Epoch, ImmutableArray<BrokerEndpoint> Endpoints, string? Rack)
{
    /// <summary>The id of the broker's process, or 0 if it is not given. It distinguishes a repeated registration from that of another
    /// process with the same broker id.</summary>
    public UInt128 Incarnation { get; init; }

    /// <summary>The levels that the broker's program supports.</summary>
    [Tag(0, Always = true)] public MetadataVersions Versions { get; init; } = MetadataVersions.Unreported;

    /// <summary>The broker's settings that the controller applies, see <see cref="Controller.SharedSettings"/>.</summary>
    [Tag(1)] public ImmutableArray<KeyValuePair<string, string>> Settings { get; init; } = [];

    /// <summary>The broker's data directories (KIP-858).</summary>
    [Tag(2)]
    public ImmutableArray<DirectoryImage> Directories { get; init; } = [];

    /// <summary>True if the broker is unreachable. It is then in no ISR and leads no partition.</summary>
    [Bit(0)] public bool IsFenced { get; init; }

    /// <summary>True if the broker is about to stop. Other replicas take over its partitions, and it gets no new ones.</summary>
    [Bit(1)] public bool IsStopping { get; init; }

    /// <summary>True if the broker is being decommissioned. It gets no new replicas, and serves those that it has.</summary>
    [Bit(2)] public bool IsDraining { get; init; }

    /// <summary>A node with <c>process.roles=controller</c> has no listener for clients, so it gets no replicas, and clients do not see
    /// it.</summary>
    public bool IsOnlyController => Endpoints.IsDefaultOrEmpty;

    /// <summary>True if the broker may lead partitions and be in sync.</summary>
    public bool IsActive => !IsFenced && !IsStopping;

    /// <summary>The address for clients of that listener, or that of the first listener if no listener has that name.</summary>
    public BrokerEndpoint? EndpointFor(string listener)
    {
        foreach (var endpoint in Endpoints)
            if (string.Equals(endpoint.Listener, listener, StringComparison.OrdinalIgnoreCase)) return endpoint;
        return Endpoints.IsDefaultOrEmpty ? null : Endpoints[0];
    }
}
