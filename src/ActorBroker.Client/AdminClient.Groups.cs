using ActorBroker.Client.Admin;
using ActorBroker.Client.Admin.Applications;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

public sealed partial class AdminClient
{
    /// <summary>The consumer groups and share groups that the user may describe, sorted by their names.</summary>
    public async Task<IReadOnlyList<GroupSummary>> ListGroupsAsync(CancellationToken cancellation = default) =>
        (await _groups.ListAsync(cancellation).ConfigureAwait(false))
        .ConvertAll(group => new GroupSummary(group.GroupId, group.GroupType, group.GroupState));

    /// <summary>Returns the type, state and members of a group.</summary>
    /// <exception cref="KafkaException">There is no such group (GROUP_ID_NOT_FOUND).</exception>
    public async Task<GroupInfo> DescribeGroupAsync(string group, CancellationToken cancellation = default)
    {
        var found = await _groups.DescribeAsync(group, cancellation).ConfigureAwait(false);
        if (found.IsUnknown) throw new KafkaException(ErrorCode.GroupIdNotFound, $"Group '{group}' does not exist");
        var type = found.Consumers is not null ? "consumer"
            : found.Group.ProtocolType == ShareGroupOffsets.GroupType ? ShareGroupOffsets.GroupType
            : "classic";
        return new(group, type, found.Group.GroupState, Array.ConvertAll(found.Group.Members, member => new GroupMemberInfo(
            member.MemberId, member.GroupInstanceId, member.ClientId, member.ClientHost, found.Assignments[member.MemberId])));
    }

    /// <summary>The committed offsets of a consumer group, or the offsets of the first records that a share group has not
    /// finished. Partitions without an offset are left out.</summary>
    public async Task<IReadOnlyDictionary<TopicPartition, long>> ListGroupOffsetsAsync(
        string group, CancellationToken cancellation = default) =>
        (await ShareGroupOffsets.FetchAsync(new(_client, group), null, cancellation).ConfigureAwait(false))
        .ToDictionary(offset => offset.Key, offset => offset.Value.Value);

    /// <summary>Sets the offsets at which a group without members continues. A group that does not exist becomes a consumer
    /// group.</summary>
    /// <exception cref="KafkaException">The group has members (NON_EMPTY_GROUP).</exception>
    public async Task AlterGroupOffsetsAsync(
        string group, Dictionary<TopicPartition, long> offsets, CancellationToken cancellation = default)
    {
        foreach (var offset in offsets.Values) ArgumentOutOfRangeException.ThrowIfNegative(offset, nameof(offsets));
        try
        {
            await ShareGroupOffsets.ChangeAsync(
                new(_client, group), offsets.ToDictionary(each => each.Key, each => new Offset(each.Value)),
                cancellation).ConfigureAwait(false);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.UnknownMemberId) // A consumer group accepts commits only from its members.
        {
            throw new KafkaException(ErrorCode.NonEmptyGroup, cause: e);
        }
    }

    /// <summary>Deletes a group with its offsets.</summary>
    /// <exception cref="KafkaException">The group has members (NON_EMPTY_GROUP), or does not exist (GROUP_ID_NOT_FOUND).</exception>
    public Task DeleteGroupAsync(string group, CancellationToken cancellation = default) => _groups.DeleteAsync(group, cancellation);

    /// <summary>Returns the ids of the streams applications that the user may describe, sorted.</summary>
    public async Task<IReadOnlyList<string>> ListStreamsApplicationsAsync(CancellationToken cancellation = default) =>
        await new ApplicationAdmin(_client).ListAsync(cancellation).ConfigureAwait(false);

    /// <summary>Returns the steps of a streams application, with their lag and their internal topics.</summary>
    /// <exception cref="ArgumentException">There is no such application.</exception>
    public async Task<IReadOnlyList<StreamsStepInfo>> DescribeStreamsApplicationAsync(
        string application, CancellationToken cancellation = default) =>
        await new ApplicationAdmin(_client).DescribeAsync(application, cancellation).ConfigureAwait(false);

    /// <summary>Deletes the state of steps and of all steps downstream of them, so that the next start rebuilds them from their inputs.
    /// If the call fails midway, the application can't start until another reset has completed the work.</summary>
    /// <param name="options">The steps and the mode, or null to reset the whole application.</param>
    /// <exception cref="ArgumentException">There is no such application or step.</exception>
    /// <exception cref="InvalidOperationException">The application is running, or an input no longer has the records that a rebuild
    /// needs. Nothing was changed.</exception>
    public Task<StreamsResetPlan> ResetStreamsApplicationAsync(
        string application, StreamsResetOptions? options = null, CancellationToken cancellation = default) =>
        new ApplicationAdmin(_client).ResetAsync(application, options ?? new(), cancellation);
}
