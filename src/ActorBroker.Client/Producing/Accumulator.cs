using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client.Producing;

/// <summary>
/// Buffers a producer's undelivered records, and decides which batches go into the next request to each broker and when. It uses no clock,
/// tasks or locks. Times are relative to an arbitrary origin.
/// </summary>
/// <remarks>
/// A batch is sent when it is full. A partial batch is sent after <c>linger.ms</c>, but only if the broker has no requests in flight or is
/// being sent one anyway. A lone record therefore goes out immediately, while under load each request carries everything that arrived
/// during the previous one.
/// <para>After each call the owner acts on <see cref="ToSend"/>, <see cref="Expired"/>, <see cref="NextTick"/>, <see cref="NeedsMetadata"/>
/// and <see cref="NeedsIdentity"/>.</para>
/// </remarks>
internal sealed class Accumulator(ProducerOptions options, Random random)
{
    private readonly Dictionary<string, TopicQueues> _topics = [];
    private readonly Dictionary<BrokerId, BrokerQueue> _brokers = [];
    private long _requests;

    /// <summary>The producer's id, if it is idempotent. A partition starts new epochs by itself.</summary>
    public ProducerIdentity Identity { get; private set; } = ProducerIdentity.None;

    /// <summary>The brokers for which the owner must call <see cref="Take"/> and send, until that method returns false.</summary>
    public Queue<BrokerQueue> ToSend { get; } = new();

    /// <summary>The batches that the owner must fail because <c>delivery.timeout.ms</c> has elapsed.</summary>
    public Queue<ProducerBatch> Expired { get; } = new();

    /// <summary>The time at which <see cref="Tick"/> is due, or <see cref="TimeSpan.MaxValue"/> if nothing waits.</summary>
    public TimeSpan NextTick { get; private set; } = TimeSpan.MaxValue;

    /// <summary>Whether a partition with records has no leader, or its known leader is outdated.</summary>
    public bool NeedsMetadata { get; private set; }

    /// <summary>There is no <see cref="Identity"/> yet, or a partition has used up its epochs.</summary>
    public bool NeedsIdentity { get; private set; } = options.Idempotent;

    public long BufferedBytes { get; private set; }

    public bool IsFull => BufferedBytes >= options.BufferBytes;

    public int RequestsInFlight => _brokers.Values.Sum(b => b.InFlight);

    /// <summary>The topics that the producer has used.</summary>
    public IReadOnlyCollection<string> Topics => _topics.Keys;

    private IEnumerable<PartitionQueue> Partitions => _topics.Values.SelectMany(t => t.Partitions);

    /// <summary>Returns the topic's queues, or null if its metadata are not known yet.</summary>
    public TopicQueues? Topic(string name) => _topics.GetValueOrDefault(name);

    /// <summary>Adds a topic, or applies new leaders and partitions.</summary>
    public void Update(MetadataResponse.Topic metadata, TimeSpan now)
    {
        if (!_topics.TryGetValue(metadata.Name!, out var topic)) _topics[metadata.Name!] = topic = new(metadata.Name!);
        topic.Update(metadata, LeaderOf, partition => new(partition, options.Idempotent ? options.MaxInFlight : 1));
        foreach (var partition in topic.Partitions) Enlist(partition, now);
    }

    /// <summary>Sets <see cref="NeedsMetadata"/>. The owner clears it before <see cref="Update"/>, and sets it to request
    /// metadata.</summary>
    public void RequestMetadata(bool isNeeded) => NeedsMetadata = isNeeded;

    public void Identify(ProducerIdentity identity, TimeSpan now)
    {
        Identity = identity;
        NeedsIdentity = false;
        foreach (var partition in Partitions) Enlist(partition, now);
    }

    /// <summary>All further records belong to the next transaction.</summary>
    public void BeginTransaction(ProducerIdentity identity)
    {
        Identity = identity;
        NeedsIdentity = false;
        foreach (var partition in Partitions) partition.BeginTransaction(identity);
    }

    /// <summary>Adds a record to the open batch of its partition.</summary>
    /// <returns>The delivery, or null if no batch has room. The caller then calls <see cref="Open"/> and tries again.</returns>
    /// <exception cref="KafkaException">The partition does not exist.</exception>
    public Delivery? Append(TopicQueues topic, in ProducerRecord record, long recordBytes, long nowMs)
    {
        var partition = topic.Choose(record, random);
        if (partition.Open is not { } batch || !Fits(record, recordBytes, batch)) return null;
        var before = batch.Records == 0 ? 0 : batch.UncompressedBytes;
        var delivery = batch.Append(record, nowMs);
        BufferedBytes += batch.UncompressedBytes - before;
        return delivery;
    }

    /// <summary>Opens a batch for the record.</summary>
    /// <exception cref="KafkaException">The partition does not exist.</exception>
    public void Open(TopicQueues topic, in ProducerRecord record, long recordBytes, TimeSpan now)
    {
        var partition = topic.Choose(record, random);
        if (partition.Open is not null)
        {
            partition.Close();
            Enlist(partition, now);
            partition = topic.Choose(record, random); // A record without a key may now go to another partition.
            if (partition.Open is { } other && Fits(record, recordBytes, other)) return;
            partition.Close();
        }
        var bytes = Math.Max(Math.Min(partition.ExpectedBytes, options.BatchBytes), recordBytes + RecordBatchHeader.SizeBytes);
        partition.Begin(new(partition, record.Codec ?? options.Codec, (int)bytes, now));
        Enlist(partition, now);
        WakeAt(now + options.DeliveryTimeout);
    }

    /// <summary>Sends all batches without waiting for more records.</summary>
    /// <returns>All batches that are not delivered.</returns>
    public List<ProducerBatch> Flush(TimeSpan now)
    {
        var batches = new List<ProducerBatch>();
        foreach (var partition in Partitions)
        {
            if (partition.IsEmpty) continue;
            partition.Close();
            Enlist(partition, now);
            batches.AddRange(partition.Batches);
        }
        return batches;
    }

    /// <summary>Takes the batches of the next request to a broker, at most one of each partition.</summary>
    /// <returns>False if there are no batches. The caller must then stop sending.</returns>
    public bool Take(BrokerQueue broker, List<ProducerBatch> batches, TimeSpan now)
    {
        Invariant.Holds(broker.IsSending);
        _requests++;
        var bytes = 0L;
        if (broker.InFlight < options.MaxInFlight && !NeedsIdentity)
        {
            for (var n = broker.Whole.Count; n > 0 && bytes < options.MaxRequestBytes; n--)
            {
                var partition = broker.Whole.Dequeue();
                if (partition.WholeAt == broker) partition.WholeAt = null;
                if (partition.Leader == broker && partition.HasWhole(now)) bytes += AddNext(partition, batches, now);
            }
            for (var n = broker.InFlight == 0 || bytes > 0 ? broker.Partial.Count : 0; n > 0 && bytes < options.MaxRequestBytes; n--)
            {
                var partition = broker.Partial.Dequeue();
                if (partition.PartialAt == broker) partition.PartialAt = null;
                if (partition.Leader == broker && partition.MaySend(now)) bytes += AddNext(partition, batches, now);
            }
        }
        broker.IsSending = batches.Count > 0;
        if (broker.IsSending) broker.InFlight++;
        return broker.IsSending;
    }

    /// <summary>Ends a request that was answered or has failed. First call <see cref="Stored"/> or <see cref="Refused"/> for each of its
    /// batches.</summary>
    public void Answered(BrokerQueue broker)
    {
        broker.InFlight--;
        StartSending(broker);
    }

    public void Stored(ProducerBatch batch, TimeSpan now)
    {
        batch.Queue.Stored(batch);
        BufferedBytes -= batch.UncompressedBytes;
        Enlist(batch.Queue, now);
    }

    /// <param name="error">The broker's error, or null if there was no answer.</param>
    public BatchOutcome Refused(ProducerBatch batch, ErrorCode? error, bool isRetriable, TimeSpan now)
    {
        var mayRetry = (isRetriable || (PartitionQueue.IsOfSequence(error) && !Identity.IsTransactional))
            && batch.Attempts <= options.Retries && !IsExpired(batch, now);
        var result = batch.Queue.Refused(batch, error, mayRetry);
        if (result == BatchOutcome.Repeat) batch.RetryAt = now + Backoff(batch.Attempts);
        else BufferedBytes -= batch.UncompressedBytes;
        if (result == BatchOutcome.Split)
        {
            var (first, second) = batch.Split();
            batch.Queue.Replace(batch, first, second);
            BufferedBytes += first.UncompressedBytes + second.UncompressedBytes;
        }
        Enlist(batch.Queue, now);
        return result;
    }

    /// <summary>Removes all batches that are not in flight.</summary>
    public List<ProducerBatch> Drop()
    {
        var batches = new List<ProducerBatch>();
        foreach (var partition in Partitions)
            while (partition.Oldest is { IsInFlight: false } oldest)
            {
                partition.DropOldest();
                BufferedBytes -= oldest.UncompressedBytes;
                batches.Add(oldest);
            }
        return batches;
    }

    /// <summary>Handles the linger times, backoffs and delivery timeouts that have elapsed.</summary>
    public void Tick(TimeSpan now)
    {
        NextTick = TimeSpan.MaxValue;
        foreach (var partition in Partitions)
        {
            if (partition.IsEmpty) continue;
            foreach (var batch in partition.Batches)
            {
                if (!IsExpired(batch, now))
                {
                    WakeAt(batch.Started + options.DeliveryTimeout);
                    break;
                }
                Expired.Enqueue(batch);
            }
            Enlist(partition, now);
        }
    }

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;

    private bool Fits(in ProducerRecord record, long recordBytes, ProducerBatch batch) =>
        batch.Records == 0
            || (batch.UncompressedBytes + recordBytes <= options.BatchBytes && batch.Codec == (record.Codec ?? options.Codec));

    private bool IsExpired(ProducerBatch batch, TimeSpan now) => now - batch.Started >= options.DeliveryTimeout;

    private TimeSpan Backoff(int attempts) =>
        Min(options.RetryBackoff * Math.Pow(2, Math.Min(attempts, 30) - 1), options.MaxRetryBackoff);

    private void WakeAt(TimeSpan time) => NextTick = Min(NextTick, time);

    private BrokerQueue? LeaderOf(BrokerId broker)
    {
        if (broker.IsNone) return null;
        if (!_brokers.TryGetValue(broker, out var queue)) _brokers[broker] = queue = new(broker);
        return queue;
    }

    /// <summary>Adds the partition to the queues of its leader if it has something to send, or sets the time at which it will.</summary>
    private void Enlist(PartitionQueue partition, TimeSpan now)
    {
        while (partition.Oldest is { IsInFlight: false } oldest && IsExpired(oldest, now))
        {
            partition.DropOldest();
            BufferedBytes -= oldest.UncompressedBytes;
            Expired.Enqueue(oldest);
        }
        if (partition.IsEmpty) return;
        if (partition.Leader is not { } leader)
        {
            NeedsMetadata = true;
            return;
        }
        if (partition.HasWhole(now))
        {
            if (partition.WholeAt != leader) leader.Whole.Enqueue(partition);
            partition.WholeAt = leader;
        }
        else if (partition.RetryAt is { } retryAt && retryAt > now)
        {
            WakeAt(retryAt);
            NeedsMetadata |= partition.IsLeaderLost;
        }
        else if (partition.MaySend(now))
        {
            var due = partition.Open!.Started + options.Linger;
            if (due > now) WakeAt(due);
            else
            {
                if (partition.PartialAt != leader) leader.Partial.Enqueue(partition);
                partition.PartialAt = leader;
            }
        }
        StartSending(leader);
    }

    private void StartSending(BrokerQueue broker)
    {
        if (broker.IsSending || broker.InFlight >= options.MaxInFlight || NeedsIdentity) return;
        if (broker.Whole.Count == 0 && (broker.InFlight > 0 || broker.Partial.Count == 0)) return;
        broker.IsSending = true;
        ToSend.Enqueue(broker);
    }

    private int AddNext(PartitionQueue partition, List<ProducerBatch> batches, TimeSpan now)
    {
        var batch = partition.LastRequest == _requests ? null : partition.Take(Identity);
        if (batch is null)
        {
            NeedsIdentity |= partition.LastRequest != _requests;
            Enlist(partition, now);
            return 0;
        }
        partition.LastRequest = _requests;
        batches.Add(batch);
        Enlist(partition, now); // The partition may have more batches.
        return batch.UncompressedBytes;
    }
}
