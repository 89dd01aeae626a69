namespace ActorBroker.Protocol.Kafka;

/// <summary>The client chooses a mechanism. After v1 it sends its tokens by SaslAuthenticate, after v0 as frames that contain nothing
/// else.</summary>
[KafkaRequest<SaslHandshakeResponse>(17, "0-1")]
internal sealed partial record SaslHandshakeRequest(string Mechanism);

/// <param name="Mechanisms">The mechanisms that the listener allows.</param>
internal sealed partial record SaslHandshakeResponse(ErrorCode ErrorCode, string[] Mechanisms);
