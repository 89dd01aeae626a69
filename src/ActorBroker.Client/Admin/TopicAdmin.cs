using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Lists topics, and has the controller create and delete them and add partitions.</summary>
internal sealed class TopicAdmin(KafkaClient client)
{
    private int TimeoutMs => (int)client.Options.RequestTimeout.TotalMilliseconds;

    /// <param name="names">The topics to list, or null for all topics.</param>
    public Task<ClusterMetadata> ListAsync(IReadOnlyCollection<string>? names, CancellationToken cancellation) =>
        Retry.RunAsync(client.Options, token => client.RefreshAsync(names, token), cancellation);

    public async Task<MetadataResponse.Topic[]> AllAsync(CancellationToken cancellation) =>
        (await ListAsync(null, cancellation)).Response.Topics;

    /// <inheritdoc cref="ClusterMetadata.RequireTopic"/>
    public async Task<MetadataResponse.Topic> RequireAsync(string name, CancellationToken cancellation) =>
        (await ListAsync([name], cancellation)).RequireTopic(name);

    /// <exception cref="KafkaException">The controller refused to create the topic.</exception>
    public async Task<CreateTopicsResponse.Topic> CreateAsync(CreateTopicsRequest.Topic topic, CancellationToken cancellation) =>
        (await client.SendAsync(
            client.ControllerAsync, new CreateTopicsRequest([topic], TimeoutMs),
            r => KafkaException.ThrowIfError(r.Topics[0].ErrorCode, r.Topics[0].ErrorMessage), cancellation)).Topics[0];

    public Task DeleteAsync(string name, CancellationToken cancellation) => client.SendAsync(
        client.ControllerAsync, new DeleteTopicsRequest([new(name)], TimeoutMs),
        r => ThrowIfError(name, r.Responses[0].ErrorCode, r.Responses[0].ErrorMessage), cancellation);

    /// <param name="count">The new number of partitions.</param>
    /// <param name="asOwner">True if the caller owns the managed topic.</param>
    public Task AddPartitionsAsync(string name, int count, CancellationToken cancellation, bool asOwner = false) => client.SendAsync(
        client.ControllerAsync, new CreatePartitionsRequest([new(name, count, null)], TimeoutMs) { AsOwner = asOwner },
        r => ThrowIfError(name, r.Results[0].ErrorCode, r.Results[0].ErrorMessage), cancellation);

    /// <summary>Deletes the records below an offset in each partition. A failure at one leader does not affect the others.</summary>
    /// <returns>The result of each partition: its new log start offset, or its last error.</returns>
    public async Task<Dictionary<TopicPartition, DeleteRecordsResponse.Partition>> DeleteRecordsAsync(
        IReadOnlyDictionary<TopicPartition, Offset> before, CancellationToken cancellation)
    {
        Dictionary<TopicPartition, DeleteRecordsResponse.Partition> results = [];
        try
        {
            return await Retry.RunAsync(client.Options, async token =>
            {
                var metadata = await client.RefreshAsync([.. before.Keys.Select(p => p.Topic).Distinct()], token);
                var open = before.Keys.Where(id => !results.TryGetValue(id, out var result) || result.ErrorCode != ErrorCode.None).ToList();
                foreach (var id in open) results[id] = new(id.Partition, Offset.None, ErrorCode.LeaderNotAvailable);
                foreach (var led in open.GroupBy(metadata.LeaderOf).Where(led => !led.Key.IsNone)) await TrySendAsync(led.Key, led, token);
                KafkaException.ThrowIfError(results.Values.Select(result => result.ErrorCode).FirstOrDefault(ErrorTexts.IsRetriable));
                return results;
            }, cancellation);
        }
        catch (Exception e) when (e is KafkaException or IOException or TimeoutException && results.Count > 0)
        {
            return results; // The retries have ended. Some partitions may have lost their records, which the caller must learn.
        }

        async Task TrySendAsync(BrokerId leader, IEnumerable<TopicPartition> partitions, CancellationToken token)
        {
            try
            {
                await SendAsync(leader, partitions, token);
            }
            catch (Exception e) when (e is IOException or TimeoutException or KafkaException)
            {
                var error = (e as KafkaException)?.Code ?? ErrorCode.NetworkException;
                foreach (var id in partitions) results[id] = new(id.Partition, Offset.None, error);
            }
        }

        async Task SendAsync(BrokerId leader, IEnumerable<TopicPartition> partitions, CancellationToken token)
        {
            var topics = partitions.GroupBy(p => p.Topic, p => new DeleteRecordsRequest.Partition(p.Partition, before[p]))
                .Select(topic => new DeleteRecordsRequest.Topic(topic.Key, [.. topic]));
            var connection = await client.BrokerAsync(leader, Purpose.General, token);
            // The broker must give up first, so that its response says which partitions have timed out.
            var response = await connection.SendAsync(new DeleteRecordsRequest([.. topics], TimeoutMs / 2), token);
            foreach (var topic in response.Topics)
                foreach (var partition in topic.Partitions) results[new(topic.Name, partition.Index)] = partition;
        }
    }

    public Task SetKindAsync(string name, TopicKind kind, string owner, CancellationToken cancellation) => client.SendAsync(
        client.ControllerAsync, new AlterTopicKindRequest(name, kind, owner), r => ThrowIfError(name, r.ErrorCode, r.ErrorMessage),
        cancellation);

    /// <summary>Throws the error. An unknown topic is retriable elsewhere, because the topic may be new, but here no retry helps.</summary>
    public static void ThrowIfError(string topic, ErrorCode error, string? message)
    {
        if (error == ErrorCode.UnknownTopicOrPartition) throw new TopicNotFoundException(topic);
        KafkaException.ThrowIfError(error, message);
    }
}
