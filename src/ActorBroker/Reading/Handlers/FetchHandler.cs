using System.Collections.Immutable;
using ActorBroker.Core.Replicas;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Kafka;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas;
using ActorBroker.Security.Acls;
using ActorBroker.Threads;

namespace ActorBroker.Reading.Handlers;

/// <summary>Replicas return the positions of the records in their files, from which they are sent directly to the socket, between the other
/// bytes of the response.</summary>
/// <param name="maxBytes">The value of <c>fetch.max.bytes</c>.</param>
/// <param name="quota">Counts the bytes for throttled replicas.</param>
/// <param name="pool">Continues fetches when no thread of a replica or connection does. Null means .NET's thread pool.</param>
internal sealed class FetchHandler(
    LocalReplicas replicas, int maxBytes, FetchSessions sessions, TimeProvider time, RateQuota? quota = null,
    WorkPool? pool = null) : IApiHandler
{
    internal const short FirstVersionWithRack = 11, FirstVersionWithTopicIds = 13;

    /// <summary>A larger response is not sent on the thread of the producer that ended the fetch's wait.</summary>
    private const int MaxBytesOnProducersThread = 1 << 20;

    private static readonly Need Follow = new(Right.ClusterAction, Refused.Request);

    /// <summary>No client intends to wait longer than this.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(10);

    private readonly WorkPool _pool = pool ?? WorkPool.Real;

    public ApiKey Key => ApiKey.Fetch;

    /// <summary><see cref="PendingFetch"/> checks the first right. The second right is for followers, which read all topics.</summary>
    public ImmutableArray<Need> Needs => [new(Right.ReadTopic, Refused.Part), Follow];

    public async ValueTask HandleAsync(RequestContext context)
    {
        var asked = RequestRepeats.Without(context.Read<FetchRequest>());
        if (!asked.ReplicaId.IsNone && context.Rights?.Check(Follow.Right, AclMatching.ClusterName) is false)
        {
            context.Respond(new FetchResponse { ErrorCode = Follow.Error });
            return;
        }
        if (!asked.ReplicaId.IsNone) replicas.Followers.Fetches(asked.ReplicaId);
        var error = sessions.Begin(asked, isById: context.Version >= FirstVersionWithTopicIds, context.Tenant, out var plan);
        if (error != ErrorCode.None)
        {
            context.Respond(new FetchResponse { ErrorCode = error });
            return;
        }
        var request = plan.Request;
        var quotas = request.ReplicaId.IsNone ? context.Quotas : null;
        var limit = Math.Clamp(request.MaxBytes, 0, Math.Min(maxBytes, quotas?.MaxFetchBytes ?? int.MaxValue));
        var fetch = await ReadAsync(request, context, limit).ConfigureAwait(false);
        try
        {
            fetch.Limit(limit);
            Count(fetch.Parts);
            if (quotas is not null) context.ThrottleFor(quotas.Fetched(fetch.Bytes));
            plan.Select(fetch.Parts);
            sessions.LimitUnknown(plan, fetch.Parts);
            if (CallerThread.IsBorrowed && fetch.Bytes > MaxBytesOnProducersThread) await _pool.SwitchTo();
            await SendAsync(plan, fetch, context).ConfigureAwait(false);
        }
        finally
        {
            fetch.Release();
        }
    }

    private void Count(ReadOnlySpan<PartitionFetch> parts)
    {
        foreach (var part in parts)
        {
            if (part.IsThrottled) quota?.Count(part.Bytes, time.MonotonicNow());
            if (part is { IsFollower: false, Range: { } records })
                part.Replica!.Traffic.Consumed(records.EndOffset - part.From, part.Bytes);
        }
    }

    /// <summary>Reads until there are <c>fetch.min.bytes</c>, or <c>fetch.max.wait.ms</c> have passed.</summary>
    private async ValueTask<PendingFetch> ReadAsync(FetchRequest request, RequestContext context, int limit)
    {
        var wait = TimeSpan.FromMilliseconds(Math.Clamp(request.MaxWaitMs, 0, LongestWait.TotalMilliseconds));
        var started = time.GetTimestamp();
        while (true)
        {
            var fetch = new PendingFetch(request, context.Version, limit, replicas, _pool, context.Rights);
            await fetch.ReadAsync().ConfigureAwait(false);
            var left = wait - time.GetElapsedTime(started);
            if (fetch.IsEnough || left <= TimeSpan.Zero
                || !await fetch.WaitAsync(left, time, context.Closed).ConfigureAwait(false)) return fetch;
            fetch.Release();
        }
    }

    private static async ValueTask SendAsync(FetchPlan plan, PendingFetch fetch, RequestContext context)
    {
        Write(plan, fetch, context);
        var (bytes, stream, sent) = (context.Output.WrittenMemory, context.Stream, 0);
        try
        {
            for (var i = 0; i < fetch.Parts.Length; i++)
            {
                var part = fetch.Parts[i];
                if (part.Range is null) continue;
                await stream.WriteAsync(bytes[sent..part.RecordsAt]).ConfigureAwait(false);
                await stream.WriteAsync(part.Range).ConfigureAwait(false);
                sent = part.RecordsAt;
            }
            await stream.WriteAsync(bytes[sent..]).ConfigureAwait(false);
            await stream.FlushAsync().ConfigureAwait(false);
        }
        finally
        {
            stream.Reset();
        }
        context.Output.Clear();
    }

    /// <summary>Writes the response without the records.</summary>
    private static void Write(FetchPlan plan, PendingFetch fetch, RequestContext context)
    {
        var parts = fetch.Parts;
        var start = context.BeginResponse(context.Version);
        var writer = new FetchResponseWriter(context.Output, context.Version);
        var topics = plan.Request.Topics;
        writer.Begin(throttleTimeMs: 0, ErrorCode.None, plan.SessionId, CountTopics(topics, parts));
        var next = 0;
        foreach (var topic in topics)
        {
            var count = CountParts(parts.Slice(next, topic.Partitions.Length));
            if (count > 0) writer.Topic(topic.Name, topic.TopicId, count);
            for (var i = 0; i < topic.Partitions.Length; i++)
            {
                var part = parts[next++];
                if (part.IsOmitted) continue;
                var head = part.ToHead();
                writer.Partition(head, part.Bytes);
                part.RecordsAt = context.Output.Length;
                writer.EndPartition(head);
            }
            if (count > 0) writer.EndTopic();
        }
        writer.End();
        context.Output.EndFrame(start, bytesElsewhere: checked((int)fetch.Bytes));
    }

    private static int CountTopics(FetchRequest.Topic[] topics, ReadOnlySpan<PartitionFetch> parts)
    {
        var (count, next) = (0, 0);
        foreach (var topic in topics)
        {
            if (CountParts(parts.Slice(next, topic.Partitions.Length)) > 0) count++;
            next += topic.Partitions.Length;
        }
        return count;
    }

    private static int CountParts(ReadOnlySpan<PartitionFetch> parts)
    {
        var count = 0;
        foreach (var part in parts)
            if (!part.IsOmitted) count++;
        return count;
    }
}
