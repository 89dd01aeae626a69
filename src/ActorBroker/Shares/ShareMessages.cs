using System.Collections.Immutable;
using ActorBroker.Coordinators;
using ActorBroker.Core.Shares;
using ActorBroker.Protocol;
using Akka.Actor;

namespace ActorBroker.Shares;

/// <summary>The messages between the leader of a topic's partition and the coordinator that stores its deliveries, which may be on another
/// broker. <see cref="ShareSerializer"/> writes them.</summary>
internal static class ShareMessages
{
    /// <summary>A message to the coordinator of a group.</summary>
    public interface IForGroup : ICoordinatorRequest
    {
        string Group { get; }

        void ICoordinatorRequest.Refuse(ErrorCode error, IActorRef sender) => sender.Tell(this switch
        {
            ReadState => new StateRead(error, null),
            ListStates => new StatesListed(error, []),
            WriteState write => new StateWritten(error, write.Id),
            _ => new StateWritten(error),
        });
    }

    /// <summary>A leader starts. From now on, no earlier leader can write. Answered by <see cref="StateRead"/>.</summary>
    public sealed record ReadState(ShareKey Key, Epoch LeaderEpoch) : IForGroup
    {
        public string Group => Key.Group;
    }

    /// <param name="State">Null: the group has not read this partition yet.</param>
    public sealed record StateRead(ErrorCode Error, StoredShare? State);

    /// <summary>Answered by <see cref="StateWritten"/>.</summary>
    /// <param name="Id">The answer has it too.</param>
    /// <param name="IsNew">The coordinator had no state. Without one, it refuses other writes: an administrator has deleted the state.</param>
    public sealed record WriteState(ShareKey Key, long Id, StoredShare State, bool IsNew) : IForGroup
    {
        public string Group => Key.Group;
    }

    public sealed record StateWritten(ErrorCode Error, long Id = 0);

    /// <summary>Answered by <see cref="StatesListed"/>.</summary>
    public sealed record ListStates(string Group) : IForGroup;

    public sealed record StatesListed(ErrorCode Error, ImmutableArray<ListedState> States);

    /// <param name="Start">The first record that is not done.</param>
    public readonly record struct ListedState(TopicId Topic, int Partition, Offset Start, Epoch LeaderEpoch);

    /// <summary>An administrator sets where the group starts, or deletes its state. Answered by <see cref="StateWritten"/>.</summary>
    public sealed record ReplaceStates(string Group, ImmutableArray<NewStart> Starts) : IForGroup;

    /// <param name="Start">None: delete the state.</param>
    public readonly record struct NewStart(TopicId Topic, int Partition, Offset Start);
}
