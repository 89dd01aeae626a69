using System.Collections.Immutable;
using ActorBroker.Apis;
using ActorBroker.Core.Replicas;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas;
using ActorBroker.Replicas.Fetching;
using ActorBroker.Security.Acls;
using ActorBroker.Threads;

namespace ActorBroker.Kafka.Handlers.Reading;

/// <summary>
/// Handles Fetch requests. Replicas return file ranges, which are sent directly to the socket, interleaved with the rest of the response.
/// </summary>
/// <param name="maxBytes">The value of <c>fetch.max.bytes</c>.</param>
/// <param name="quota">Counts the bytes for throttled replicas.</param>
/// <param name="pool">Continues fetches when no thread of a replica or connection does. Null means .NET's thread pool.</param>
internal sealed class FetchHandler(
    LocalReplicas replicas, int maxBytes, FetchSessions sessions, TimeProvider time, RateQuota? quota = null,
    WorkPool? pool = null) : IApiHandler
{
    /// <summary>A waiting fetch continues on the thread of the producer that ends its wait, which is the fastest way to the consumer. The
    /// producer must not wait for long, so a fetch of more bytes or partitions continues on the pool.</summary>
    private const int MaxBytesOnProducersThread = 1 << 20, MaxPartitionsOnProducersThread = 100;

    private static readonly Need Follow = new(Permission.ClusterAction, Refused.Request);

    /// <summary>No client intends to wait longer than this.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(10);

    private readonly WorkPool _pool = pool ?? WorkPool.Real;

    public ApiKey Key => ApiKey.Fetch;

    /// <summary><see cref="FetchTerms"/> checks the first permission. The second permission is for followers, which read all
    /// topics.</summary>
    public ImmutableArray<Need> Needs => [new(Permission.ReadTopic, Refused.Part), Follow];

    public async ValueTask HandleAsync(RequestContext context)
    {
        var request = context.Read<FetchRequest>();
        if (!request.ReplicaId.IsNone && context.Permissions?.Check(Follow.Permission, AclMatching.ClusterName) is false)
        {
            context.Respond(new FetchResponse { ErrorCode = Follow.Error });
            return;
        }
        if (!request.ReplicaId.IsNone)
        {
            context.Status?.IsBroker = true;
            if (LeaderProbes.IsProbe(request)) replicas.Followers.Probes(request.ReplicaId);
            else replicas.Followers.Fetches(request.ReplicaId);
        }
        var error = sessions.Begin(request, context.Version >= FetchTerms.FirstVersionWithTopicIds, context.Tenant, out var session);
        if (error != ErrorCode.None)
        {
            context.Respond(new FetchResponse { ErrorCode = error });
            return;
        }
        var quotas = request.ReplicaId.IsNone ? context.Quotas : null;
        var limit = Math.Clamp(request.MaxBytes, 0, Math.Min(maxBytes, quotas?.MaxFetchBytes ?? int.MaxValue));
        var watched = (WatchedPartitions)(context.Fetched ??= new WatchedPartitions(replicas, new(_pool, time, context.Closed)));
        try
        {
            watched.Begin(request, session);
            await ReadAsync(request, watched, context, limit).ConfigureAwait(false);
            var partitions = watched.Select(limit);
            if (!context.IsMonitor) Count(partitions); // Measuring the lag of a stalled group must not look like consumption.
            if (quotas is not null) context.ThrottleFor(quotas.Fetched(watched.Bytes));
            if (CallerThread.IsBorrowed && watched.Bytes > MaxBytesOnProducersThread) await _pool.SwitchTo();
            Write(session?.Id ?? 0, partitions, watched.Bytes, context);
            await SendAsync(partitions, context).ConfigureAwait(false);
        }
        finally
        {
            if (!watched.End())
            {
                if (session is not null) sessions.End(session);
                watched.Dispose();
                context.Fetched = null;
            }
        }
    }

    private void Count(List<WatchedPartition> partitions)
    {
        foreach (var partition in partitions)
        {
            var fetch = partition.Fetch!;
            if (fetch.Range is not { } records) continue;
            if (fetch.IsThrottled) quota?.Count(fetch.Bytes, time.MonotonicNow());
            if (!fetch.IsFollower) fetch.Replica!.Traffic.Consumed(records.EndOffset - fetch.From, fetch.Bytes);
        }
    }

    /// <summary>Reads until there are <c>fetch.min.bytes</c>, or <c>fetch.max.wait.ms</c> have passed.</summary>
    private async ValueTask ReadAsync(FetchRequest request, WatchedPartitions watched, RequestContext context, int limit)
    {
        var deadline = time.MonotonicNow() + TimeSpan.FromMilliseconds(Math.Clamp(request.MaxWaitMs, 0, LongestWait.TotalMilliseconds));
        var mayWait = request.MaxWaitMs > 0;
        while (true)
        {
            await watched.ReadAsync(FetchTerms.Of(request, context, replicas), limit).ConfigureAwait(false);
            if (!mayWait || watched.IsFinal || watched.Bytes >= request.MinBytes) return;
            mayWait = await watched.Marks.WaitAsync(request.MinBytes - watched.Bytes, deadline).ConfigureAwait(false);
            if (CallerThread.IsBorrowed && watched.Work > MaxPartitionsOnProducersThread) await _pool.SwitchTo();
        }
    }

    private static async ValueTask SendAsync(List<WatchedPartition> partitions, RequestContext context)
    {
        var bytes = context.Output.WrittenMemory;
        var stream = context.Stream;
        var sent = 0;
        try
        {
            foreach (var partition in partitions)
            {
                if (partition.Fetch!.Range is not { } records) continue;
                await stream.WriteAsync(bytes[sent..partition.RecordsAt]).ConfigureAwait(false);
                await stream.WriteAsync(records).ConfigureAwait(false);
                sent = partition.RecordsAt;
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

    /// <summary>Writes the response without the records. It names a topic again if other topics lie between its partitions.</summary>
    private static void Write(int sessionId, List<WatchedPartition> partitions, long recordBytes, RequestContext context)
    {
        var start = context.BeginResponse(context.Version);
        var writer = new FetchResponseWriter(context.Output, context.Version);
        var topics = 0;
        for (var at = 0; at < partitions.Count; at = EndOfTopic(partitions, at)) topics++;
        writer.Begin(throttleTimeMs: 0, ErrorCode.None, sessionId, topics);
        for (var at = 0; at < partitions.Count;)
        {
            var end = EndOfTopic(partitions, at);
            writer.Topic(partitions[at].Key.Topic, partitions[at].Key.TopicId, end - at);
            for (; at < end; at++)
            {
                var fetch = partitions[at].Fetch!;
                var head = fetch.ToHead();
                writer.Partition(head, fetch.Bytes);
                partitions[at].RecordsAt = context.Output.Length;
                writer.EndPartition(head);
            }
            writer.EndTopic();
        }
        writer.End();
        context.Output.EndFrame(start, bytesElsewhere: checked((int)recordBytes));
    }

    private static int EndOfTopic(List<WatchedPartition> partitions, int first)
    {
        var key = partitions[first].Key;
        var end = first + 1;
        while (end < partitions.Count && partitions[end].Key.TopicId == key.TopicId && partitions[end].Key.Topic == key.Topic) end++;
        return end;
    }
}
