namespace ActorBroker.Protocol.Kafka;

/// <summary>Makes a broker a voter (KIP-853). Version 1 is not supported, because only Kafka's own controllers send it.</summary>
/// <param name="ClusterId">The id of the cluster, or null for any cluster.</param>
[KafkaRequest<RaftVoterResponse>(80, "0", Flexible = "0+")]
internal sealed partial record AddRaftVoterRequest(
    string? ClusterId, int TimeoutMs, BrokerId VoterId, TopicId VoterDirectoryId, VoterListener[] Listeners);

/// <summary>Removes a broker from the voters (KIP-853).</summary>
/// <param name="ClusterId">The id of the cluster, or null for any cluster.</param>
/// <param name="VoterDirectoryId">The id of the voter's disk, or none for any disk.</param>
[KafkaRequest<RaftVoterResponse>(81, "0", Flexible = "0+")]
internal sealed partial record RemoveRaftVoterRequest(string? ClusterId, BrokerId VoterId, TopicId VoterDirectoryId);

/// <summary>The response of AddRaftVoter and of RemoveRaftVoter.</summary>
[KafkaStructure(Flexible = "0+")]
internal sealed partial record RaftVoterResponse(ErrorCode ErrorCode, string? ErrorMessage = null, [First] int ThrottleTimeMs = 0);

/// <summary>An address at which other voters reach a voter.</summary>
internal readonly record struct VoterListener(string Name, string Host, ushort Port);
