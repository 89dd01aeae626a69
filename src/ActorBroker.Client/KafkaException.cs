using System.Text;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>A broker returned an error. The message has Kafka's name and number for the error, and an explanation.</summary>
public sealed class KafkaException(ErrorCode code, string? detail = null, Exception? cause = null)
    : Exception($"{ErrorTexts.NameOf(code)} ({(short)code}): {detail ?? ErrorTexts.SentenceOf(code)}", cause)
{
    public ErrorCode Code { get; } = code;

    /// <summary>Whether the same request may succeed later or at another broker.</summary>
    public bool IsRetriable => ErrorTexts.IsRetriable(Code);

    /// <exception cref="KafkaException">The code is not <see cref="ErrorCode.None"/>.</exception>
    public static void ThrowIfError(ErrorCode code, string? detail = null)
    {
        if (code != ErrorCode.None) throw new KafkaException(code, string.IsNullOrEmpty(detail) ? null : detail);
    }
}

/// <summary>Names and explanations of Kafka's error codes, and which of them can be retried.</summary>
internal static class ErrorTexts
{
    /// <summary>Returns Kafka's name of the error, such as <c>UNKNOWN_TOPIC_OR_PARTITION</c>.</summary>
    public static string NameOf(ErrorCode code)
    {
        if (!Enum.IsDefined(code)) return "UNKNOWN_ERROR_CODE";
        var name = new StringBuilder();
        foreach (var letter in code.ToString())
        {
            if (char.IsUpper(letter) && name.Length > 0) name.Append('_');
            name.Append(char.ToUpperInvariant(letter));
        }
        return name.ToString();
    }

    public static string SentenceOf(ErrorCode code) => code switch
    {
        ErrorCode.OffsetOutOfRange => "The offset is before the log's start or after its end.",
        ErrorCode.CorruptMessage => "The records were corrupted on their way to the broker.",
        ErrorCode.UnknownTopicOrPartition => "This broker does not host the topic or partition.",
        ErrorCode.LeaderNotAvailable => "The partition has no leader at the moment.",
        ErrorCode.NotLeaderOrFollower => "This broker no longer leads the partition.",
        ErrorCode.RequestTimedOut => "The broker did not finish the request in time.",
        ErrorCode.MessageTooLarge => "The records exceed the topic's max.message.bytes.",
        ErrorCode.CoordinatorLoadInProgress => "The coordinator is loading its groups or transactions.",
        ErrorCode.CoordinatorNotAvailable => "There is no coordinator at the moment.",
        ErrorCode.NotCoordinator => "This broker does not coordinate the group or transactional id.",
        ErrorCode.InvalidTopicException =>
            "A topic's name has 1 to 249 letters, digits, dots, underscores and hyphens, and is not . or ..",
        ErrorCode.NotEnoughReplicas => "Fewer than min.insync.replicas are in sync.",
        ErrorCode.IllegalGeneration => "The group has a newer generation.",
        ErrorCode.UnknownMemberId => "The coordinator does not know this member.",
        ErrorCode.RebalanceInProgress => "The group is rebalancing.",
        ErrorCode.TopicAlreadyExists => "A topic of this name exists.",
        ErrorCode.InvalidPartitions => "The number of partitions is not allowed.",
        ErrorCode.InvalidReplicationFactor => "The replication factor is below 1 or above the number of brokers.",
        ErrorCode.InvalidConfig => "A configuration key or value is not allowed.",
        ErrorCode.NotController => "This broker is not the controller.",
        ErrorCode.NonEmptyGroup => "The group still has members; stop them first.",
        ErrorCode.GroupIdNotFound => "There is no such group.",
        ErrorCode.GroupSubscribedToTopic => "Members of the group subscribe to the topic; stop them first.",
        ErrorCode.ProducerFenced or ErrorCode.InvalidProducerEpoch =>
            "Another producer with the same transactional.id has taken over, or the transaction was open for longer than "
            + "transaction.timeout.ms.",
        ErrorCode.InvalidTxnState => "The broker has aborted the transaction, because it was open for longer than transaction.timeout.ms.",
        ErrorCode.ConcurrentTransactions => "The last transaction of this transactional id is still ending.",
        ErrorCode.TransactionalIdNotFound => "There is no such transactional id.",
        ErrorCode.TransactionAbortable => "The transaction can't be committed and must be aborted.",
        ErrorCode.InvalidTransactionTimeout => "transaction.timeout.ms is longer than the broker's transaction.max.timeout.ms.",
        ErrorCode.InvalidRecord =>
            "The topic does not accept a record: a compacted topic needs keys, and one with delays needs valid times in the headers.",
        ErrorCode.TopicAuthorizationFailed => "No ACL allows this user the operation on the topic.",
        ErrorCode.GroupAuthorizationFailed => "No ACL allows this user the operation on the group.",
        ErrorCode.ClusterAuthorizationFailed => "No ACL allows this user the operation on the cluster.",
        ErrorCode.TransactionalIdAuthorizationFailed => "No ACL allows this user the transactional.id.",
        ErrorCode.UnsupportedVersion => "The broker supports no version of this request that this program supports.",
        _ => "The broker refused the request.",
    };

    public static bool IsRetriable(ErrorCode code) => code is
        ErrorCode.CorruptMessage or ErrorCode.UnknownTopicOrPartition or ErrorCode.LeaderNotAvailable
        or ErrorCode.NotLeaderOrFollower or ErrorCode.RequestTimedOut or ErrorCode.BrokerNotAvailable
        or ErrorCode.ReplicaNotAvailable or ErrorCode.NetworkException or ErrorCode.CoordinatorLoadInProgress
        or ErrorCode.CoordinatorNotAvailable or ErrorCode.NotCoordinator or ErrorCode.NotEnoughReplicas
        or ErrorCode.NotEnoughReplicasAfterAppend or ErrorCode.NotController or ErrorCode.KafkaStorageError
        or ErrorCode.ListenerNotFound or ErrorCode.FencedLeaderEpoch or ErrorCode.UnknownLeaderEpoch
        or ErrorCode.OffsetNotAvailable or ErrorCode.EligibleLeadersNotAvailable
        or ErrorCode.ThrottlingQuotaExceeded or ErrorCode.UnknownTopicId
        or ErrorCode.ConcurrentTransactions or ErrorCode.UnstableOffsetCommit;
}
