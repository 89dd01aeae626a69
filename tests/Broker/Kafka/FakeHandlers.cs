using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorBroker.Apis;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Kafka.Handlers.Appending;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security.Acls;

namespace ActorBroker.Tests.Broker.Kafka;

/// <summary>Answers Produce requests at once, or leaves the answer to the test.</summary>
internal sealed class FakeProduceHandler : IProduceHandler
{
    public ConcurrentQueue<PartitionAppend> Parked { get; } = new();

    public bool Park { get; set; }

    public bool Fails { get; set; }

    public int Started => Volatile.Read(ref _started);

    private int _started;

    public ApiKey Key => ApiKey.Produce;

    public ImmutableArray<Need> Needs => [];

    public void Start(PendingProduce request, WireReader body, ClientPermissions? permissions)
    {
        if (Fails) throw new InvalidOperationException("The test lets the request fail.");
        var produce = new ProduceRequestReader(body, request.Version);
        request.Expect(produce.CountPartitions(out _), produce.Acks, TimeSpan.FromMilliseconds(produce.TimeoutMs));
        while (produce.NextTopic())
        {
            request.AddTopic(default, produce.TopicId, produce.PartitionCount);
            while (produce.NextPartition())
            {
                var part = request.AddPartition(produce.PartitionIndex);
                if (Park) Parked.Enqueue(part);
                else part.Appended(new(produce.PartitionIndex), Offset.Zero);
            }
        }
        Interlocked.Increment(ref _started);
    }
}

/// <summary>Answers ApiVersions with <see cref="AnswerEntries"/> entries when the task <see cref="Until"/> has completed.</summary>
internal sealed class FakeHandler : ApiHandler<ApiVersionsRequest, ApiVersionsResponse>
{
    private int _handled;

    public int Handled => Volatile.Read(ref _handled);

    public Task Until { get; set; } = Task.CompletedTask;

    public int AnswerEntries { get; set; } = 1;

    protected override Rule Permissions => Rule.Anyone;

    protected override async ValueTask<ApiVersionsResponse> HandleAsync(ApiVersionsRequest request, RequestContext context)
    {
        Interlocked.Increment(ref _handled);
        await Until.ConfigureAwait(false);
        var entries = new ApiVersionsResponse.ApiVersion[AnswerEntries];
        return new ApiVersionsResponse { ApiKeys = entries };
    }
}
