using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Creates the managed topics of a library, such as a journal or a changelog, whichever client starts first.</summary>
/// <remarks>A reader that started earlier may have auto-created the topic with the broker's defaults. If it is still empty, it is deleted
/// and created again, because it may have more partitions or fewer replicas than the owner needs. A topic with records is left alone: they
/// are not the owner's, and compaction would destroy them.</remarks>
internal sealed class OwnedTopics(KafkaClient client)
{
    /// <summary>A reader can auto-create the topic again between its deletion and its creation.</summary>
    private const int MaxAttempts = 5;

    private readonly TopicAdmin _topics = new(client);

    /// <summary>Creates the topic unless it exists. The caller must check the configs of the topic that it finds afterwards.</summary>
    /// <param name="request">Builds the request, and is called only if the topic must be created.</param>
    public async Task EnsureAsync(string name, Func<Task<CreateTopicsRequest.Topic>> request, CancellationToken cancellation)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var found = (await _topics.ListAsync([name], cancellation)).Topic(name);
            var isMissing = found is null or { ErrorCode: ErrorCode.UnknownTopicOrPartition };
            if (!isMissing && !await TryDeleteUnusedAsync(found!, cancellation)) return;
            try
            {
                await _topics.CreateAsync(await request(), cancellation);
                return;
            }
            catch (KafkaException e) when (e.Code == ErrorCode.TopicAlreadyExists)
            {
                // Another instance of the application, or a reader, has created it meanwhile. The next attempt finds out which.
            }
        }
    }

    /// <summary>True if no partition of an existing topic has any records.</summary>
    public async Task<bool> IsEmptyAsync(MetadataResponse.Topic topic, CancellationToken cancellation)
    {
        var latest = topic.Partitions.ToDictionary(each => new TopicPartition(topic.Name!, each.Index), _ => OffsetQueries.Latest);
        return (await OffsetQueries.ListAsync(client, latest, cancellation)).Values.All(end => end == Offset.Zero);
    }

    private async Task<bool> TryDeleteUnusedAsync(MetadataResponse.Topic topic, CancellationToken cancellation)
    {
        if (!topic.IsAutoCreated || !await IsEmptyAsync(topic, cancellation)) return false;
        // The id protects a topic that another instance has just created under the same name.
        var request = new DeleteTopicsRequest([new(null, topic.TopicId)], (int)client.Options.RequestTimeout.TotalMilliseconds);
        var response = await client.SendAsync(client.ControllerAsync, request, _ => { }, cancellation);
        return response.Responses[0].ErrorCode is ErrorCode.None or ErrorCode.UnknownTopicId;
    }
}
