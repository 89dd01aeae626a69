using ActorBroker.Client.Admin;
using ActorBroker.Client.Admin.Applications;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

public sealed partial class AdminClient
{
    /// <summary>Returns the consumer groups and share groups that the user is authorized to describe, sorted by name.</summary>
    public async Task<IReadOnlyList<GroupSummary>> ListGroupsAsync(CancellationToken cancellation = default) =>
        (await _groups.ListAsync(cancellation).ConfigureAwait(false))
        .ConvertAll(group => new GroupSummary(group.GroupId, group.GroupType, group.GroupState));

    /// <summary>Returns the type, state and members of a group.</summary>
    /// <exception cref="KafkaException">The group does not exist (GROUP_ID_NOT_FOUND).</exception>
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

    /// <summary>
    /// Returns the committed offsets of a consumer group, or the start offsets (first unfinished records) of a share group. Partitions
    /// without an offset are omitted.
    /// </summary>
    public async Task<IReadOnlyDictionary<TopicPartition, long>> ListGroupOffsetsAsync(
        string group, CancellationToken cancellation = default) =>
        (await ShareGroupOffsets.FetchAsync(new(_client, group), null, cancellation).ConfigureAwait(false))
        .ToDictionary(offset => offset.Key, offset => offset.Value.Value);

    /// <summary>
    /// Sets the offsets from which an empty group will resume. If the group does not exist, it is created as a consumer group.
    /// </summary>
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

    /// <summary>Deletes a group and its offsets.</summary>
    /// <exception cref="KafkaException">The group has members (NON_EMPTY_GROUP), or does not exist (GROUP_ID_NOT_FOUND).</exception>
    public Task DeleteGroupAsync(string group, CancellationToken cancellation = default) => _groups.DeleteAsync(group, cancellation);

    /// <summary>Returns the sorted IDs of the streams applications that the user is authorized to describe.</summary>
    public async Task<IReadOnlyList<string>> ListStreamsApplicationsAsync(CancellationToken cancellation = default) =>
        await new ApplicationAdmin(_client).ListAsync(cancellation).ConfigureAwait(false);

    /// <summary>Returns the steps of a streams application, with their lag and their internal topics.</summary>
    /// <exception cref="ArgumentException">The application does not exist.</exception>
    public async Task<IReadOnlyList<StreamsStepInfo>> DescribeStreamsApplicationAsync(
        string application, CancellationToken cancellation = default) =>
        await new ApplicationAdmin(_client).DescribeAsync(application, cancellation).ConfigureAwait(false);

    /// <summary>
    /// Deletes the state of the selected steps and all downstream steps, so that they are rebuilt from their inputs on the next startup. If
    /// the call fails partway through, the application can't start until another reset completes.
    /// </summary>
    /// <param name="options">The steps and the mode, or null to reset the whole application.</param>
    /// <exception cref="ArgumentException">The application or step does not exist.</exception>
    /// <exception cref="InvalidOperationException">The application is running, or an input no longer contains the records required for a
    /// rebuild. Nothing was changed.</exception>
    public Task<StreamsResetPlan> ResetStreamsApplicationAsync(
        string application, StreamsResetOptions? options = null, CancellationToken cancellation = default) =>
        new ApplicationAdmin(_client).ResetAsync(application, options ?? new(), cancellation);
}
