namespace ActorBroker.Protocol.Kafka;

/// <summary>Gives all further requests of the connection the permissions and quotas of another client. A broker's gateway sends it for a
/// program that has logged in there. Only ActorBroker has this API, and only at the listener between brokers.</summary>
/// <param name="User">The user's name, or null if the client is anonymous.</param>
/// <param name="Host">The client's address without the port.</param>
[KafkaRequest<ActForUserResponse>(1010, "0", Flexible = "0+")]
internal sealed partial record ActForUserRequest(string? User, string Host);

internal sealed partial record ActForUserResponse(ErrorCode ErrorCode);
