using System.Collections.Immutable;
using ActorBroker.Coordinators;
using ActorBroker.Core.Shares;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;

namespace ActorBroker.Shares;

/// <summary>A message to or from the coordinator of share groups.</summary>
[MessageFamily]
internal partial interface IShareMessage;

/// <summary>The messages between the leader of a topic's partition and the coordinator that stores its deliveries, which may be on another
/// broker.</summary>
internal static class ShareMessages
{
    /// <summary>A message to the coordinator of a group.</summary>
    public interface IForGroup : IShareMessage, ICoordinatorRequest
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

    /// <summary>A starting leader reads the state. From now on, no earlier leader can write. The answer is
    /// <see cref="StateRead"/>.</summary>
    [Message("read")]
    public sealed record ReadState(ShareKey Key, Epoch LeaderEpoch) : IForGroup
    {
        public string Group => Key.Group;
    }

    /// <param name="State">The state, or null if the group has not read this partition yet.</param>
    [Message("was-read")]
    public sealed record StateRead(ErrorCode Error, StoredShare? State) : IShareMessage;

    /// <summary>A leader stores the state. The answer is <see cref="StateWritten"/>.</summary>
    /// <param name="Id">The number of the write, which the answer repeats.</param>
    /// <param name="IsNew">True if the coordinator had no state. A coordinator without a state refuses other writes, because an
    /// administrator has deleted the state.</param>
    [Message("write")]
    public sealed record WriteState(ShareKey Key, long Id, StoredShare State, bool IsNew) : IForGroup
    {
        public string Group => Key.Group;
    }

    [Message("written")]
    public sealed record StateWritten(ErrorCode Error, long Id = 0) : IShareMessage;

    /// <summary>Lists the states of a group. The answer is <see cref="StatesListed"/>.</summary>
    [Message("list")]
    public sealed record ListStates(string Group) : IForGroup;

    [Message("listed")]
    public sealed record StatesListed(ErrorCode Error, ImmutableArray<ListedState> States) : IShareMessage;

    /// <param name="Start">The first record that is not done.</param>
    public readonly record struct ListedState(TopicId Topic, int Partition, Offset Start, Epoch LeaderEpoch);

    /// <summary>An administrator sets where the group starts, or deletes its state. The answer is <see cref="StateWritten"/>.</summary>
    [Message("replace")]
    public sealed record ReplaceStates(string Group, ImmutableArray<NewStart> Starts) : IForGroup;

    /// <param name="Start">The new start offset, or none to delete the state.</param>
    public readonly record struct NewStart(TopicId Topic, int Partition, Offset Start);
}
