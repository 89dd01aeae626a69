using System.Buffers.Binary;
using System.Net;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Kafka;

namespace ActorBroker.Tests.Broker.Load;

/// <summary>
/// Sends a batch for each partition of a topic in each request, pipelines requests, and keeps the acknowledged batches.
/// </summary>
internal sealed class SteadyProducer(string topic, int partitions, int number, short acks)
{
    private const int Ahead = 4, CorrelationIdAt = 8;
    private const short Version = 7;

    public string Topic => topic;

    /// <summary>All batches of this producer have this timestamp, and no batches of other producers.</summary>
    public long TimestampMs { get; } = TestBatch.TimestampMs + number;

    /// <summary>The acknowledged batches of each partition.</summary>
    public Batches[] Acknowledged { get; } = new Batches[partitions];

    /// <summary>A request with a batch for each partition.</summary>
    public static byte[] Request(string topic, int partitions, long timestampMs, short acks)
    {
        var batch = TestBatch.At(timestampMs, "value");
        return RawClient.Request(ApiKey.Produce, Version, correlationId: 0, new ProduceRequest
        {
            Acks = acks,
            TimeoutMs = 30_000,
            TopicData = [new(topic, default, [.. Enumerable.Range(0, partitions).Select(p => new ProduceRequest.Partition(p, batch))])],
        });
    }

    public async Task RunAsync(EmbeddedBroker broker, CancellationToken time)
    {
        using var client = await RawClient.ConnectAsync(IPEndPoint.Parse(broker.BootstrapServers));
        var request = Request(topic, partitions, TimestampMs, acks);
        for (var (sent, answered) = (0, 0); answered < sent || sent == 0 || !time.IsCancellationRequested; answered++)
        {
            for (; sent < answered + Ahead && (sent == 0 || !time.IsCancellationRequested); sent++)
            {
                BinaryPrimitives.WriteInt32BigEndian(request.AsSpan(CorrelationIdAt), sent);
                await client.SendAsync(request);
            }
            if (answered == sent) return;
            Record(await client.ReceiveAsync(), answered);
        }
    }

    private void Record(byte[] response, int correlationId)
    {
        var wire = new WireReader(response.AsSpan());
        Assert.Equal(correlationId, ResponseHeader.Read(ref wire, ApiKey.Produce, Version));
        foreach (var partition in ProduceResponse.Read(ref wire, Version).Responses[0].PartitionResponses)
        {
            Assert.Equal(ErrorCode.None, partition.ErrorCode);
            Acknowledged[partition.Index] = Acknowledged[partition.Index].With(partition.BaseOffset);
        }
    }
}
