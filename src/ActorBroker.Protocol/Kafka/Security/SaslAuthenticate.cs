namespace ActorBroker.Protocol.Kafka;

/// <summary>Carries a token of the mechanism that SaslHandshake has chosen (KIP-152, KIP-368).</summary>
[KafkaRequest<SaslAuthenticateResponse>(36, "0-2", Flexible = "2+")]
internal sealed partial record SaslAuthenticateRequest(byte[] AuthBytes);

/// <param name="SessionLifetimeMs">The client must authenticate again within this time. With 0 it need not.</param>
internal sealed partial record SaslAuthenticateResponse(
    ErrorCode ErrorCode, string? ErrorMessage, byte[] AuthBytes, [Versions("1+")] long SessionLifetimeMs = 0);
