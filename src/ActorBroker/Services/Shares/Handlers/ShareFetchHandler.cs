using ActorBroker.Apis;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Core.Shares;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security.Acls;
using ActorBroker.Threads;

namespace ActorBroker.Shares.Handlers;

/// <summary>Handles ShareFetch requests. Known limitation: it ignores MinBytes and responds as soon as any records are available.</summary>
/// <param name="maxBytes">The value of <c>fetch.max.bytes</c>.</param>
internal sealed class ShareFetchHandler(
    ShareSessions sessions, ShareAcknowledgements acknowledgements, LocalShares shares, MetadataCache metadata, int maxBytes,
    TimeProvider time,
    WorkPool? pool = null) : ApiHandler<ShareFetchRequest, ShareFetchResponse>
{
    /// <summary>The upper limit of MaxWaitMs.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(10);

    protected override Rule Permissions => new Rule()
        .Request(
            Permission.ReadGroup, request => request.GroupId, (_, need) => new() { ErrorCode = need.Error, ErrorMessage = need.Message })
        .Parts(
            Permission.ReadTopic, request => request.Topics, (topic, access) => access.MayRead(access.NameOf("", topic.TopicId)),
            (request, topics) => request with { Topics = topics },
            (response, refused, need) => response with
            {
                Responses = [.. response.Responses, .. refused.Select(topic => new ShareFetchResponse.Topic(
                    topic.TopicId, Array.ConvertAll(topic.Partitions, p => new ShareFetchResponse.Partition
                    {
                        PartitionIndex = p.PartitionIndex,
                        ErrorCode = need.Error,
                        AcknowledgeErrorCode = p.AcknowledgementBatches.Length > 0 ? need.Error : ErrorCode.None,
                    })))],
            });

    protected override async ValueTask<ShareFetchResponse> HandleAsync(ShareFetchRequest request, RequestContext context)
    {
        if (request.ShareSessionEpoch == 0
            && request.Topics.Any(topic => topic.Partitions.Any(each => each.AcknowledgementBatches.Length > 0)))
            return new() { ErrorCode = ErrorCode.InvalidRequest, ErrorMessage = "The first fetch in a session can't acknowledge records." };
        if (request is { IsRenewAck: true } and not { MaxWaitMs: 0, MinBytes: 0, MaxBytes: 0, MaxRecords: 0 })
            return new() { ErrorCode = ErrorCode.InvalidRequest, ErrorMessage = "A request that renews locks can't fetch records." };
        var error = sessions.Begin(request.GroupId, request.MemberId, request.ShareSessionEpoch, context, out var session);
        if (error is not ErrorCode.None) return new() { ErrorCode = error };
        session.Update(request);
        var acknowledged = acknowledgements.SendAsync(session, request.Topics, context.Closed);
        var partitions = new Dictionary<TopicIdPartition, ShareFetchResponse.Partition>();
        if (request.ShareSessionEpoch >= 0 && request.MaxRecords > 0)
            await AcquireAsync(session, request, partitions, context).ConfigureAwait(false);
        foreach (var (partition, result) in await acknowledged.ConfigureAwait(false))
        {
            var answer = partitions.GetValueOrDefault(partition) ?? new() { PartitionIndex = partition.Partition };
            partitions[partition] = answer with
            {
                AcknowledgeErrorCode = result,
                CurrentLeader = answer.CurrentLeader.LeaderId.IsNone ? acknowledgements.LeaderOf(partition, result) : answer.CurrentLeader,
            };
        }
        if (request.ShareSessionEpoch < 0) sessions.End(session);
        if (context.Quotas is { } quotas) context.ThrottleFor(quotas.Fetched(partitions.Values.Sum(each => (long)each.Records.Length)));
        return new()
        {
            AcquisitionLockTimeoutMs = acknowledgements.LockTimeoutMsOf(session.Group),
            Responses = [.. partitions.GroupBy(each => each.Key.Topic, each => each.Value)
                .Select(topic => new ShareFetchResponse.Topic(topic.Key, [.. topic]))],
            NodeEndpoints = acknowledgements.AddressesOf(partitions.Values.Select(each => each.CurrentLeader), context.Client),
        };
    }

    /// <summary>Acquires records from the session's partitions, or waits until there are some.</summary>
    private async Task AcquireAsync(
        ShareSession session, ShareFetchRequest request, Dictionary<TopicIdPartition, ShareFetchResponse.Partition> found,
        RequestContext context)
    {
        var wait = TimeSpan.FromMilliseconds(Math.Clamp(request.MaxWaitMs, 0, LongestWait.TotalMilliseconds));
        var started = time.GetTimestamp();
        var bytes = Math.Clamp(request.MaxBytes, 0, Math.Min(maxBytes, context.Quotas?.MaxFetchBytes ?? int.MaxValue));
        var inTurn = session.InTurn();
        while (!session.IsOver)
        {
            var rest = wait - time.GetElapsedTime(started);
            var records = (long)request.MaxRecords;
            var left = bytes;
            var size = new DeliverySize(request.ShareAcquireMode is ShareAcquireMode.RecordLimit ? records : long.MaxValue);
            foreach (var partition in inTurn)
            {
                if (records <= 0 || left <= 0 || size.IsFull || session.IsOver) break;
                var acquire = new AcquireRecords(session.KeyOf(partition), session.Member, (int)records, left, pool)
                {
                    Size = size,
                    CanWait = rest > TimeSpan.Zero,
                    StartsAtOldest = request.StartsAtOldest,
                    RangeSize = request.BatchSize > 0 ? request.BatchSize : int.MaxValue,
                };
                if (await AcquireAsync(session, partition, acquire, context).ConfigureAwait(false) is not { } answer) continue;
                found.Add(partition, answer);
                left -= answer.Records.Length;
                foreach (var range in answer.AcquiredRecords) records -= range.LastOffset - range.FirstOffset + 1;
            }
            rest = wait - time.GetElapsedTime(started);
            if (found.Count > 0 || rest <= TimeSpan.Zero) return;
            var any = new ShareWait(pool);
            using (time.CreateTimer(static any => ((ShareWait)any!).End(), any, rest, Timeout.InfiniteTimeSpan))
            using (context.Closed.UnsafeRegister(static any => ((ShareWait)any!).End(), any))
            {
                foreach (var partition in inTurn) shares.Send(new AwaitRecords(session.KeyOf(partition), session.Member, any));
                if (await any.Ended.ConfigureAwait(false) is not { } caller) continue;
                // That partition keeps records for the member, so other partitions must not fill the response first.
                var index = Array.IndexOf(inTurn, new(caller.Topic, caller.Partition));
                (inTurn[0], inTurn[index]) = (inTurn[index], inTurn[0]);
            }
        }
    }

    /// <returns>Null if the partition has no records now.</returns>
    private async Task<ShareFetchResponse.Partition?> AcquireAsync(
        ShareSession session, TopicIdPartition partition, AcquireRecords request, RequestContext context)
    {
        Acquisition acquired;
        // The client's permissions may have changed since the partition entered the session.
        if (context.Permissions is { } permissions && metadata.Current is var image && image.Topic(partition.Topic)?.Name is { } name
            && !Access.MayRead(permissions, image, name)) acquired = new(ErrorCode.TopicAuthorizationFailed, default, []);
        else
        {
            shares.Send(request);
            // The session may have ended just before. Then the end did not return these records.
            if (session.IsOver) shares.Send(new LeavePartition(request.Key, session.Member));
            acquired = await request.Answer.WaitAsync(context.Closed).ConfigureAwait(false);
        }
        if (acquired.Batches is { } batches) context.DisposeAfterResponse(batches);
        return acquired is { Error: ErrorCode.None, Records.Length: 0 } ? null : new()
        {
            PartitionIndex = partition.Partition,
            ErrorCode = acquired.Error,
            CurrentLeader = acknowledgements.LeaderOf(partition, acquired.Error),
            Records = acquired.Batches?.WrittenMemory ?? default,
            AcquiredRecords = acquired.Records,
        };
    }
}
