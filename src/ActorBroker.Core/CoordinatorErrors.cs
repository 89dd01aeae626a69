using ActorBroker.Protocol;

namespace ActorBroker.Core;

/// <summary>Translates the errors of the partition in which a coordinator stores its state, because its clients do not expect
/// them.</summary>
internal static class CoordinatorErrors
{
    /// <param name="tooLarge">The error if the records are too large for one batch.</param>
    public static ErrorCode Of(ErrorCode error, ErrorCode tooLarge = ErrorCode.UnknownServerError) => error switch
    {
        ErrorCode.UnknownTopicOrPartition or ErrorCode.NotEnoughReplicas or ErrorCode.NotEnoughReplicasAfterAppend
            or ErrorCode.RequestTimedOut => ErrorCode.CoordinatorNotAvailable,
        ErrorCode.NotLeaderOrFollower or ErrorCode.KafkaStorageError or ErrorCode.FencedLeaderEpoch => ErrorCode.NotCoordinator,
        ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge or ErrorCode.InvalidFetchSize => tooLarge,
        _ => error,
    };
}
