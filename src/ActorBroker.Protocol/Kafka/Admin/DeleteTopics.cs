namespace ActorBroker.Protocol.Kafka;

/// <summary>Deletes topics by name, or from v6 on by id (KIP-516).</summary>
[KafkaRequest<DeleteTopicsResponse>(20, "1-6", Flexible = "4+")]
internal sealed partial record DeleteTopicsRequest(DeleteTopicsRequest.Topic[] Topics, int TimeoutMs)
{
    /// <param name="Name">The topic's name, or null if the request has its id.</param>
    /// <remarks>Before v6 a topic is only a string, not a structure.</remarks>
    public readonly record struct Topic(string? Name, TopicId TopicId = default)
    {
        public static Topic Read(ref WireReader wire, short version)
        {
            if (version < 6) return new(wire.String(flexible: version >= 4));
            return wire.SkipTagsAfter(new Topic(wire.NullableString(flexible: true), wire.TopicId()));
        }

        public void Write(WireWriter wire, short version)
        {
            wire.NullableString(version < 6 ? Name ?? "" : Name, flexible: version >= 4);
            if (version < 6) return;
            wire.TopicId(TopicId);
            wire.NoTags();
        }
    }
}

internal sealed partial record DeleteTopicsResponse(DeleteTopicsResponse.Topic[] Responses, [First] int ThrottleTimeMs = 0)
{
    /// <param name="Name">The topic's name. From v6 on it is null if the topic id is unknown.</param>
    public readonly record struct Topic(
        [NullableVersions("6+")] string? Name,
        [Versions("6+")] TopicId TopicId,
        ErrorCode ErrorCode,
        [Versions("5+")] string? ErrorMessage = null);
}
