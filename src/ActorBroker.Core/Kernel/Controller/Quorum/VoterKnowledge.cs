using System.Collections.Immutable;
using ActorBroker.Core.Metadata;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>Chooses between the voters in a broker's own journal and those in the metadata.</summary>
internal static class VoterKnowledge
{
    /// <summary>Returns the voters that one broker knows: those of its own log, committed or not, unless the record is newer. If neither
    /// has voters, the configured voters apply.</summary>
    /// <param name="own">The newest voters in the broker's log, or null if the broker has no journal.</param>
    /// <param name="ownTail">The end of that log.</param>
    public static ImmutableArray<VoterAddress> Known(
        this RecordedVoters recorded, VoterSet? own, LogTail ownTail, ImmutableArray<VoterAddress> configured) =>
        own is not null && !recorded.At.IsNewerThan(ownTail) ? own.Addresses([.. configured, .. recorded.Voters])
        : recorded.Voters.IsEmpty ? configured
        : recorded.Voters;
}
