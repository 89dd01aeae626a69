using ActorBroker.Protocol;

namespace ActorBroker.Groups;

/// <summary>The state that a share group has outside of its coordinator, which must be deleted with the group.</summary>
internal interface IShareGroupState
{
    /// <summary>Deletes the group's state if it is an empty share group, and does nothing for any other group.</summary>
    Task<ErrorCode> DeleteAllAsync(string group, CancellationToken closed);
}
