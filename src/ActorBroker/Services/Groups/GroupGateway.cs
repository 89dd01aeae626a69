using ActorBroker.Coordinators;
using ActorBroker.Core;
using ActorBroker.Core.Groups;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Groups;

/// <summary>Sends requests to the groups that this broker coordinates, and rejects those for other groups.</summary>
internal sealed class GroupGateway(BrokerId self, MetadataCache metadata, LocalCoordinators coordinators, WorkPool? pool = null)
{
    public LocalCoordinators Coordinators => coordinators;

    public bool Exists(TopicPartition partition) => metadata.Current.Partition(partition) is not null;

    /// <returns>Empty if no topic has this id.</returns>
    public string NameOf(TopicId topic) => metadata.Current.Topic(topic)?.Name ?? "";

    /// <returns><see cref="TopicId.None"/> if the topic does not exist.</returns>
    public TopicId IdOf(string topic) => metadata.Current.Topic(topic)?.Id ?? TopicId.None;

    /// <param name="closed">Is cancelled when the client's connection closes.</param>
    public Task<GroupReply> CallAsync(string group, Func<Ticket, GroupInput> input, CancellationToken closed)
    {
        var call = new GroupCall(group, input, pool);
        Send(call);
        return call.Reply.WaitAsync(closed);
    }

    /// <param name="read">Runs in the group's actor. Its argument is null if the group does not exist.</param>
    public Task<(ErrorCode Error, T? Value)> ReadAsync<T>(string group, Func<Group?, T> read, CancellationToken closed)
    {
        var query = new GroupQuery<T>(group, read, pool);
        Send(query);
        return query.Answer.WaitAsync(closed);
    }

    /// <returns>All groups that this broker coordinates, and an error if some are not loaded yet.</returns>
    public async Task<(ErrorCode Error, GroupListing[] Groups)> ListAsync(CancellationToken closed)
    {
        var queries = coordinators.SendToAll(() => new ListGroupsQuery(pool), self, metadata);
        var answers = await Task.WhenAll(queries.Select(query => query.Answer)).WaitAsync(closed).ConfigureAwait(false);
        var error = answers.All(each => each.Error is ErrorCode.None) ? ErrorCode.None : ErrorCode.CoordinatorLoadInProgress;
        return (error, [.. answers.SelectMany(each => each.Groups)]);
    }

    private void Send(GroupRequest request)
    {
        var error = coordinators.Find(request.Group, self, metadata, out var coordinator);
        if (error == ErrorCode.None) coordinator.Tell(request, ActorRefs.NoSender);
        else request.Refuse(error);
    }
}
