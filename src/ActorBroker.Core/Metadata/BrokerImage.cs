using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Metadata;

/// <summary>The address of a listener for clients.</summary>
/// <param name="Listener">Its name, for example <c>PLAINTEXT</c>.</param>
internal sealed record BrokerEndpoint(string Listener, string Host, int Port);

/// <summary>One registered broker.</summary>
/// <param name="Epoch">Number of this registration: a broker that starts again gets a higher one.</param>
/// <param name="Endpoints">Advertised addresses, one for each listener.</param>
internal sealed record BrokerImage(BrokerId Id, long Epoch, ImmutableArray<BrokerEndpoint> Endpoints, string? Rack)
{
    /// <summary>Identifies the broker's process, so that a repeated registration differs from one of another process with the same id; 0:
    /// not given.</summary>
    public UInt128 Incarnation { get; init; }

    /// <summary>The levels that the broker's program supports.</summary>
    [Tag(0, Always = true)] public MetadataVersions Versions { get; init; } = MetadataVersions.Unreported;

    /// <summary>The broker's settings that the controller applies, see <see cref="Controller.SharedSettings"/>.</summary>
    [Tag(1)] public ImmutableArray<KeyValuePair<string, string>> Settings { get; init; } = [];

    /// <summary>Unreachable: it is in no ISR and leads no partition.</summary>
    [Bit(0)] public bool IsFenced { get; init; }

    /// <summary>About to stop: other replicas take over its partitions, and it gets no new ones.</summary>
    [Bit(1)] public bool IsStopping { get; init; }

    /// <summary>Being decommissioned: it gets no new replicas, and serves those that it has.</summary>
    [Bit(2)] public bool IsDraining { get; init; }

    /// <summary>A node with <c>process.roles=controller</c> has no listener for clients, so it gets no replicas, and clients do not see
    /// it.</summary>
    public bool IsOnlyController => Endpoints.IsDefaultOrEmpty;

    /// <summary>It may lead partitions and be in sync.</summary>
    public bool IsActive => !IsFenced && !IsStopping;

    /// <summary>The address for clients of that listener; of the first listener, if there is none with that name.</summary>
    public BrokerEndpoint? EndpointFor(string listener)
    {
        foreach (var endpoint in Endpoints)
            if (string.Equals(endpoint.Listener, listener, StringComparison.OrdinalIgnoreCase)) return endpoint;
        return Endpoints.IsDefaultOrEmpty ? null : Endpoints[0];
    }
}
