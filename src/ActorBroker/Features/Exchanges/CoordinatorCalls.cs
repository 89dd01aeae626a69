using ActorBroker.Core;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Transactions;
using ActorBroker.Protocol;
using ActorBroker.Transactions;
using Akka.Actor;
using static ActorBroker.Exchanges.PositionMessages;

namespace ActorBroker.Exchanges;

/// <summary><c>/user/broker/coordinator-calls</c>: passes the <see cref="PositionMessages"/> of exchanges and sinks on any broker to this
/// broker's coordinators, as the Kafka handlers do for a transactional producer.</summary>
internal sealed class CoordinatorCalls : ReceiveActor
{
    /// <summary>Each transaction has its own producer epoch (KIP-890), so a late batch can't enter the next transaction.</summary>
    private const short TransactionVersion = 2;

    private readonly CoordinatorGateways _to;

    public static Props Props(CoordinatorGateways gateways) => Akka.Actor.Props.Create(() => new CoordinatorCalls(gateways));

    public CoordinatorCalls(CoordinatorGateways gateways)
    {
        _to = gateways;
        // The only expected failure is a controller that does not allocate producer ids in time.
        Receive<IRequest>(
            request => CallAsync(request).PipeTo(Sender, Self, failure: static _ => AnswerOf(ErrorCode.CoordinatorNotAvailable)));
    }

    private async Task<IPositionMessage> CallAsync(IRequest request) => request switch
    {
        InitProducer init => await InitAsync(init.TransactionalId).ConfigureAwait(false),
        ReadPosition read => await ReadAsync(
            read.Group, read.Partition, static (_, offset, _) => new Answer(ErrorCode.None, ProducerIdentity.None, offset))
            .ConfigureAwait(false),
        // A sink and consumers in one group would each skip the records of the other.
        ReadNotedPosition read => await ReadAsync(
            read.Group, read.Partition,
            static (group, offset, note) => group?.MemberCount > 0 ? AnswerOf(ErrorCode.NonEmptyGroup) : new NotedPosition(offset, note))
            .ConfigureAwait(false),
        AddPosition add => await AddAsync(add, note: null).ConfigureAwait(false),
        AddNotedPosition add => await AddAsync(add.Position, add.Note).ConfigureAwait(false),
        EndTransaction end => await EndAsync(end).ConfigureAwait(false),
        _ => throw new InvalidOperationException($"{request.GetType().Name} is no request of an exchange."),
    };

    private async Task<Answer> InitAsync(string id)
    {
        await _to.InternalTopics.EnsureAsync(TopicImage.TransactionState).ConfigureAwait(false);
        var newId = await _to.ProducerIds.NextAsync().ConfigureAwait(false);
        var reply = await _to.Transactions.CallAsync(
            id, ticket => new TransactionInput.Init(ticket, _to.Timeout, newId, Known: null), default)
            .ConfigureAwait(false);
        return new(reply.Error, reply.Producer, Offset.None);
    }

    private async Task<IPositionMessage> ReadAsync(
        string id, TopicPartition partition, Func<Group?, Offset, string, IPositionMessage> answerOf)
    {
        await _to.InternalTopics.EnsureAsync(TopicImage.ConsumerOffsets).ConfigureAwait(false);
        var (error, answer) = await _to.Groups.ReadAsync(
            id,
            group => group?.IsStable(partition) is false ? AnswerOf(ErrorCode.UnstableOffsetCommit)
                : group?.Committed.GetValueOrDefault(partition) is { } committed ? answerOf(group, committed.Offset, committed.Metadata)
                : answerOf(group, Offset.None, ""),
            default).ConfigureAwait(false);
        return answer ?? AnswerOf(error);
    }

    private async Task<Answer> AddAsync(AddPosition add, string? note)
    {
        var reply = await _to.Groups.CallAsync(
            add.Group,
            ticket => new GroupInput.CommitOffsets(
                ticket, "", null, Generation: -1, Retention: null, [new(add.Partition, add.Position, Epoch.None, note)])
            {
                Transaction = new(add.TransactionalId, add.Producer, AddsPartition: true),
            },
            default).ConfigureAwait(false);
        return AnswerOf(reply is GroupReply.Committed { Error: ErrorCode.None } committed ? committed.Results[0] : reply.Error);
    }

    private async Task<Answer> EndAsync(EndTransaction end)
    {
        var newId = end.Producer.IsExhausted ? await _to.ProducerIds.NextAsync().ConfigureAwait(false) : -1;
        var reply = await _to.Transactions.CallAsync(
            end.TransactionalId, ticket => new TransactionInput.End(ticket, end.Producer, end.Commits, TransactionVersion, newId), default)
            .ConfigureAwait(false);
        return new(reply.Error, reply.Producer, Offset.None);
    }

    private static Answer AnswerOf(ErrorCode error) => new(error, ProducerIdentity.None, Offset.None);
}
