using System.Collections.Immutable;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Protocol;

namespace ActorBroker.Controller.Quorum;

/// <summary>The voters as far as this broker knows them; see <see cref="RecordedVoters.Known"/>. Any thread reads them. Only
/// <see cref="QuorumVoterActor"/> sets those of its log, and only <see cref="VotersFile"/> those of the metadata.</summary>
/// <param name="configured"><c>controller.quorum.voters</c>.</param>
internal sealed class KnownVoters(BrokerId self, ImmutableArray<VoterAddress> configured)
{
    private volatile OwnLog _own = new(null, default);
    private volatile RecordedVoters _recorded = RecordedVoters.None;

    private sealed record OwnLog(VoterSet? Voters, LogTail Tail);

    /// <summary>Empty: a new broker that has only <c>controller.quorum.bootstrap.servers</c>.</summary>
    public ImmutableArray<VoterAddress> Current => [.. Stored.Select(Locate)];

    private ImmutableArray<VoterAddress> Stored
    {
        get
        {
            var own = _own;
            return _recorded.Known(own.Voters, own.Tail, configured);
        }
    }

    /// <summary>From the newest metadata that this broker has had, also in an earlier process.</summary>
    public RecordedVoters Recorded { get => _recorded; set => _recorded = value; }

    /// <summary>Where a voter is asked. If this broker is configured at another address than its disk has stored, the disk was moved or
    /// copied, for example into a cluster for tests. Then only the configuration counts, because the stored addresses may be another
    /// cluster's.</summary>
    public VoterAddress Locate(VoterAddress voter) =>
        Configured(self) is { IsKnown: true } here && Stored.Any(stored => stored.Id == self && stored.IsKnown && stored != here)
            ? Configured(voter.Id)
            : voter;

    public void SetOwnLog(VoterSet? voters, LogTail tail) => _own = new(voters, tail);

    private VoterAddress Configured(BrokerId voter) => configured.FirstOrDefault(known => known.Id == voter) ?? VoterAddress.Unknown(voter);
}
