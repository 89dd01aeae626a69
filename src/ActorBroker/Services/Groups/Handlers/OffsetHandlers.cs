using ActorBroker.Apis;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;
using ActorBroker.Security.Acls;

namespace ActorBroker.Groups.Handlers;

/// <summary>Refuses commits for partitions that do not exist, and sends the other commits to the group.</summary>
internal sealed class OffsetCommitHandler(GroupGateway groups) : ApiHandler<OffsetCommitRequest, OffsetCommitResponse>
{
    private const short FirstVersionWithTopicIds = 10;

    /// <summary>A longer retention time of a client is reduced to this time.</summary>
    private static readonly TimeSpan MaxRetention = TimeSpan.FromDays(100 * 365);

    protected override Rule Permissions => new Rule(none: new([]))
        .Request(Permission.ReadGroup, request => request.GroupId, (request, need) => new(ErrorsOf(request.Topics, need.Error)))
        .Parts(
            Permission.ReadTopic, request => request.Topics, (topic, access) => access.NameOf(topic.Name, topic.TopicId),
            (request, topics) => request with { Topics = topics },
            (response, refused, need) => response with { Topics = [.. response.Topics, .. ErrorsOf(refused, need.Error)] });

    protected override async ValueTask<OffsetCommitResponse> HandleAsync(OffsetCommitRequest request, RequestContext context)
    {
        var isById = context.Version >= FirstVersionWithTopicIds;
        if (isById)
            request =
                request with { Topics = Array.ConvertAll(request.Topics, topic => topic with { Name = groups.NameOf(topic.TopicId) }) };
        var commits = new List<OffsetToCommit>();
        foreach (var topic in request.Topics)
        {
            foreach (var each in topic.Partitions)
            {
                var partition = new TopicPartition(topic.Name, each.Index);
                if (!groups.Exists(partition)) continue;
                commits.Add(new(partition, each.CommittedOffset, each.CommittedLeaderEpoch, each.CommittedMetadata));
            }
        }

        var reply = commits.Count == 0 ? new GroupReply.Committed(ErrorCode.None, []) : await groups.CallAsync(
            request.GroupId,
            ticket => new GroupInput.CommitOffsets(ticket, request.MemberId, request.GroupInstanceId,
                request.GenerationIdOrMemberEpoch, RetentionOf(request), [.. commits]),
            context.Closed).ConfigureAwait(false);
        if (request.MemberId.Length == 0) Audit(request.GroupId, reply.Error, context);
        return ResponseOf(request, isById, commits, reply);
    }

    /// <summary>Logs that a client changes the offsets of a group without being a member. That is a reset, or a consumer that chooses its
    /// partitions itself. Such a consumer may commit each record, so a connection logs only one line for a group.</summary>
    private static void Audit(string group, ErrorCode error, RequestContext context)
    {
        if (context.ChangedGroup == group) return;
        context.ChangedGroup = group;
        AuditLog.Changed(context, $"change of offsets for group {group}", error);
    }

    private static TimeSpan? RetentionOf(OffsetCommitRequest request) => request.RetentionTimeMs switch
    {
        < 0 => null,
        var ms when ms > MaxRetention.TotalMilliseconds => MaxRetention,
        var ms => TimeSpan.FromMilliseconds(ms),
    };

    private static OffsetCommitResponse ResponseOf(
        OffsetCommitRequest request, bool isById, List<OffsetToCommit> commits, GroupReply reply)
    {
        var results = reply is GroupReply.Committed { Error: ErrorCode.None } committed
            ? committed.Results
            : [.. commits.Select(_ => reply.Error)];
        var next = 0; // Commits and results are in the order of the request.
        return new(Array.ConvertAll(request.Topics, topic => new OffsetCommitResponse.Topic(topic.Name,
            Array.ConvertAll(topic.Partitions, each => ResultOf(topic.Name, each.Index)), topic.TopicId)));

        OffsetCommitResponse.Partition ResultOf(string topic, int index)
        {
            var isCommit = next < commits.Count && commits[next].Partition == new TopicPartition(topic, index);
            return new(index, isCommit ? results[next++]
                : isById && topic.Length == 0 ? ErrorCode.UnknownTopicId
                : ErrorCode.UnknownTopicOrPartition);
        }
    }

    private static OffsetCommitResponse.Topic[] ErrorsOf(OffsetCommitRequest.Topic[] topics, ErrorCode error) =>
        Array.ConvertAll(topics, topic => new OffsetCommitResponse.Topic(
            topic.Name, Array.ConvertAll(topic.Partitions, p => new OffsetCommitResponse.Partition(p.Index, error)), topic.TopicId));
}

/// <summary>An offset is unstable until the high watermark has passed its record, and while an open transaction has an offset for its
/// partition.</summary>
internal sealed class OffsetFetchHandler(GroupGateway groups) : ApiHandler<OffsetFetchRequest, OffsetFetchResponse>
{
    /// <summary>Before <see cref="FirstVersionWithGroupError"/>, only partitions have an error.</summary>
    private const short FirstVersionWithGroupError = 2, FirstVersionWithTopicIds = 10;

    protected override Rule Permissions => new Rule(none: new([]))
        .Parts(
            Permission.DescribeGroup, request => request.Groups, (group, _) => group.GroupId,
            (request, groups) => request with { Groups = groups },
            (response, refused, need) => response with
            {
                // Responses of some versions have only errors of partitions.
                Groups = [.. response.Groups, .. refused.Select(group => new OffsetFetchResponse.Group(
                    group.GroupId, Array.ConvertAll(group.Topics ?? [], topic => Refused(topic, need.Error)), need.Error))],
            })
        .Hides(Permission.DescribeTopic, (request, response, access) =>
            response with { Groups = Array.ConvertAll(response.Groups, group => Shown(group, request, access)) });

    protected override OffsetFetchRequest WithoutRepeats(OffsetFetchRequest request) => request with
    {
        // An entry for all topics does not replace an entry with partitions, because only the latter reports missing offsets and topics.
        Groups = RequestDuplicates.Merged(request.Groups, g => (g.GroupId, g.Topics is null), g => g.Topics, (group, topics) => group with
        {
            Topics = topics is null ? null : RequestDuplicates.Once(
                topics, t => (t.Name, t.TopicId), t => t.PartitionIndexes, p => p, (t, p) => t with { PartitionIndexes = p }),
        }),
    };

    protected override async ValueTask<OffsetFetchResponse> HandleAsync(OffsetFetchRequest request, RequestContext context) =>
        new(await request.Groups.InOrderAsync(asked => context.Version >= FirstVersionWithTopicIds
            ? FetchByIdAsync(asked, request.RequireStable, context)
            : FetchAsync(asked, request.RequireStable, context)).ConfigureAwait(false));

    private async Task<OffsetFetchResponse.Group> FetchAsync(
        OffsetFetchRequest.Group asked, bool requireStable, RequestContext context)
    {
        var (error, answer) = await groups
            .ReadAsync(asked.GroupId, group => Read(group, asked, requireStable), context.Closed).ConfigureAwait(false);
        if (error is ErrorCode.None) return answer;
        var hasGroupError = context.Version >= FirstVersionWithGroupError;
        return new(asked.GroupId, hasGroupError ? [] : [.. (asked.Topics ?? []).Select(topic => Refused(topic, error))], error);
    }

    /// <summary>Groups store their offsets by topic name. A response with all topics omits topics that were just deleted, because they have
    /// no id.</summary>
    private async Task<OffsetFetchResponse.Group> FetchByIdAsync(
        OffsetFetchRequest.Group asked, bool requireStable, RequestContext context)
    {
        OffsetFetchRequest.Topic[]? topics =
            asked.Topics is null ? null : [.. asked.Topics.Select(topic => topic with { Name = groups.NameOf(topic.TopicId) })];
        var answer = await FetchAsync(asked with { Topics = topics }, requireStable, context).ConfigureAwait(false);
        return answer with
        {
            Topics = topics is null
                ? [.. answer.Topics.Select(topic => topic with { TopicId = groups.IdOf(topic.Name) }).Where(topic => !topic.TopicId.IsNone)]
                : [.. answer.Topics.Zip(
                    topics, (found, topic) => topic.Name.Length == 0 ? Refused(topic, ErrorCode.UnknownTopicId) : found)],
        };
    }

    /// <summary>Runs in the group's actor.</summary>
    private static OffsetFetchResponse.Group Read(Group? group, OffsetFetchRequest.Group asked, bool requireStable)
    {
        var error = group?.CheckFetch(asked.MemberId, asked.MemberEpoch) ?? ErrorCode.None;
        return error is ErrorCode.None ? new(asked.GroupId, Find(group, asked.Topics, requireStable)) : new(asked.GroupId, [], error);
    }

    private static OffsetFetchResponse.Topic[] Find(Group? group, OffsetFetchRequest.Topic[]? topics, bool requireStable)
    {
        var committed = group?.Committed ?? new Dictionary<TopicPartition, CommittedOffset>();
        if (topics is not null)
        {
            return Array.ConvertAll(topics, topic => new OffsetFetchResponse.Topic(topic.Name, Array.ConvertAll(
                topic.PartitionIndexes, index => Found(new(topic.Name, index))), topic.TopicId));
        }
        return
        [
            .. committed.GroupBy(each => each.Key.Topic).Select(topic => new OffsetFetchResponse.Topic(topic.Key,
                [.. topic.Select(each => Found(each.Key))])),
        ];

        OffsetFetchResponse.Partition Found(TopicPartition partition) =>
            requireStable && group?.IsStable(partition) is false
                ? OffsetFetchResponse.Partition.None(partition.Partition, ErrorCode.UnstableOffsetCommit)
            : committed.GetValueOrDefault(partition) is { } offset
                ? new(partition.Partition, offset.Offset, offset.LeaderEpoch, offset.Metadata, ErrorCode.None)
            : OffsetFetchResponse.Partition.None(partition.Partition);
    }

    private static OffsetFetchResponse.Topic Refused(OffsetFetchRequest.Topic topic, ErrorCode error) => new(
        topic.Name, [.. topic.PartitionIndexes.Select(each => OffsetFetchResponse.Partition.None(each, error))], topic.TopicId);

    /// <summary>A topic that the client may not describe is omitted if the client asks for all topics, and otherwise refused.</summary>
    private static OffsetFetchResponse.Group Shown(OffsetFetchResponse.Group group, OffsetFetchRequest request, Access access)
    {
        var isAll = Array.Exists(request.Groups, asked => asked.GroupId == group.GroupId && asked.Topics is null);
        return group with { Topics = [.. group.Topics.Where(t => !isAll || access.May(Permission.DescribeTopic, t.Name)).Select(Checked)] };

        OffsetFetchResponse.Topic Checked(OffsetFetchResponse.Topic topic) =>
            access.NameOf(topic.Name, topic.TopicId) is not { } name || access.Permissions.Check(Permission.DescribeTopic, name)
            ? topic
            : topic with
            {
                Partitions = Array.ConvertAll(
                    topic.Partitions, p => OffsetFetchResponse.Partition.None(p.Index, ErrorCode.TopicAuthorizationFailed)),
            };
    }
}

internal sealed class OffsetDeleteHandler(GroupGateway groups) : ApiHandler<OffsetDeleteRequest, OffsetDeleteResponse>
{
    protected override Rule Permissions => new Rule(none: new(ErrorCode.None, []))
        .Request(Permission.DeleteGroup, request => request.GroupId, (_, need) => new(need.Error, []))
        .Parts(
            Permission.ReadTopic, request => request.Topics, (topic, _) => topic.Name,
            (request, topics) => request with { Topics = topics },
            (response, refused, need) => response with
            {
                Topics = [.. response.Topics, .. refused.Select(topic => ResultOf(topic, _ => need.Error))],
            });

    protected override async ValueTask<OffsetDeleteResponse> HandleAsync(OffsetDeleteRequest request, RequestContext context)
    {
        var partitions = request.Topics
            .SelectMany(topic => topic.Partitions, (topic, partition) => new TopicPartition(topic.Name, partition)).ToList();
        var reply = await groups.CallAsync(
            request.GroupId,
            ticket => new GroupInput.DeleteOffsets(ticket, [.. partitions]),
            context.Closed).ConfigureAwait(false);
        AuditLog.Changed(context, $"deletion of offsets for group {request.GroupId}", reply.Error);
        if (reply is not GroupReply.OffsetsDeleted { Error: ErrorCode.None } deleted) return new(reply.Error, []);

        var results = deleted.Results.GetEnumerator();
        return new(ErrorCode.None, [.. request.Topics.Select(topic => ResultOf(topic, Next))]);

        ErrorCode Next(TopicPartition partition)
        {
            results.MoveNext();
            return groups.Exists(partition) ? results.Current : ErrorCode.UnknownTopicOrPartition;
        }
    }

    private static OffsetDeleteResponse.Topic ResultOf(OffsetDeleteRequest.Topic topic, Func<TopicPartition, ErrorCode> errorOf) =>
        new(topic.Name, Array.ConvertAll(topic.Partitions, p => new OffsetDeleteResponse.Partition(p, errorOf(new(topic.Name, p)))));
}
