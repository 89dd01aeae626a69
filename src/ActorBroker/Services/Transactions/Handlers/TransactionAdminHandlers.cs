using ActorBroker.Apis;
using ActorBroker.Core.Patterns;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Core.Transactions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas;

namespace ActorBroker.Transactions.Handlers;

/// <summary>Lists the transactions that this broker coordinates.</summary>
internal sealed class ListTransactionsHandler(TransactionGateway transactions, TimeProvider time)
    : ApiHandler<ListTransactionsRequest, ListTransactionsResponse>
{
    protected override Rule Permissions => new Rule().Hides(Permission.DescribeTransactionalId, (_, response, access) => response with
    {
        Transactions = Array.FindAll(response.Transactions, each => access.May(Permission.DescribeTransactionalId, each.TransactionalId)),
    });

    protected override async ValueTask<ListTransactionsResponse> HandleAsync(ListTransactionsRequest request, RequestContext context)
    {
        try
        {
            var pattern = string.IsNullOrEmpty(request.IdPattern) ? null : new Pattern(request.IdPattern);
            var states = request.StateFilters.ToHashSet();
            var producers = request.ProducerIdFilters.ToHashSet();
            var (error, all) = await transactions.ReadAllAsync(static (id, state) => (Id: id, State: state), context.Closed)
                .ConfigureAwait(false);
            var now = time.GetUtcNow();
            var unknown = Array.FindAll(request.StateFilters, static name => !Enum.IsDefined(typeof(TransactionStatus), name));
            return new(error, unknown,
            [
                .. all.Where(each =>
                        (states.Count == 0 || states.Contains(each.State.Status.ToString()))
                        && (producers.Count == 0 || producers.Contains(each.State.Producer.Id))
                        && (request.DurationFilterMs < 0 || IsOpenFor(each.State, now, request.DurationFilterMs))
                        && pattern?.IsMatch(each.Id) is not false)
                    .OrderBy(each => each.Id, StringComparer.Ordinal)
                    .Select(
                        each => new ListTransactionsResponse.Transaction(each.Id, each.State.Producer.Id, each.State.Status.ToString())),
            ]);
        }
        catch (PatternException)
        {
            return new(ErrorCode.InvalidRegularExpression, [], []);
        }
    }

    private static bool IsOpenFor(TransactionState state, DateTimeOffset now, long ms) =>
        (state.Status is TransactionStatus.Ongoing || state.IsEnding) && (now - state.StartedAt)?.TotalMilliseconds > ms;
}

internal sealed class DescribeTransactionsHandler(TransactionGateway transactions)
    : ApiHandler<DescribeTransactionsRequest, DescribeTransactionsResponse>
{
    protected override Rule Permissions => new Rule(none: new([]))
        .Parts(
            Permission.DescribeTransactionalId, request => request.TransactionalIds, (id, _) => id, (_, ids) => new(ids),
            (response, refused, need) => response with
            {
                Transactions = [.. response.Transactions, .. refused.Select(id =>
                    new DescribeTransactionsResponse.Transaction(need.Error, id, "", 0, -1, -1, -1, []))],
            })
        .Hides(Permission.DescribeTopic, (_, response, access) => response with
        {
            Transactions = Array.ConvertAll(response.Transactions, transaction =>
                transaction with { Topics = Array.FindAll(transaction.Topics, topic => access.May(Permission.DescribeTopic, topic.Name)) }),
        });

    protected override DescribeTransactionsRequest WithoutRepeats(DescribeTransactionsRequest request) =>
        new([.. request.TransactionalIds.Distinct()]);

    protected override async ValueTask<DescribeTransactionsResponse> HandleAsync(
        DescribeTransactionsRequest request, RequestContext context) =>
        new(await request.TransactionalIds.InOrderAsync(async id =>
        {
            var (error, found) = await transactions.ReadAsync(id, producer => Describe(id, producer), context.Closed).ConfigureAwait(false);
            return error == ErrorCode.None ? found : DescribeTransactionsResponse.Transaction.Failed(error, id);
        }).ConfigureAwait(false));

    /// <summary>Runs in the coordinator.</summary>
    private static DescribeTransactionsResponse.Transaction Describe(string id, TransactionalProducer? producer)
    {
        if (producer?.State is not { } state)
            return DescribeTransactionsResponse.Transaction.Failed(ErrorCode.TransactionalIdNotFound, id);
        var topics = producer.PendingPartitions.GroupBy(partition => partition.Topic).OrderBy(topic => topic.Key, StringComparer.Ordinal);
        return new(
            ErrorCode.None, id, state.Status.ToString(), (int)state.Timeout.TotalMilliseconds,
            state.StartedAt?.ToUnixTimeMilliseconds() ?? -1, state.Producer.Id, state.Producer.Epoch,
            [.. topics.Select(topic => new TransactionTopic(topic.Key, [.. topic.Select(partition => partition.Partition).Order()]))]);
    }
}

internal sealed class DescribeProducersHandler(LocalReplicas replicas) : ApiHandler<DescribeProducersRequest, DescribeProducersResponse>
{
    protected override Rule Permissions => new Rule(none: new([])).Parts(
        Permission.ReadTopic, request => request.Topics, (topic, _) => topic.Name, (_, topics) => new(topics),
        (response, refused, need) => response with
        {
            Topics = [.. response.Topics, .. refused.Select(topic => new DescribeProducersResponse.Topic(topic.Name, Array.ConvertAll(
                topic.Partitions, p => new DescribeProducersResponse.Partition(p, need.Error, need.Message, []))))],
        });

    protected override DescribeProducersRequest WithoutRepeats(DescribeProducersRequest request) =>
        new(RequestDuplicates.Once(request.Topics));

    protected override async ValueTask<DescribeProducersResponse> HandleAsync(DescribeProducersRequest request, RequestContext context) =>
        new(await request.Topics.ByTopicAsync(
            topic => topic.Partitions.Select(index => DescribeAsync(topic.Name, index)),
            (topic, described) => new DescribeProducersResponse.Topic(topic.Name, described)).ConfigureAwait(false));

    private async Task<DescribeProducersResponse.Partition> DescribeAsync(string topic, int index)
    {
        var described = await replicas.AskAsync(
            topic, index, Replica.DescribeProducers.Instance, static error => new Replica.ProducersDescribed(error, []))
                .ConfigureAwait(false);
        // Of several entries of a producer, the last entry has its newest batch.
        var newest = described.Producers.GroupBy(entry => entry.ProducerId).Select(entries => entries.Last());
        return new(index, described.Error, null,
        [
            .. newest.Select(entry => new DescribeProducersResponse.Producer(
                entry.ProducerId, entry.ProducerEpoch, entry.LastSequence, entry.TimestampMs, entry.CoordinatorEpoch,
                entry.OpenTransaction)),
        ]);
    }
}

internal sealed class WriteTxnMarkersHandler(TransactionMarkers markers) : ApiHandler<WriteTxnMarkersRequest, WriteTxnMarkersResponse>
{
    protected override Rule Permissions => new Rule().Request(
        Permission.ClusterAction,
        (request, need) => new(Array.ConvertAll(request.Markers, marker => new WriteTxnMarkersResponse.Marker(
            marker.ProducerId, Array.ConvertAll(marker.Topics, t => TransactionErrors.Of(t.Name, t.Partitions, _ => need.Error))))),
        // Alter is enough too, for administrators who abort a hanging transaction (KIP-664).
        (_, access) => access.MayOnCluster(AclOperation.Alter)
            || access.Permissions.Check(Permission.ClusterAction, AclMatching.ClusterName));

    protected override WriteTxnMarkersRequest WithoutRepeats(WriteTxnMarkersRequest request) =>
        request with
        {
            Markers = Array.ConvertAll(request.Markers, marker => marker with { Topics = RequestDuplicates.Once(marker.Topics) }),
        };

    protected override async ValueTask<WriteTxnMarkersResponse> HandleAsync(WriteTxnMarkersRequest request, RequestContext context) =>
        new(await request.Markers.InOrderAsync(async marker => new WriteTxnMarkersResponse.Marker(
            marker.ProducerId, await Task.WhenAll(marker.Topics.Select(topic => WriteAsync(marker, topic))).ConfigureAwait(false)))
            .ConfigureAwait(false));

    private async Task<TransactionTopicResult> WriteAsync(WriteTxnMarkersRequest.Marker marker, TransactionTopic topic) => new(
        topic.Name, await Task.WhenAll(Array.ConvertAll(topic.Partitions, async index => new TransactionPartitionResult(
            index,
            await markers.WriteAsync(
                new(topic.Name, index), Epoch.None, new(marker.ProducerId, marker.ProducerEpoch), marker.Commits, marker.CoordinatorEpoch,
                endsEpoch: marker.TransactionVersion >= 2).ConfigureAwait(false)))).ConfigureAwait(false));
}
