using System.Text;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Acceptance;

namespace ActorBroker.Tests.Broker.Mirroring;

/// <summary>An idempotent or transactional producer for partition 0 of one topic, whose ID a test can see.</summary>
internal sealed class RawProducer(TestKafkaClient client, string topic, string? transactionalId, long id, short epoch)
{
    private const short ProduceVersion = 12;

    private short _epoch = epoch;
    private int _sequence;

    public long Id => id;

    public static async Task<RawProducer> StartAsync(TestKafkaClient client, string topic, string? transactionalId = null)
    {
        // A request that finds its coordinator still loading uses up a producer ID, which would make the IDs unpredictable.
        if (transactionalId is not null)
            await UntilAsync(async () =>
            {
                await client.AskAsync(new FindCoordinatorRequest(CoordinatorType.Transaction, [transactionalId]));
                var described = await client.AskAsync(new DescribeTransactionsRequest([transactionalId]));
                return described.Transactions[0].ErrorCode is ErrorCode.None or ErrorCode.TransactionalIdNotFound;
            });
        InitProducerIdResponse? response = null;
        await UntilAsync(async () =>
        {
            response = await client.AskAsync(new InitProducerIdRequest(transactionalId, TransactionTimeoutMs: 600_000));
            return response.ErrorCode is ErrorCode.None;
        });
        return new(client, topic, transactionalId, response!.ProducerId, response.ProducerEpoch);
    }

    /// <returns>The offset of the record.</returns>
    public async Task<long> SendAsync(string value)
    {
        using var builder = new RecordBatchBuilder(
            new() { ProducerId = id, ProducerEpoch = _epoch, BaseSequence = _sequence++, IsTransactional = transactionalId is not null });
        builder.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), Encoding.UTF8.GetBytes(value), Encoding.UTF8.GetBytes(value));
        var request = TestKafkaClient.ToProduce(topic, 0, builder.Build()) with { TransactionalId = transactionalId };
        var result = default(ProduceResponse.Partition)!;
        await UntilAsync(async () =>
        {
            result = (await client.AskAsync(request, ProduceVersion)).Responses[0].PartitionResponses[0];
            return result.ErrorCode is not ErrorCode.ConcurrentTransactions;
        });
        Assert.Equal(ErrorCode.None, result.ErrorCode);
        return result.BaseOffset.Value;
    }

    /// <summary>Ends the transaction, and waits until its marker is in the partition.</summary>
    public async Task EndAsync(bool commits)
    {
        var (_, before) = await client.BoundsAsync(topic, 0);
        var response = await client.AskAsync(new EndTxnRequest(transactionalId!, id, _epoch, commits));
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        _epoch = response.ProducerEpoch;
        _sequence = 0;
        await UntilAsync(async () => (await client.BoundsAsync(topic, 0)).End > before);
    }
}
