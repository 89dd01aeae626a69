using System.Collections.Immutable;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller;

/// <summary>Commands about the voters. <see cref="QuorumCandidate"/> decides the first three, because the voters are a state of
/// the journal.</summary>
internal abstract partial record ControllerCommand
{
    [Message("describe-quorum")]
    public sealed record DescribeQuorum : ControllerCommand
    {
        /// <param name="Status">The status, or null after an error.</param>
        [Message("describe-quorum")]
        public sealed record Answer(ApiResult Result, QuorumStatus? Status) : ControllerResponse;
    }

    /// <summary>Makes a serving broker a voter, at the address from which its heartbeats come.</summary>
    /// <param name="Listeners">The addresses at which the sender expects the broker. The list may be empty.</param>
    [Message("add-voter")]
    public sealed record AddVoter(BrokerId Broker, ImmutableArray<VoterAddress> Listeners) : ControllerCommand
    {
        [Message("add-voter")]
        public sealed record Answer(VoterOutcome Outcome) : ControllerResponse;
    }

    /// <param name="Disk">The id of the voter's disk, or 0 for any disk.</param>
    [Message("remove-voter")]
    public sealed record RemoveVoter(BrokerId Broker, UInt128 Disk) : ControllerCommand
    {
        [Message("remove-voter")]
        public sealed record Answer(VoterOutcome Outcome) : ControllerResponse;
    }

    /// <summary>Copies the committed voters into the metadata. Only the controller itself issues it.</summary>
    [NotSent]
    public sealed record RecordVoters(RecordedVoters Voters) : ControllerCommand
    {
        [NotSent]
        public sealed record Answer : ControllerResponse;
    }
}
