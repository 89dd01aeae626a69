using ActorBroker.Protocol;

namespace ActorBroker.Core.Metadata;

/// <summary>The end of a voter's journal. The one whose last entry has the higher epoch is newer. With equal epochs, the longer one is
/// newer.</summary>
internal readonly record struct LogTail(Epoch LastEpoch, Offset End)
{
    public bool IsNewerThan(LogTail other) =>
        LastEpoch > other.LastEpoch || (LastEpoch == other.LastEpoch && End > other.End);
}
