using System.Collections.Immutable;
using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Core;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Core.Transactions;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Partitioning;
using ActorBroker.Security.Acls;

namespace ActorBroker.Transactions.Handlers;

/// <summary>Adds all partitions of a transaction or none.</summary>
internal sealed class AddPartitionsToTxnHandler(TransactionGateway transactions, MetadataCache metadata)
    : ApiHandler<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>
{
    protected override Rule Permissions => new Rule(none: new(ErrorCode.None, []))
        .Parts(
            Permission.WriteTransactionalId, request => request.Transactions, (transaction, _) => transaction.TransactionalId,
            (_, transactions) => new(transactions), AddRefused)
        // All partitions of a transaction are added, or none. The partitions that the client may write to get another error.
        .Completes((_, response, access) => response with
        {
            Results = Array.ConvertAll(response.Results, result => result with
            {
                Topics = Array.ConvertAll(result.Topics, topic =>
                    Array.Exists(topic.Partitions, p => p.ErrorCode == ErrorCode.TopicAuthorizationFailed)
                    && access.May(Permission.WriteTopic, topic.Name)
                        ? TransactionErrors.Of(topic.Name, topic.Partitions.Select(p => p.Index), _ => ErrorCode.OperationNotAttempted)
                        : topic),
            }),
        })
        .Parts(
            Permission.WriteTopic, request => request.Transactions,
            (transaction, access) =>
                transaction.Topics.Select(t => t.Name).FirstOrDefault(name => !access.May(Permission.WriteTopic, name)),
            (_, transactions) => new(transactions), AddRefused);

    protected override async ValueTask<AddPartitionsToTxnResponse> HandleAsync(
        AddPartitionsToTxnRequest request, RequestContext context) =>
        new(ErrorCode.None, await request.Transactions.InOrderAsync(each => AddAsync(each, context)).ConfigureAwait(false));

    private async Task<AddPartitionsToTxnResponse.Result> AddAsync(
        AddPartitionsToTxnRequest.Transaction transaction, RequestContext context)
    {
        var version = context.Version;
        var image = metadata.Current;
        ImmutableArray<TopicPartition> partitions =
            [.. transaction.Topics.SelectMany(topic => topic.Partitions, (topic, index) => new TopicPartition(topic.Name, index))];
        var isComplete = partitions.All(partition => image.Partition(partition) is not null);
        var error = !TransactionalIds.IsForClients(transaction.TransactionalId) ? ErrorCode.InvalidRequest
            : !isComplete ? ErrorCode.OperationNotAttempted
            : TransactionErrors.For(
                await SendAsync(transaction, partitions, context).ConfigureAwait(false), knowsFenced: version >= 2,
                knowsAbortable: version >= 5);
        return ResultOf(transaction, partition => image.Partition(partition) is null ? ErrorCode.UnknownTopicOrPartition : error);
    }

    private async Task<ErrorCode> SendAsync(
        AddPartitionsToTxnRequest.Transaction transaction, ImmutableArray<TopicPartition> partitions, RequestContext context)
    {
        var producer = new ProducerIdentity(transaction.ProducerId, transaction.ProducerEpoch);
        var reply = await transactions.CallAsync(
            transaction.TransactionalId,
            ticket => transaction.VerifyOnly
                ? new TransactionInput.Verify(ticket, producer, partitions)
                : new TransactionInput.Add(ticket, producer, partitions, ClientVersion: 0),
            context.Closed).ConfigureAwait(false);
        return reply.Error;
    }

    private static AddPartitionsToTxnResponse AddRefused(
        AddPartitionsToTxnResponse response, AddPartitionsToTxnRequest.Transaction[] refused, Need need) =>
        response with { Results = [.. response.Results, .. refused.Select(transaction => ResultOf(transaction, _ => need.Error))] };

    private static AddPartitionsToTxnResponse.Result ResultOf(
        AddPartitionsToTxnRequest.Transaction transaction, Func<TopicPartition, ErrorCode> errorOf) =>
        new(transaction.TransactionalId, Array.ConvertAll(transaction.Topics, t => TransactionErrors.Of(t.Name, t.Partitions, errorOf)));
}

/// <summary>Adds the group's partition of <c>__consumer_offsets</c>.</summary>
internal sealed class AddOffsetsToTxnHandler(TransactionGateway transactions, MetadataCache metadata, InternalTopicCreation internalTopics)
    : ApiHandler<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>
{
    protected override Rule Permissions => new Rule()
        .Request(Permission.WriteTransactionalId, request => request.TransactionalId, (_, need) => new(need.Error))
        .Request(Permission.ReadGroup, request => request.GroupId, (_, need) => new(need.Error));

    protected override async ValueTask<AddOffsetsToTxnResponse> HandleAsync(AddOffsetsToTxnRequest request, RequestContext context)
    {
        if (!TransactionalIds.IsForClients(request.TransactionalId)) return new(ErrorCode.InvalidRequest);
        // The producer looks for the group's coordinator later.
        await internalTopics.EnsureAsync(TopicImage.ConsumerOffsets).ConfigureAwait(false);
        if (metadata.Current.Topic(TopicImage.ConsumerOffsets)?.Partitions is not { } offsets)
            return new(ErrorCode.CoordinatorNotAvailable);
        var partition = new TopicPartition(TopicImage.ConsumerOffsets, JavaStringHash.PartitionOf(request.GroupId, offsets.Length));
        var version = context.Version;
        var reply = await transactions.CallAsync(
            request.TransactionalId,
            ticket => new TransactionInput.Add(ticket, new(request.ProducerId, request.ProducerEpoch), [partition], ClientVersion: 0),
            context.Closed).ConfigureAwait(false);
        return new(TransactionErrors.For(reply.Error, knowsFenced: version >= 2, knowsAbortable: version >= 4));
    }
}
