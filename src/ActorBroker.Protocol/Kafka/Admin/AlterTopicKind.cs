namespace ActorBroker.Protocol.Kafka;

/// <summary>Sets the kind of an existing topic, or removes it with <see cref="TopicKind.Plain"/>. Only ActorBroker has this API.</summary>
/// <param name="Owner">The name that error messages show. It may be empty.</param>
[KafkaRequest<AlterTopicKindResponse>(1033, "0", Flexible = "0+")]
internal sealed partial record AlterTopicKindRequest(string Topic, TopicKind Kind, string Owner);

internal sealed partial record AlterTopicKindResponse(ErrorCode ErrorCode, string? ErrorMessage, [First] int ThrottleTimeMs = 0);
