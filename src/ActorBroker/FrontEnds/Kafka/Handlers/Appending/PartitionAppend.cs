using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Transactions;

namespace ActorBroker.Kafka.Handlers.Appending;

/// <summary>One partition of a <see cref="PendingProduce"/>.</summary>
internal sealed class PartitionAppend(PendingProduce request) : AppendRequest(AppendOrigin.Producer)
{
    private const long NoTimestamp = -1;
    private const short FirstVersionWithTransactionAbortable = 11;

    private int _index;

    public override bool IsCopy => false;

    public void Start(int index)
    {
        Reset();
        _index = index;
    }

    public ProduceResponse.Partition ToResponse() => new()
    {
        Index = _index,
        ErrorCode = TransactionErrors.For(
            Error, knowsFenced: true, knowsAbortable: request.Version >= FirstVersionWithTransactionAbortable),
        BaseOffset = BaseOffset,
        LogAppendTimeMs = Error == ErrorCode.None ? LogAppendTimeMs : NoTimestamp,
        LogStartOffset = LogStart,
        RecordErrors = RecordErrors.IsDefaultOrEmpty ? [] : ToResponse(RecordErrors),
        ErrorMessage = Message,
    };

    /// <summary>Releases the reference to the frame.</summary>
    public void End() => Batch = default;

    /// <summary>Delayed records, on the way to the log where they wait or from there to their topic. They passed the topic's rules when
    /// they were acknowledged, so these rules no longer refuse them. They get the topic's codec.</summary>
    protected override void Answered() => request.PartAnswered();

    private static ProduceResponse.RecordError[] ToResponse(ImmutableArray<RecordError> errors)
    {
        var response = new ProduceResponse.RecordError[errors.Length];
        for (var i = 0; i < response.Length; i++) response[i] = new(errors[i].Index, errors[i].Message);
        return response;
    }
}
