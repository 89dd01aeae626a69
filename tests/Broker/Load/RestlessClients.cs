using System.Net;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Kafka;

namespace ActorBroker.Tests.Broker.Load;

/// <summary>Clients that wait, disconnect, and delete topics that others use.</summary>
internal static class RestlessClients
{
    private const short FetchVersion = 11;
    private const int TenMinutesMs = 600_000; // Longer than a client waits for a response.

    /// <summary>Reads new records, and mostly waits for them.</summary>
    public static async Task FetchAsync(EmbeddedBroker broker, string topic, int partitions, int number, CancellationToken time)
    {
        using var client = await ConnectAsync(broker);
        var next = new Offset[partitions];
        while (!time.IsCancellationRequested)
        {
            await client.SendAsync(Fetch(topic, next, waitMs: 5 * number, minBytes: number == 0 ? 1 : 100_000));
            foreach (var partition in ReadFetch(await client.ReceiveAsync()).Responses[0].Partitions)
            {
                Assert.Equal(ErrorCode.None, partition.Head.ErrorCode);
                next[partition.Head.Index] = partition.Head.HighWatermark;
            }
        }
    }

    /// <summary>Closes connections with open requests and half a request.</summary>
    public static async Task BreakOffAsync(EmbeddedBroker broker, string topic, int partitions, CancellationToken time)
    {
        var request = SteadyProducer.Request(topic, partitions, timestampMs: TestBatch.TimestampMs - 1, acks: -1);
        for (var i = 0; !time.IsCancellationRequested; i++)
        {
            using var client = await ConnectAsync(broker);
            await client.SendAsync([.. Enumerable.Repeat(request, i % 5), request[..(request.Length / 2)]]);
            if (i % 5 > 2) Assert.NotEmpty(await client.ReceiveAsync());
        }
    }

    /// <summary>Deletes topics while other clients write to them and wait for records. All their requests must be answered.</summary>
    public static async Task MakeAndDeleteAsync(EmbeddedBroker broker, string name, CancellationToken time)
    {
        const int Partitions = 8, Produces = 20;
        using var admin = await TestKafkaClient.ConnectAsync(broker);
        for (var i = 0; !time.IsCancellationRequested; i++)
        {
            var topic = $"{name}-{i}";
            await admin.CreateAsync(topic, Partitions);
            using var producer = await ConnectAsync(broker);
            using var reader = await ConnectAsync(broker);
            await reader.SendAsync(Fetch(topic, new Offset[Partitions], waitMs: TenMinutesMs, minBytes: int.MaxValue));
            var request = SteadyProducer.Request(topic, Partitions, TestBatch.TimestampMs, acks: 1);
            await producer.SendAsync([.. Enumerable.Repeat(request, Produces)]);
            Assert.NotEmpty(await producer.ReceiveAsync());
            Assert.Equal(ErrorCode.None, await admin.DeleteTopicAsync(topic));
            for (var answered = 1; answered < Produces; answered++) Assert.NotEmpty(await producer.ReceiveAsync());
            Assert.NotEmpty(await reader.ReceiveAsync());
        }
    }

    private static Task<RawClient> ConnectAsync(EmbeddedBroker broker) =>
        RawClient.ConnectAsync(IPEndPoint.Parse(broker.BootstrapServers));

    private static byte[] Fetch(string topic, Offset[] from, int waitMs, int minBytes) =>
        RawClient.Request(ApiKey.Fetch, FetchVersion, correlationId: 0, new FetchRequest
        {
            MaxWaitMs = waitMs,
            MinBytes = minBytes,
            MaxBytes = 1 << 20,
            Topics =
            [
                new(topic, default,
                [
                    .. from.Select((offset, index) =>
                        new FetchRequest.Partition { Index = index, FetchOffset = offset, PartitionMaxBytes = 1 << 20 }),
                ]),
            ],
        });

    private static FetchResponse ReadFetch(byte[] response)
    {
        var wire = new WireReader(response);
        ResponseHeader.Read(ref wire, ApiKey.Fetch, FetchVersion);
        return FetchResponse.Read(ref wire, FetchVersion);
    }
}
