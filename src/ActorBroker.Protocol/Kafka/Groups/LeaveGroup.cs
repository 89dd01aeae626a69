namespace ActorBroker.Protocol.Kafka;

/// <summary>Removes members from a classic group (KIP-345, KIP-800).</summary>
[KafkaRequest<LeaveGroupResponse>(13, "0-5", Flexible = "4+")]
internal sealed partial record LeaveGroupRequest(string GroupId, [SingleItem("0-2")] LeaveGroupRequest.Member[] Members)
{
    public readonly record struct Member(
        string MemberId,
        [Versions("3+")] string? GroupInstanceId = null,
        [Versions("5+")] string? Reason = null);
}

/// <param name="Members">Versions up to 2 have no list. The error of the only member becomes the error of the response.</param>
internal sealed partial record LeaveGroupResponse(
    ErrorCode ErrorCode,
    [Versions("3+")] LeaveGroupResponse.Member[] Members,
    [First, Versions("1+")] int ThrottleTimeMs = 0)
{
    internal LeaveGroupResponse BeforeWrite(short version) =>
        version <= 2 && ErrorCode == ErrorCode.None && Members is [var only] ? this with { ErrorCode = only.ErrorCode } : this;

    public readonly record struct Member(string MemberId, string? GroupInstanceId, ErrorCode ErrorCode);
}
