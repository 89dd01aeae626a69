using ActorBroker.Coordinators;
using ActorBroker.Core;
using ActorBroker.Core.Groups;
using ActorBroker.Protocol;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Groups;

/// <summary>A request to one group. The group's actor completes its task, so the caller needs neither a thread nor an actor while a join
/// waits.</summary>
internal abstract class GroupRequest(string group) : ICoordinatorRequest
{
    public string Group { get; } = group;

    /// <summary>Answers with an error, because the coordinator is loading its groups, or another broker coordinates them.</summary>
    public abstract void Refuse(ErrorCode error);

    void ICoordinatorRequest.Refuse(ErrorCode error, IActorRef sender) => Refuse(error);
}

/// <summary>A request that may change the group.</summary>
internal sealed class GroupCall(string group, Func<Ticket, GroupInput> input, WorkPool? pool = null) : GroupRequest(group)
{
    private readonly Promise<GroupReply> _reply = new(pool);

    public Task<GroupReply> Reply => _reply.Task;

    public GroupInput InputFor(Ticket ticket) => input(ticket);

    public void Complete(GroupReply reply) => _reply.Set(reply);

    public override void Refuse(ErrorCode error) => Complete(new GroupReply.Refused(error));
}

/// <summary>A request that only reads the group.</summary>
internal abstract class GroupQuery(string group) : GroupRequest(group)
{
    /// <param name="group">The group, or null if it does not exist. It belongs to its actor, so the query must not keep it.</param>
    public abstract void Read(Group? group);
}

/// <inheritdoc cref="GroupQuery"/>
internal sealed class GroupQuery<T>(string group, Func<Group?, T> read, WorkPool? pool = null) : GroupQuery(group)
{
    private readonly Promise<(ErrorCode, T?)> _answer = new(pool);

    public Task<(ErrorCode Error, T? Value)> Answer => _answer.Task;

    public override void Read(Group? group) => _answer.Set((ErrorCode.None, read(group)));

    public override void Refuse(ErrorCode error) => _answer.Set((error, default));
}

/// <summary>Asks a coordinator for all its groups.</summary>
internal sealed class ListGroupsQuery(WorkPool? pool = null) : ICoordinatorRequest
{
    private readonly Promise<(ErrorCode, GroupListing[])> _answer = new(pool);

    public Task<(ErrorCode Error, GroupListing[] Groups)> Answer => _answer.Task;

    public void Complete(IEnumerable<GroupListing> groups) => _answer.Set((ErrorCode.None, [.. groups]));

    public void Refuse(ErrorCode error, IActorRef sender) => _answer.Set((error, []));
}
