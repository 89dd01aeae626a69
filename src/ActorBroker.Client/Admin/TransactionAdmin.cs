using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Lists, describes and ends transactions (KIP-664).</summary>
internal sealed class TransactionAdmin(KafkaClient client)
{
    /// <summary>The transactional ids of all brokers, each with its coordinator.</summary>
    /// <param name="filter">Brokers before Kafka 3.8 ignore the filter's duration, and brokers before 4.1 ignore its pattern.</param>
    public Task<List<(BrokerId Coordinator, ListTransactionsResponse.Transaction Transaction)>> ListAsync(
        ListTransactionsRequest filter, CancellationToken cancellation) =>
        Retry.RunAsync(client.Options, async token =>
        {
            var metadata = await client.RefreshAsync([], token);
            var all = new List<(BrokerId Coordinator, ListTransactionsResponse.Transaction Transaction)>();
            foreach (var broker in metadata.Response.Brokers)
            {
                var connection = await client.BrokerAsync(broker.NodeId, Purpose.General, token);
                var response = await connection.SendAsync(filter, token);
                KafkaException.ThrowIfError(response.ErrorCode);
                foreach (var transaction in response.Transactions) all.Add((broker.NodeId, transaction));
            }
            all.Sort((a, b) => string.CompareOrdinal(a.Transaction.TransactionalId, b.Transaction.TransactionalId));
            return all;
        }, cancellation);

    /// <exception cref="KafkaException">There is no such transactional id.</exception>
    public async Task<(BrokerId Coordinator, DescribeTransactionsResponse.Transaction Transaction)> DescribeAsync(
        string transactionalId, CancellationToken cancellation)
    {
        var coordinator = CoordinatorOf(transactionalId);
        var response = await coordinator.SendAsync(
            new DescribeTransactionsRequest([transactionalId]), response => response.Transactions[0].ErrorCode, cancellation);
        return (coordinator.Broker, response.Transactions[0]);
    }

    /// <summary>The producers that have written to a partition, as its leader knows them.</summary>
    public Task<DescribeProducersResponse.Producer[]> ProducersAsync(TopicPartition partition, CancellationToken cancellation) =>
        AtLeaderAsync(partition, async (leader, token) =>
        {
            var response = await leader.SendAsync(new DescribeProducersRequest([new(partition.Topic, [partition.Partition])]), token);
            var described = response.Topics[0].Partitions[0];
            KafkaException.ThrowIfError(described.ErrorCode, described.ErrorMessage);
            return described.ActiveProducers;
        }, cancellation);

    /// <summary>Finds open transactions that no coordinator knows. They never end, and block consumers with read_committed.</summary>
    /// <param name="openBefore">Only transactions whose last record is not newer than this time are reported.</param>
    public async Task<List<OpenTransaction>> FindHangingAsync(
        IEnumerable<TopicPartition> partitions, DateTimeOffset openBefore, CancellationToken cancellation)
    {
        var open = new List<OpenTransaction>();
        foreach (var partition in partitions)
            foreach (var producer in await ProducersAsync(partition, cancellation))
                if (!producer.OpenTransaction.IsNone && producer.LastTimestampMs <= openBefore.ToUnixTimeMilliseconds())
                    open.Add(new(partition, producer));
        if (open.Count == 0) return open;

        var known = new HashSet<(long ProducerId, TopicPartition Partition)>();
        foreach (var (_, transaction) in await ListAsync(
            new([], [.. open.Select(each => each.Producer.ProducerId).Distinct()]), cancellation))
        {
            var (_, described) = await DescribeAsync(transaction.TransactionalId, cancellation);
            foreach (var topic in described.Topics)
                foreach (var index in topic.Partitions) known.Add((described.ProducerId, new(topic.Name, index)));
        }
        return open.FindAll(each => !known.Contains((each.Producer.ProducerId, each.Partition)));
    }

    /// <summary>Ends a hanging transaction in one partition, without its coordinator.</summary>
    /// <param name="coordinatorEpoch">The coordinator epoch of this producer's last marker, or -1 if there is no marker.</param>
    public Task AbortHangingAsync(
        TopicPartition partition, long producerId, short producerEpoch, int coordinatorEpoch, CancellationToken cancellation) =>
        AtLeaderAsync(partition, async (leader, token) =>
        {
            var marker = new WriteTxnMarkersRequest.Marker(
                producerId, producerEpoch, Commits: false, [new(partition.Topic, [partition.Partition])], Math.Max(coordinatorEpoch, 0));
            var response = await leader.SendAsync(new WriteTxnMarkersRequest([marker]), token);
            KafkaException.ThrowIfError(response.Markers[0].Topics[0].Partitions[0].ErrorCode);
            return true;
        }, cancellation);

    /// <summary>Aborts the open transaction of a transactional id, if any, and fences its producer.</summary>
    public async Task FenceAsync(string transactionalId, CancellationToken cancellation)
    {
        await DescribeAsync(transactionalId, cancellation); // InitProducerId would create a misspelt id.
        await CoordinatorOf(transactionalId).SendAsync(
            new InitProducerIdRequest(transactionalId, TransactionTimeoutMs: 1), response => response.ErrorCode, cancellation);
    }

    private Coordinator CoordinatorOf(string transactionalId) => new(client, CoordinatorType.Transaction, transactionalId);

    private Task<T> AtLeaderAsync<T>(
        TopicPartition partition, Func<BrokerConnection, CancellationToken, Task<T>> act, CancellationToken cancellation) =>
        Retry.RunAsync(client.Options, async token =>
        {
            var metadata = await client.RefreshAsync([partition.Topic], token);
            metadata.RequireTopic(partition.Topic);
            var leader = metadata.LeaderOf(partition);
            if (leader.IsNone) throw new KafkaException(ErrorCode.LeaderNotAvailable, $"{partition} has no leader");
            return await act(await client.BrokerAsync(leader, Purpose.General, token), token);
        }, cancellation);
}

/// <summary>A transaction that is open in a partition.</summary>
internal sealed record OpenTransaction(TopicPartition Partition, DescribeProducersResponse.Producer Producer);
