using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Shares;

/// <summary>The share session of a member with one broker. It has one request at a time, because each request needs the next
/// epoch.</summary>
/// <remarks>After a request without an answer the next fetch opens a new session. The broker then delivers the old session's records
/// again.</remarks>
internal sealed class LeaderSession(KafkaClient client, BrokerId leader, ConsumerOptions options, string memberId)
{
    private const int ClosingEpoch = -1;

    private HashSet<TopicIdPartition> _partitions = [];
    private int _epoch;

    public BrokerId Leader => leader;

    /// <summary>The fetch whose response the reader has not taken yet, or null if there is none.</summary>
    public Task<ShareFetchResponse>? Fetch { get; set; }

    /// <summary>The offsets that the member has acquired in this session and not settled. A second delivery replaces the first.</summary>
    public Dictionary<(TopicIdPartition Partition, Offset First), AcquiredRange> Held { get; } = [];

    /// <summary>The last fetch has failed, so the next one waits for new metadata.</summary>
    public bool HasFailed { get; set; }

    /// <summary>The partitions that had KAFKA_STORAGE_ERROR in the last response.</summary>
    public TopicPartition[] Unreadable { get; set; } = [];

    public async Task<ShareFetchResponse> FetchAsync(HashSet<TopicIdPartition> partitions, int maxRecords, CancellationToken cancellation)
    {
        var epoch = TakeEpoch();
        var forgotten = epoch == 0 ? [] : _partitions.Except(partitions).ToList();
        _partitions = partitions;
        if (epoch == 0) Held.Clear(); // The broker would refuse their answers, and with them those of other records.
        var request = new ShareFetchRequest
        {
            GroupId = options.GroupId,
            MemberId = memberId,
            ShareSessionEpoch = epoch,
            MaxWaitMs = (int)options.FetchMaxWait.TotalMilliseconds,
            MinBytes = options.FetchMinBytes,
            MaxBytes = options.FetchMaxBytes,
            MaxRecords = maxRecords,
            BatchSize = maxRecords,
            StartsAtOldest = options.OffsetReset == OffsetReset.Earliest,
            ShareAcquireMode = ShareAcquireMode.RecordLimit,
            Topics = [.. partitions.GroupBy(p => p.Topic).Select(topic => new ShareAcknowledgeRequest.Topic(
                topic.Key, [.. topic.Select(p => new ShareAcknowledgeRequest.Partition(p.Partition, []))]))],
            ForgottenTopicsData =
                [.. forgotten.GroupBy(p => p.Topic).Select(t => new TopicIdPartitions(t.Key, [.. t.Select(p => p.Partition)]))],
        };
        var connection = await client.BrokerAsync(leader, Purpose.Fetch, cancellation);
        var response = await connection.SendAsync(request, cancellation, timeout: options.FetchMaxWait + client.Options.RequestTimeout);
        Continue(epoch, response.ErrorCode, response.ErrorMessage);
        return response;
    }

    /// <summary>Sends the answers that were given since the last call. No fetch may be running.</summary>
    /// <exception cref="KafkaException">The broker has refused an answer, so it may deliver the record again.</exception>
    public async Task AcknowledgeAsync(CancellationToken cancellation)
    {
        var answered = Held.Values.Where(range => range.Answer is not null).OrderBy(range => range.First.Value).ToList();
        if (answered.Count == 0) return;
        foreach (var range in answered)
            if (range.Answer != AcknowledgeType.Renew) Held.Remove((range.Partition, range.First));
        var isStored = false;
        try
        {
            await SendAsync(answered, cancellation);
            isStored = true;
        }
        finally
        {
            foreach (var range in answered.Where(range => range.Answer == AcknowledgeType.Renew))
            {
                range.Answer = null;
                range.HasRenewalFailed = !isStored;
            }
        }
    }

    private async Task SendAsync(List<AcquiredRange> answered, CancellationToken cancellation)
    {
        var epoch = TakeEpoch();
        if (epoch == 0)
            throw new KafkaException(ErrorCode.ShareSessionNotFound, "The session in which the records were acquired has ended");
        var request = new ShareAcknowledgeRequest(options.GroupId, memberId, epoch, AcquiredRange.Encode(answered))
        {
            IsRenewAck = answered.Exists(range => range.Answer == AcknowledgeType.Renew),
        };
        var connection = await client.BrokerAsync(leader, Purpose.Fetch, cancellation);
        var response = await connection.SendAsync(request, cancellation);
        Continue(epoch, response.ErrorCode, response.ErrorMessage);
        foreach (var partition in response.Responses.SelectMany(topic => topic.Partitions))
            KafkaException.ThrowIfError(partition.ErrorCode, partition.ErrorMessage);
    }

    /// <summary>Ends the session, so that other members get its unanswered records at once.</summary>
    public async Task CloseAsync(CancellationToken cancellation)
    {
        if (TakeEpoch() == 0) return;
        var connection = await client.BrokerAsync(leader, Purpose.Fetch, cancellation);
        await connection.SendAsync(new ShareAcknowledgeRequest(options.GroupId, memberId, ClosingEpoch, []), cancellation);
    }

    private int TakeEpoch() => Interlocked.Exchange(ref _epoch, 0);

    private void Continue(int epoch, ErrorCode error, string? message)
    {
        KafkaException.ThrowIfError(error, message);
        _epoch = epoch == int.MaxValue ? 1 : epoch + 1;
    }
}
