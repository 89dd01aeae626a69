using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Metadata;

/// <summary>The committed voters as the metadata have them, for the brokers that do not store the journal.</summary>
/// <param name="Voters">The voters, or empty if no controller has recorded them yet.</param>
/// <param name="Awaited">The brokers that <c>controller.quorum.voters</c> named and the journal lacked when the voters were first recorded,
/// as after a recovery. The controller adds each of these brokers when that broker serves.</param>
/// <param name="At">The end of the journal when the voters were recorded.</param>
[BrokerStructure]
internal sealed partial record RecordedVoters(ImmutableArray<VoterAddress> Voters, ImmutableArray<BrokerId> Awaited, LogTail At)
{
    public static readonly RecordedVoters None = new([], [], new LogTail(Epoch.None, Offset.Zero));

    /// <summary>Returns the value that the controller must record next.</summary>
    /// <param name="voters">The committed voters of the journal.</param>
    /// <returns>Null if this record is still correct.</returns>
    public RecordedVoters? Next(ImmutableArray<VoterAddress> voters, ImmutableArray<BrokerId> configured, LogTail at) =>
        voters.SequenceEqual(Voters) ? null
            : new(voters, [.. (Voters.IsEmpty ? configured : Awaited).Except(voters.Select(v => v.Id))], at);
}
