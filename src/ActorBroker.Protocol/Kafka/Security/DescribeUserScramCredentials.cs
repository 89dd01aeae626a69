namespace ActorBroker.Protocol.Kafka;

/// <summary>Lists the users that have passwords (KIP-554).</summary>
/// <param name="Users">Null or an empty list means all users with credentials.</param>
[KafkaRequest<DescribeUserScramCredentialsResponse>(50, "0", Flexible = "0+")]
internal sealed partial record DescribeUserScramCredentialsRequest(DescribeUserScramCredentialsRequest.UserName[]? Users)
{
    public readonly record struct UserName(string Name);
}

/// <summary>The response has no salts and no keys.</summary>
internal sealed partial record DescribeUserScramCredentialsResponse(
    ErrorCode ErrorCode, string? ErrorMessage, DescribeUserScramCredentialsResponse.Result[] Results, [First] int ThrottleTimeMs = 0)
{
    public readonly record struct Result(string User, ErrorCode ErrorCode, string? ErrorMessage, CredentialInfo[] CredentialInfos);

    public readonly record struct CredentialInfo(ScramMechanism Mechanism, int Iterations);
}
