using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Monitoring;

/// <summary>Finds the age of records by their timestamps. It remembers the timestamps, because a consumer that is stuck waits at the same
/// record in every reading. This class is not thread-safe.</summary>
/// <param name="maxReads">The most records to fetch for one reading. The others are estimated, or stay unknown until a later one.</param>
internal sealed class RecordAges(BrokerQueries queries, int maxReads)
{
    private const int MaxParallel = 8;

    /// <summary>Each denied fetch is an entry in the broker's audit log, so it is not repeated in every reading.</summary>
    private static readonly TimeSpan DenialBackoff = TimeSpan.FromMinutes(5);

    private readonly Dictionary<(TopicId, int), OffsetTimes> _times = [];

    /// <summary>The topics that the user may describe but not read, with the timestamp of the denial.</summary>
    private readonly ConcurrentDictionary<string, long> _denied = new(StringComparer.Ordinal);

    private TimeProvider Time => queries.Client.Options.Time;

    /// <param name="wanted">Offsets within the known ranges, the most important first.</param>
    /// <returns>The age in seconds of the first record from each offset on. Unknown ages are missing.</returns>
    public async Task<Dictionary<(TopicPartition Partition, long Offset), double>> FindAsync(
        IReadOnlyList<(TopicPartition Partition, long Offset)> wanted, LogRanges logs, CancellationToken cancellation)
    {
        ForgetUnused(wanted, logs);
        var nowMs = Time.GetUtcNow().ToUnixTimeMilliseconds();
        var unread = wanted.Where(each => !_denied.ContainsKey(each.Partition.Topic) && Find(each) is null or { IsRough: true });
        var read = await ReadAsync([.. unread.Take(maxReads)], cancellation);
        foreach (var ((partition, offset), timestampMs) in read)
        {
            var times = TimesOf(partition);
            if (timestampMs is null) times.EmptyTail = (offset, logs.Known[partition].End);
            else if (timestampMs >= 0) times.Add(offset, timestampMs.Value); // A record without a timestamp has -1.
        }

        nowMs = Time.GetUtcNow().ToUnixTimeMilliseconds();
        var ages = new Dictionary<(TopicPartition, long), double>();
        foreach (var each in wanted)
            if ((read.TryGetValue(each, out var exactMs) ? exactMs ?? nowMs : Find(each)?.TimeMs) is >= 0 and var timeMs)
                ages[each] = Math.Max(0, nowMs - timeMs) / 1000d;
        return ages;

        (long TimeMs, bool IsRough)? Find((TopicPartition Partition, long Offset) record)
        {
            var times = TimesOf(record.Partition);
            var hasNoRecord = times.EmptyTail is var (from, end) && record.Offset >= from && logs.Known[record.Partition].End == end;
            return hasNoRecord ? (nowMs, false) : times.Find(record.Offset, nowMs);
        }

        OffsetTimes TimesOf(TopicPartition partition)
        {
            var key = KeyOf(partition, logs);
            return _times.TryGetValue(key, out var times) ? times : _times[key] = new();
        }
    }

    /// <summary>The key has the topic's id, because a topic that is created again has other records at the same offsets.</summary>
    private static (TopicId, int) KeyOf(TopicPartition partition, LogRanges logs) =>
        (logs.Topics[partition.Topic].TopicId, partition.Partition);

    private void ForgetUnused(IEnumerable<(TopicPartition Partition, long Offset)> wanted, LogRanges logs)
    {
        foreach (var unused in _times.Keys.Except(wanted.Select(each => KeyOf(each.Partition, logs))).ToList()) _times.Remove(unused);
        foreach (var (topic, deniedAt) in _denied)
            if (Time.GetElapsedTime(deniedAt) > DenialBackoff) _denied.TryRemove(topic, out _);
    }

    /// <returns>The timestamps. One is null if the log has no record from that offset on.</returns>
    private async Task<ConcurrentDictionary<(TopicPartition Partition, long Offset), long?>> ReadAsync(
        List<(TopicPartition Partition, long Offset)> records, CancellationToken cancellation)
    {
        var found = new ConcurrentDictionary<(TopicPartition, long), long?>();
        using var timeout = new CancellationTokenSource(queries.Timeout, Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            // A fetch needs the leader in the client's metadata, which the caller may not have refreshed.
            var unknown = records.Where(each => queries.Client.Metadata.LeaderOf(each.Partition).IsNone)
                .Select(each => each.Partition.Topic);
            if (unknown.ToHashSet() is { Count: > 0 } topics) await new TopicAdmin(queries.Client).ListAsync(topics, either.Token);
            var options = new ParallelOptions { MaxDegreeOfParallelism = MaxParallel, CancellationToken = either.Token };
            await Parallel.ForEachAsync(records, options, ReadOneAsync);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            queries.Warn("the timestamps of some records could not be read in time");
        }
        return found;

        async ValueTask ReadOneAsync((TopicPartition Partition, long Offset) record, CancellationToken token)
        {
            if (_denied.ContainsKey(record.Partition.Topic)) return;
            try
            {
                found[record] = await RecordTimes.ReadAsync(queries.Client, record.Partition, new(record.Offset), token);
            }
            catch (KafkaException e) when (e.Code == ErrorCode.TopicAuthorizationFailed)
            {
                _denied[record.Partition.Topic] = Time.GetTimestamp();
            }
            catch (Exception e) when (e is IOException or TimeoutException or KafkaException)
            {
                queries.Warn($"the first unread record of {record.Partition} could not be read: {e.Message}");
            }
        }
    }
}
