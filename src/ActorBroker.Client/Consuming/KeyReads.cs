using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Consuming;

/// <summary>Reads the records of one key from the leader of a partition with a key index.</summary>
internal static class KeyReads
{
    private static readonly int MaxDecompressedBytes = new ConsumerOptions().MaxDecompressedBytes;

    /// <returns>A response without an error.</returns>
    /// <exception cref="KafkaException">The topic has no key index, or the partition has had no leader until the retries ended.</exception>
    public static Task<ReadKeyResponse> ReadAsync(KafkaClient client, ReadKeyRequest request, CancellationToken cancellation)
    {
        var partition = new TopicPartition(request.Topic, request.Partition);
        var isRetry = false;
        return Retry.RunAsync(client.Options, async token =>
        {
            if (isRetry || client.Metadata.LeaderOf(partition).IsNone)
                (await client.RefreshAsync([partition.Topic], token)).RequireTopic(partition.Topic);
            isRetry = true;
            var connection = await client.BrokerAsync(client.Metadata.LeaderOf(partition), Purpose.General, token);
            var response = await connection.SendAsync(request, token);
            KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
            return response;
        }, cancellation);
    }

    /// <returns>The response, or null if the topic has no key index, or the broker is Kafka.</returns>
    /// <inheritdoc cref="ReadAsync" path="/exception"/>
    public static async Task<ReadKeyResponse?> TryReadAsync(KafkaClient client, ReadKeyRequest request, CancellationToken cancellation)
    {
        try
        {
            return await ReadAsync(client, request, cancellation);
        }
        catch (KafkaException e) when (e.Code is ErrorCode.InvalidConfig or ErrorCode.UnsupportedVersion)
        {
            return null;
        }
    }

    /// <summary>Decodes the records of a response like those of a fetch.</summary>
    public static FetchedRecords Open(ReadKeyRequest request, ReadKeyResponse response) => new(
        new(request.Topic, request.Partition), request.FromOffset, response.NextOffset, response.Records, aborted: null,
        MaxDecompressedBytes);

    /// <summary>Copies the records of a response.</summary>
    public static List<ConsumedRecord> Copy(ReadKeyRequest request, ReadKeyResponse response)
    {
        using var records = Open(request, response);
        var copies = new List<ConsumedRecord>();
        for (; records.MoveNext(); records.Accept(copies[^1].Offset)) copies.Add(ConsumedRecord.Copy(records));
        return copies;
    }
}
