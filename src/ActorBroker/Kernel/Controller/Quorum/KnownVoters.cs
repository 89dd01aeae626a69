using System.Collections.Immutable;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Controller.Quorum;

/// <summary>The voters as far as this broker knows them; see <see cref="VoterKnowledge.Known"/>. Any thread may read them. Only
/// <see cref="QuorumVoterActor"/> sets the voters of its log, and only <see cref="VotersFile"/> sets the voters of the metadata.</summary>
/// <param name="configured">The voters of <c>controller.quorum.voters</c>.</param>
internal sealed class KnownVoters(BrokerId self, ImmutableArray<VoterAddress> configured)
{
    private volatile OwnLog _own = new(null, default);
    private volatile RecordedVoters _recorded = RecordedVoters.None;

    private sealed record OwnLog(VoterSet? Voters, LogTail Tail);

    /// <summary>The voters' addresses. A new broker with only <c>controller.quorum.bootstrap.servers</c> knows none.</summary>
    public ImmutableArray<VoterAddress> Current => [.. Stored.Select(Locate)];

    private ImmutableArray<VoterAddress> Stored
    {
        get
        {
            var own = _own;
            return _recorded.Known(own.Voters, own.Tail, configured);
        }
    }

    /// <summary>The voters of the newest metadata that this broker has received, in this process or an earlier process.</summary>
    public RecordedVoters Recorded { get => _recorded; set => _recorded = value; }

    /// <summary>Returns the address of a voter. If this broker is configured at another address than its disk has stored, the disk was
    /// moved or copied, for example into a test cluster. Then only the configuration counts, because the stored addresses may be another
    /// cluster's.</summary>
    public VoterAddress Locate(VoterAddress voter) =>
        Configured(self) is { IsKnown: true } here && Stored.Any(stored => stored.Id == self && stored.IsKnown && stored != here)
            ? Configured(voter.Id)
            : voter;

    public void SetOwnLog(VoterSet? voters, LogTail tail) => _own = new(voters, tail);

    private VoterAddress Configured(BrokerId voter) => configured.FirstOrDefault(known => known.Id == voter) ?? VoterAddress.Unknown(voter);
}
