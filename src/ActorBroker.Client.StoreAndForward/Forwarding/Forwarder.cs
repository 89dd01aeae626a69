using ActorBroker.Client.Connections;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Protocol.Records.Compression;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Forwarding;

/// <summary>Stores a record that the broker refuses permanently.</summary>
internal delegate Task StoreRefused(string topic, RecordBatchBuilder record, ErrorCode code, string? reason);

/// <summary>Sends the records of a queue to the brokers in order, one window at a time. It retries without a time limit. Only a refusal
/// that concerns the record itself moves the record to the dead letters.</summary>
internal sealed class Forwarder(
    KafkaClient client, LocalQueue queue, CompressionCodec codec, StoreRefused storeRefused, Action onForwarded, ILogger logger)
{
    private readonly string _topic = queue.Name.Topic;
    private ProducerIdentity _identity = ProducerIdentity.None;
    private MetadataResponse.Topic? _metadata; // Null means that the metadata must be requested again.
    private long _refreshedAt;
    private bool _isWaiting;
    private int _windows;

    public async Task RunAsync(CancellationToken stopping)
    {
        var backoff = client.Options.RetryBackoff;
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                if (queue.Progress.Window.IsEmpty)
                {
                    await CatchUpAsync(stopping);
                    if (queue.Progress.Window.To == queue.StoredEnd)
                    {
                        if (queue.Progress.Behind.IsEmpty) await queue.Written.WaitAsync(stopping);
                        else await queue.Written.WaitAsync(client.Options.MaxRetryBackoff, client.Options.Time, stopping);
                        continue;
                    }
                    queue.Save(queue.Progress with
                    {
                        Window = await NextWindowAsync(queue.Progress.Window.To, queue.StoredEnd, hasKeyless: true, stopping),
                    });
                }
                var (window, behind) = queue.Progress;
                var left = await ForwardAsync(window, partition => !behind.ContainsKey(partition), stopping);
                queue.Save(queue.Progress.Next(left));
                onForwarded();
                backoff = client.Options.RetryBackoff;
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e) // The records are still in the journal, and the next attempt may succeed.
            {
                await WaitAsync(e, e.Message, backoff, stopping);
                backoff = Retry.NextBackoff(client.Options, backoff);
            }
        }
    }

    /// <summary>Forwards the records of partitions that have a leader again.</summary>
    private async Task CatchUpAsync(CancellationToken stopping)
    {
        if (queue.Progress.Behind.IsEmpty) return;
        if (client.Options.Time.GetElapsedTime(_refreshedAt) >= client.Options.MaxRetryBackoff) _metadata = null;
        var topic = await TopicAsync(stopping);
        foreach (var partition in queue.Progress.Behind.Keys)
        {
            if (LeaderOf(topic, partition).IsNone && partition < topic.Partitions.Length) continue;
            while (queue.Progress.Behind.TryGetValue(partition, out var window)
                && (await ForwardAsync(window, p => p == partition, stopping)).Count == 0)
            {
                var (others, behind) = queue.Progress;
                queue.Save(new(others, window.To == others.From
                    ? behind.Remove(partition)
                    : behind.SetItem(partition, await NextWindowAsync(window.To, others.From, hasKeyless: false, stopping))));
                onForwarded();
            }
        }
    }

    /// <param name="hasKeyless">False if the records without a key are already forwarded.</param>
    private async Task<ForwardedWindow> NextWindowAsync(Offset from, Offset upTo, bool hasKeyless, CancellationToken stopping)
    {
        var to = queue.Journal.EndOfWindow(from, upTo);
        var topic = await TopicAsync(stopping);
        _identity = _identity.Epoch is < 0 or short.MaxValue
            ? await ProducerIdentity.RequestAsync(client, stopping)
            : _identity with { Epoch = (short)(_identity.Epoch + 1) };
        var behind = queue.Progress.Behind;
        var partitions = topic.Partitions;
        var available = Array.FindAll(partitions, p => !p.LeaderId.IsNone && !behind.ContainsKey(p.Index));
        if (hasKeyless && available.Length == 0 && !behind.IsEmpty) throw new KafkaException(ErrorCode.LeaderNotAvailable);
        var keyless = !hasKeyless ? -1 : available.Length == 0 ? 0 : available[_windows++ % available.Length].Index;
        // While a partition is behind, each key keeps its partition.
        var count = behind.IsEmpty ? partitions.Length : behind.First().Value.Partitions;
        return new(from, to, count, keyless, _identity.Id, _identity.Epoch);
    }

    /// <summary>Forwards a window. Returns when each record is acknowledged or refused, or when only leaderless partitions are left while
    /// other partitions have a leader.</summary>
    /// <param name="isIncluded">Selects the partitions to forward.</param>
    /// <returns>The partitions that are left.</returns>
    private async Task<List<int>> ForwardAsync(ForwardedWindow window, Predicate<int> isIncluded, CancellationToken stopping)
    {
        List<PartitionBatches> partitions;
        using (var records = new PooledBuffer())
        {
            foreach (var lost in queue.Journal.ReadWindow(window, records))
                Log.Damaged(logger, queue.Journal.Directory, lost.From.Value, lost.To.Value);
            partitions = PartitionBatches.Of(records.WrittenSpan, window, queue.TargetPartition, codec);
        }
        foreach (var excluded in partitions.FindAll(p => !isIncluded(p.Partition))) excluded.Dispose();
        partitions.RemoveAll(p => !isIncluded(p.Partition));
        var hasMoved = false; // The saved window does not know the new partitions of moved records, so they can't be left for later.
        try
        {
            for (var backoff = client.Options.RetryBackoff; partitions.Count > 0;)
            {
                var topic = await TopicAsync(stopping);
                // The topic may have been deleted, and created again with fewer partitions.
                foreach (var homeless in partitions.FindAll(p => p.Partition >= topic.Partitions.Length))
                {
                    partitions.AddRange(homeless.Divide(topic.Partitions.Length, await ProducerIdentity.RequestAsync(client, stopping)));
                    hasMoved = partitions.Remove(homeless);
                }
                var problem = await SendNextAsync(topic, partitions, stopping);
                partitions.RemoveAll(p => p.IsDone);
                if (problem is null)
                {
                    if (_isWaiting) Log.Resumed(logger, _topic);
                    _isWaiting = false;
                    continue;
                }
                // The forwarder leaves a partition behind only after the longest backoff, because a new leader may be elected soon.
                if (backoff >= client.Options.MaxRetryBackoff && queue.TargetPartition is null && !hasMoved
                    && Array.Exists(topic.Partitions, p => !p.LeaderId.IsNone)
                    && partitions.TrueForAll(p => LeaderOf(topic, p.Partition).IsNone))
                    return partitions.ConvertAll(p => p.Partition);
                await WaitAsync(null, problem, backoff, stopping);
                backoff = Retry.NextBackoff(client.Options, backoff);
            }
            return [];
        }
        finally
        {
            foreach (var partition in partitions) partition.Dispose();
        }
    }

    /// <summary>Sends the next batch of each partition.</summary>
    /// <returns>The reason why a batch must be sent again, or null if all batches were settled.</returns>
    private async Task<string?> SendNextAsync(
        MetadataResponse.Topic topic, List<PartitionBatches> partitions, CancellationToken stopping)
    {
        var requests = partitions
            .DistinctBy(p => p.Partition)
            .GroupBy(p => LeaderOf(topic, p.Partition))
            .Select(leader => SendAsync(leader.Key, [.. leader], stopping));
        return Array.Find(await Task.WhenAll(requests), problem => problem is not null);
    }

    private static BrokerId LeaderOf(MetadataResponse.Topic topic, int partition) =>
        Array.Find(topic.Partitions, known => known.Index == partition)?.LeaderId ?? BrokerId.None;

    /// <inheritdoc cref="SendNextAsync"/>
    private async Task<string?> SendAsync(BrokerId leader, PartitionBatches[] partitions, CancellationToken stopping)
    {
        var batches = Array.ConvertAll(partitions, p => new PooledBuffer());
        try
        {
            if (leader.IsNone) throw new KafkaException(ErrorCode.LeaderNotAvailable);
            var connection = await client.BrokerAsync(leader, Purpose.Produce, stopping);
            for (var i = 0; i < partitions.Length; i++) partitions[i].Encode(batches[i]);
            var request = new ProduceRequest
            {
                Acks = -1,
                TimeoutMs = (int)client.Options.RequestTimeout.TotalMilliseconds,
                TopicData =
                [
                    new(_topic, TopicId.None,
                        [.. partitions.Zip(batches, (p, b) => new ProduceRequest.Partition(p.Partition, b.WrittenMemory))]),
                ],
            };
            var response = await connection.SendAsync(request, stopping, ProduceCall.MaxVersion);
            string? problem = null;
            foreach (var answer in response.Responses.SelectMany(t => t.PartitionResponses))
                if (Array.Find(partitions, p => p.Partition == answer.Index) is { } partition)
                    problem = await SettleAsync(partition, answer, stopping) ?? problem;
            return problem;
        }
        catch (Exception e) when (Retry.IsRetriable(e))
        {
            return e.Message;
        }
        finally
        {
            foreach (var batch in batches) batch.Dispose();
        }
    }

    private async Task<string?> SettleAsync(PartitionBatches partition, ProduceResponse.Partition answer, CancellationToken stopping)
    {
        switch (answer.ErrorCode)
        {
            case ErrorCode.None or ErrorCode.DuplicateSequenceNumber:
                partition.Accept();
                return null;
            case ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge or ErrorCode.InvalidRecord or ErrorCode.InvalidTimestamp
                or ErrorCode.InvalidTopicException:
                await RefuseAsync(partition, answer.ErrorCode, answer.ErrorMessage);
                return null;
            // This batch may have been split before a restart. The broker detects duplicates only if it is split the same way again.
            case ErrorCode.OutOfOrderSequenceNumber when partition.TryHalve():
                return null;
            case ErrorCode.OutOfOrderSequenceNumber or ErrorCode.InvalidProducerEpoch or ErrorCode.UnknownProducerId:
                // After a power cut the saved window may be older than what the broker has. Some records may be stored twice then.
                partition.ChangeProducer(await ProducerIdentity.RequestAsync(client, stopping));
                break;
        }
        return new KafkaException(answer.ErrorCode, answer.ErrorMessage).Message;
    }

    private async Task RefuseAsync(PartitionBatches partition, ErrorCode code, string? reason)
    {
        using var record = partition.Refuse();
        if (record is not null) await storeRefused(_topic, record, code, reason);
    }

    /// <summary>Returns the topic's partitions and leaders. It waits while the topic or the queue's partition is missing or forbidden,
    /// because an administrator can change that.</summary>
    private async Task<MetadataResponse.Topic> TopicAsync(CancellationToken stopping)
    {
        var time = client.Options.Time;
        if (time.GetElapsedTime(_refreshedAt) >= client.Options.MaxMetadataAge) _metadata = null; // The topic may have more partitions now.
        while (_metadata is null)
        {
            var metadata = await client.RefreshAsync([_topic], stopping, allowAutoTopicCreation: true);
            var found = metadata.Topic(_topic);
            if (found is { ErrorCode: ErrorCode.None } && (queue.TargetPartition ?? 0) < found.Partitions.Length)
            {
                _metadata = found;
                _refreshedAt = time.GetTimestamp();
                break;
            }
            var error = found is null or { ErrorCode: ErrorCode.None } ? ErrorCode.UnknownTopicOrPartition : found.ErrorCode;
            await WaitAsync(null, new KafkaException(error).Message, client.Options.MaxRetryBackoff, stopping);
            stopping.ThrowIfCancellationRequested();
        }
        return _metadata;
    }

    /// <summary>Waits before the next attempt. Only the first failure of an outage is logged.</summary>
    private async Task WaitAsync(Exception? cause, string problem, TimeSpan time, CancellationToken stopping)
    {
        _metadata = null;
        if (!_isWaiting) Log.Waiting(logger, cause, _topic, problem);
        _isWaiting = true;
        await Task.Delay(time, client.Options.Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
