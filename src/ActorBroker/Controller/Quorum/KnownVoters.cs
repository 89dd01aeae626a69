using System.Collections.Immutable;
using ActorBroker.Core.Quorum;

namespace ActorBroker.Controller.Quorum;

/// <summary>The voters as far as this broker knows them; see <see cref="RecordedVoters.Known"/>. Any thread reads them. Only
/// <see cref="QuorumVoterActor"/> sets those of its log, and only <see cref="VotersFile"/> those of the metadata.</summary>
/// <param name="configured"><c>controller.quorum.voters</c>.</param>
internal sealed class KnownVoters(ImmutableArray<VoterAddress> configured)
{
    private volatile OwnLog _own = new(null, default);
    private volatile RecordedVoters _recorded = RecordedVoters.None;

    private sealed record OwnLog(VoterSet? Voters, LogTail Tail);

    /// <summary>Empty: a new broker that has only <c>controller.quorum.bootstrap.servers</c>.</summary>
    public ImmutableArray<VoterAddress> Current
    {
        get
        {
            var own = _own;
            return _recorded.Known(own.Voters, own.Tail, configured);
        }
    }

    /// <summary>From the newest metadata that this broker has had, also in an earlier process.</summary>
    public RecordedVoters Recorded { get => _recorded; set => _recorded = value; }

    public void SetOwnLog(VoterSet? voters, LogTail tail) => _own = new(voters, tail);
}
