using System.Collections.Immutable;
using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Groups;
using ActorBroker.Metadata;
using ActorBroker.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;
using static ActorBroker.Positions.PositionMessages;

namespace ActorBroker.Shares.Handlers;

/// <summary>Reads and changes where share groups start, for administrators.</summary>
internal sealed class ShareOffsets(PositionStore positions, GroupGateway groups, MetadataCache metadata) : IShareGroupState
{
    /// <summary>The metadata in which a request looks up the names of topics.</summary>
    public MetadataImage Image => metadata.Current;

    public Task<GroupPositionsListed> ListAsync(string group) =>
        positions.AskAsync(new ListGroupPositions(group), static error => new GroupPositionsListed(error, []));

    /// <inheritdoc cref="PositionStore.FindLogEndsAsync"/>
    public Task<Dictionary<TopicIdPartition, Offset>> FindLogEndsAsync(IEnumerable<GroupPosition> states) =>
        positions.FindLogEndsAsync(states.Select(state => new TopicIdPartition(state.Topic, state.Partition)));

    /// <summary>Only the offsets of a share group without members can be changed, because members would still get records from the old
    /// offsets.</summary>
    public async Task<ErrorCode> CheckEmptyAsync(string group, CancellationToken closed)
    {
        var (error, found) = await groups.ReadAsync(group, each => each?.DescribeShares(), closed).ConfigureAwait(false);
        return error is not ErrorCode.None ? error
            : found is null ? ErrorCode.GroupIdNotFound
            : found.State is GroupState.Empty ? ErrorCode.None
            : ErrorCode.NonEmptyGroup;
    }

    /// <summary>Like <see cref="CheckEmptyAsync"/>, but creates the share group if no group has this id.</summary>
    public async Task<ErrorCode> EnsureEmptyAsync(string group, CancellationToken closed) => group.Length == 0
        ? ErrorCode.InvalidGroupId
        : (await groups.CallAsync(group, ticket => new GroupInput.EnsureEmptyShareGroup(ticket), closed).ConfigureAwait(false)).Error;

    public async Task<ErrorCode> ReplaceAsync(string group, ImmutableArray<NewStart> starts) => starts.IsEmpty
        ? ErrorCode.None
        : (await positions.AskAsync(new ReplaceGroupPositions(group, starts), static error => new PositionWritten(error))
            .ConfigureAwait(false)).Error;

    public async Task<ErrorCode> DeleteAllAsync(string group, CancellationToken closed)
    {
        // The group itself refuses the deletion.
        if (await CheckEmptyAsync(group, closed).ConfigureAwait(false) is not ErrorCode.None) return ErrorCode.None;
        var listed = await ListAsync(group).ConfigureAwait(false);
        return listed.Error is not ErrorCode.None
            ? listed.Error
            : await ReplaceAsync(group, [.. listed.Positions.Select(state => new NewStart(state.Topic, state.Partition, Offset.None))])
                .ConfigureAwait(false);
    }
}

internal sealed class DescribeShareGroupOffsetsHandler(ShareOffsets offsets)
    : ApiHandler<DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse>
{
    private const short FirstVersionWithLag = 1;

    protected override Rule Permissions => new Rule(none: new([]))
        .Parts(
            Permission.DescribeGroup, request => request.Groups, (group, _) => group.GroupId, (_, groups) => new(groups),
            (response, refused, need) => response with
            {
                Groups = [.. response.Groups, .. refused.Select(group =>
                    new DescribeShareGroupOffsetsResponse.Group(group.GroupId, [], need.Error, need.Message))],
            })
        .Hides(Permission.DescribeTopic, (_, response, access) => response with
        {
            Groups = Array.ConvertAll(response.Groups, group =>
                group with { Topics = Array.FindAll(group.Topics, topic => access.May(Permission.DescribeTopic, topic.TopicName)) }),
        });

    protected override DescribeShareGroupOffsetsRequest WithoutRepeats(DescribeShareGroupOffsetsRequest request) => request with
    {
        Groups = RequestDuplicates.Merged(request.Groups, group => group.GroupId, group => group.Topics, (group, topics) => group with
        {
            Topics = topics is null
                ? null
                : RequestDuplicates.Once(topics, t => t.TopicName, t => t.Partitions, p => p, (t, p) => t with { Partitions = p }),
        }),
    };

    protected override async ValueTask<DescribeShareGroupOffsetsResponse> HandleAsync(
        DescribeShareGroupOffsetsRequest request, RequestContext context)
    {
        List<GroupPositionsListed> all = [];
        foreach (var (id, _) in request.Groups)
        {
            var error = await offsets.CheckEmptyAsync(id, context.Closed).ConfigureAwait(false);
            if (error is ErrorCode.NonEmptyGroup) error = ErrorCode.None;
            all.Add(error is ErrorCode.None ? await offsets.ListAsync(id).ConfigureAwait(false) : new(error, []));
        }
        // The ends are read after the positions, so that no position is beyond its end.
        var ends = context.Version >= FirstVersionWithLag
            ? await offsets.FindLogEndsAsync(all.SelectMany(listed => listed.Positions)).ConfigureAwait(false)
            : [];
        return new([.. request.Groups.Zip(all, (group, listed) => new DescribeShareGroupOffsetsResponse.Group(
            group.GroupId, listed.Error is ErrorCode.None ? TopicsOf(group.Topics, listed, ends) : [], listed.Error, null))]);
    }

    /// <summary>The lag counts the records from the start to the high watermark, except the finished ones (KIP-1226).</summary>
    private static DescribeShareGroupOffsetsResponse.Partition PartitionOf(
        GroupPositionsListed listed, int index, Dictionary<TopicIdPartition, Offset> ends)
    {
        var state = listed.Positions[index];
        var partition = new DescribeShareGroupOffsetsResponse.Partition(
            state.Partition, state.Start, state.LeaderEpoch, ErrorCode.None, null);
        if (listed.Finished is not { } finished || !ends.TryGetValue(new(state.Topic, state.Partition), out var end)) return partition;
        // An administrator can set a start beyond the end.
        return partition with { Lag = Math.Max(end - state.Start - finished[index], 0) };
    }

    private DescribeShareGroupOffsetsResponse.Topic[] TopicsOf(
        DescribeShareGroupOffsetsRequest.Topic[]? requested, GroupPositionsListed listed, Dictionary<TopicIdPartition, Offset> ends)
    {
        var image = offsets.Image;
        var states = listed.Positions;
        var known = states.Index().ToDictionary(each => (each.Item.Topic, each.Item.Partition), each => each.Index);
        requested ??= [.. states.Where(state => image.Topic(state.Topic) is not null)
            .GroupBy(state => state.Topic, state => state.Partition)
            .Select(topic => new DescribeShareGroupOffsetsRequest.Topic(image.Topic(topic.Key)!.Name, [.. topic.Order()]))];
        return Array.ConvertAll(requested, topic =>
        {
            var id = image.Topic(topic.TopicName)?.Id ?? TopicId.None;
            return new DescribeShareGroupOffsetsResponse.Topic(topic.TopicName, id, Array.ConvertAll(topic.Partitions, partition =>
                image.Partition(new(topic.TopicName, partition)) is null
                    ? new(partition, Offset.None, Epoch.None, ErrorCode.UnknownTopicOrPartition, null)
                    : known.TryGetValue((id, partition), out var index)
                        ? PartitionOf(listed, index, ends)
                        : new DescribeShareGroupOffsetsResponse.Partition(partition, Offset.None, Epoch.None, ErrorCode.None, null)));
        });
    }
}

/// <summary>Creates the share group if it does not exist, as in Kafka, so that its start can be set before its first consumer.</summary>
internal sealed class AlterShareGroupOffsetsHandler(ShareOffsets offsets, InternalTopicCreation internalTopics)
    : ApiHandler<AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse>
{
    protected override Rule Permissions => new Rule(none: new(ErrorCode.None, null, []))
        .Request(Permission.ReadGroup, request => request.GroupId, (_, need) => new(need.Error, need.Message, []))
        .Parts(
            Permission.ReadTopic, request => request.Topics, (topic, _) => topic.TopicName,
            (request, topics) => request with { Topics = topics },
            (response, refused, need) => response with
            {
                Responses = [.. response.Responses, .. refused.Select(topic => new AlterShareGroupOffsetsResponse.Topic(
                    topic.TopicName, TopicId.None, Array.ConvertAll(
                        topic.Partitions, p => new AlterShareGroupOffsetsResponse.Partition(p.PartitionIndex, need.Error, need.Message))))],
            });

    protected override async ValueTask<AlterShareGroupOffsetsResponse> HandleAsync(
        AlterShareGroupOffsetsRequest request, RequestContext context)
    {
        var image = offsets.Image;
        var error = await offsets.EnsureEmptyAsync(request.GroupId, context.Closed).ConfigureAwait(false);
        if (error is ErrorCode.None)
        {
            await internalTopics.EnsureAsync(TopicImage.ShareGroupState).ConfigureAwait(false);
            error = await offsets.ReplaceAsync(request.GroupId,
            [
                .. request.Topics.SelectMany(topic => topic.Partitions, (topic, partition) => (topic.TopicName, partition))
                    .Where(each => ErrorOf(image, each.TopicName, each.partition) is ErrorCode.None)
                    .Select(
                        each => new NewStart(image.Topic(each.TopicName)!.Id, each.partition.PartitionIndex, each.partition.StartOffset)),
            ]).ConfigureAwait(false);
        }
        AuditLog.Changed(context, $"change of offsets for share group {request.GroupId}", error);
        return new(error, null, error is not ErrorCode.None
            ? []
            : Array.ConvertAll(request.Topics, topic => new AlterShareGroupOffsetsResponse.Topic(
            topic.TopicName, image.Topic(topic.TopicName)?.Id ?? TopicId.None, Array.ConvertAll(topic.Partitions, partition =>
                new AlterShareGroupOffsetsResponse.Partition(
                    partition.PartitionIndex, ErrorOf(image, topic.TopicName, partition), null)))));
    }

    private static ErrorCode ErrorOf(MetadataImage image, string topic, AlterShareGroupOffsetsRequest.Partition partition) =>
        image.Partition(new(topic, partition.PartitionIndex)) is null ? ErrorCode.UnknownTopicOrPartition
        : partition.StartOffset.IsNone ? ErrorCode.InvalidRequest
        : ErrorCode.None;
}

internal sealed class DeleteShareGroupOffsetsHandler(ShareOffsets offsets)
    : ApiHandler<DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse>
{
    protected override Rule Permissions => new Rule(none: new(ErrorCode.None, null, []))
        .Request(Permission.DeleteGroup, request => request.GroupId, (_, need) => new(need.Error, need.Message, []))
        .Parts(
            Permission.ReadTopic, request => request.Topics, (topic, _) => topic.TopicName,
            (request, topics) => request with { Topics = topics },
            (response, refused, need) => response with
            {
                Responses = [.. response.Responses, .. refused.Select(topic =>
                    new DeleteShareGroupOffsetsResponse.Topic(topic.TopicName, TopicId.None, need.Error, need.Message))],
            });

    protected override async ValueTask<DeleteShareGroupOffsetsResponse> HandleAsync(
        DeleteShareGroupOffsetsRequest request, RequestContext context)
    {
        var image = offsets.Image;
        var error = await offsets.CheckEmptyAsync(request.GroupId, context.Closed).ConfigureAwait(false);
        var listed = error is ErrorCode.None ? await offsets.ListAsync(request.GroupId).ConfigureAwait(false) : new(error, []);
        error = listed.Error;
        var topics = request.Topics.Select(topic => image.Topic(topic.TopicName)?.Id).OfType<TopicId>().ToHashSet();
        if (error is ErrorCode.None)
            error = await offsets.ReplaceAsync(request.GroupId,
            [
                .. listed.Positions.Where(state => topics.Contains(state.Topic))
                    .Select(state => new NewStart(state.Topic, state.Partition, Offset.None)),
            ]).ConfigureAwait(false);
        AuditLog.Changed(context, $"deletion of offsets for share group {request.GroupId}", error);
        return new(error, null, error is not ErrorCode.None ? [] : Array.ConvertAll(request.Topics, topic =>
            image.Topic(topic.TopicName) is { } found
                ? new DeleteShareGroupOffsetsResponse.Topic(topic.TopicName, found.Id, ErrorCode.None, null)
                : new(topic.TopicName, TopicId.None, ErrorCode.UnknownTopicOrPartition, null)));
    }
}
