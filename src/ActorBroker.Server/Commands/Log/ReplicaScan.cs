using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands.Verifying;

/// <summary>Verifies one replica with VerifyLog requests, and collects the findings. After an error it sends no more requests.</summary>
/// <param name="onRead">Receives the number of bytes that each request has read.</param>
internal sealed class ReplicaScan(KafkaClient client, TopicPartition partition, BrokerId broker, Action<long> onRead)
{
    private readonly LogCorruption _damage = new();

    public BrokerId Broker => broker;

    /// <summary>The offsets of the log when the scan began. The end is fixed, because producers may outpace the scan.</summary>
    public OffsetRange Offsets { get; private set; }

    /// <summary>The high watermark when the scan began.</summary>
    public Offset HighWatermark { get; private set; }

    /// <summary>The most recent log start offset.</summary>
    public Offset LogStart { get; private set; }

    public bool IsCompacted { get; private set; }

    public long BytesRead { get; private set; }

    public bool HasWrongIndex { get; private set; }

    /// <summary>All corrupt offsets that any response has reported, even if they have been repaired since.</summary>
    public IReadOnlyList<OffsetRange> Corrupt => _damage.Ranges;

    /// <summary>Why the replica could not be verified, or null.</summary>
    public string? Error { get; set; }

    /// <summary>True if the error is that the broker does not respond.</summary>
    public bool IsUnreachable { get; private set; }

    /// <summary>True if the digests include every batch. A wrong index does not affect them.</summary>
    public bool IsComparable => Error is null && Corrupt.Count == 0;

    /// <summary>Requests the bounds of the log.</summary>
    public async Task BeginAsync(CancellationToken cancellation)
    {
        if (await SendAsync(default, cancellation) is not { } bounds) return;
        Offsets = new(bounds.LogStartOffset, bounds.LogEndOffset);
        HighWatermark = bounds.HighWatermark;
        IsCompacted = bounds.IsCompacted;
    }

    /// <returns>The digest of the offsets, which is meaningful only if <see cref="IsComparable"/> is still true.</returns>
    public async Task<long> VerifyAsync(OffsetRange offsets, CancellationToken cancellation)
    {
        var digest = 0L;
        while (!offsets.IsEmpty && await SendAsync(offsets, cancellation) is { } response)
        {
            digest = unchecked(digest + response.Digest);
            if (response.NextOffset <= offsets.From) Error = $"The log was truncated during verification, at offset {offsets.From}.";
            offsets = offsets with { From = response.NextOffset };
        }
        return digest;
    }

    private async Task<VerifyLogResponse?> SendAsync(OffsetRange offsets, CancellationToken cancellation)
    {
        if (Error is not null) return null;
        try
        {
            var response = await client.SendAsync(
                token => client.BrokerAsync(broker, Purpose.General, token),
                new VerifyLogRequest(partition.Topic, partition.Partition, offsets.From, offsets.To), ThrowIfTransient, cancellation);
            if (response.ErrorCode == ErrorCode.ClusterAuthorizationFailed) throw ErrorOf(response);
            if (response.ErrorCode == ErrorCode.None) Record(response);
            else Error = ErrorOf(response).Message;
            return Error is null ? response : null;
        }
        catch (Exception e) when (e is IOException or TimeoutException or KafkaException { Code: not ErrorCode.ClusterAuthorizationFailed })
        {
            Error = e.Message;
            IsUnreachable = e is not KafkaException { Code: not ErrorCode.BrokerNotAvailable };
            return null;
        }
    }

    private void Record(VerifyLogResponse response)
    {
        LogStart = response.LogStartOffset;
        BytesRead += response.BytesRead;
        HasWrongIndex |= response.HasWrongIndex;
        foreach (var range in response.CorruptRanges) _damage.Add(new(range.FromOffset, range.ToOffset));
        onRead(response.BytesRead);
    }

    /// <summary>The client retries while the broker is busy, or is opening or moving the log.</summary>
    private static void ThrowIfTransient(VerifyLogResponse response)
    {
        if (response.ErrorCode is ErrorCode.ThrottlingQuotaExceeded or ErrorCode.ReplicaNotAvailable) throw ErrorOf(response);
    }

    private static KafkaException ErrorOf(VerifyLogResponse response) =>
        new(response.ErrorCode, response.ErrorMessage ?? $"{response.ErrorCode}");
}
