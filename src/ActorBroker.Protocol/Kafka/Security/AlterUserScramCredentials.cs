namespace ActorBroker.Protocol.Kafka;

/// <summary>Sets or removes passwords (KIP-554). The client salts a password, so the broker never receives it.</summary>
[KafkaRequest<AlterUserScramCredentialsResponse>(51, "0", Flexible = "0+")]
internal sealed partial record AlterUserScramCredentialsRequest(
    AlterUserScramCredentialsRequest.Deletion[] Deletions, AlterUserScramCredentialsRequest.Upsertion[] Upsertions)
{
    public readonly record struct Deletion(string Name, ScramMechanism Mechanism);

    public readonly record struct Upsertion(string Name, ScramMechanism Mechanism, int Iterations, byte[] Salt, byte[] SaltedPassword);
}

/// <summary>The response has one result for each user.</summary>
internal sealed partial record AlterUserScramCredentialsResponse(
    AlterUserScramCredentialsResponse.Result[] Results, [First] int ThrottleTimeMs = 0)
{
    public readonly record struct Result(string User, ErrorCode ErrorCode, string? ErrorMessage);
}
