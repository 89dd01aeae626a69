using System.Buffers;
using System.Threading.Channels;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas.Fetching;

namespace ActorBroker.Tests.Actors.Replicas.Fetching;

/// <summary>A leader's broker whose responses the test writes.</summary>
internal sealed class ScriptedLeader : IFetchSources, IFetchSource
{
    private readonly Channel<Pending> _requests = Channel.CreateUnbounded<Pending>();

    /// <summary>A request without a response yet.</summary>
    internal sealed record Pending(FetchRequest Request, TaskCompletionSource<Fetched> Response)
    {
        /// <summary>The partitions of the request, as <c>partition@offset</c>.</summary>
        public override string ToString() => string.Join(", ",
            Request.Topics.SelectMany(t => t.Partitions).OrderBy(p => p.Index).Select(p => $"{p.Index}@{p.FetchOffset}"));
    }

    public int Opened { get; private set; }

    public bool HasRequest => _requests.Reader.Count > 0;

    public IFetchSource Open(BrokerEndpoint broker)
    {
        Opened++;
        return this;
    }

    public Task<Fetched> FetchAsync(FetchRequest request)
    {
        var pending = new Pending(request, new(TaskCreationOptions.RunContinuationsAsynchronously));
        _requests.Writer.TryWrite(pending);
        return pending.Response.Task;
    }

    public Task<Pending> NextAsync() => _requests.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30));

    public void Dispose()
    {
        // The test may still respond to earlier requests.
    }

    public static void Refuse(Pending pending, ErrorCode error) => pending.Response.SetResult(
        new Fetched(new() { ErrorCode = error }, new FetchedFrame(ArrayPool<byte>.Shared, ArrayPool<byte>.Shared.Rent(1024), 0)));

    /// <summary>Responds with these partitions of one topic.</summary>
    public static void Respond(Pending pending, params (FetchResponse.PartitionHead Head, byte[] Records)[] partitions)
    {
        var bytes = ArrayPool<byte>.Shared.Rent(1024);
        var topic = pending.Request.Topics[0].TopicId;
        var response = new FetchResponse
        {
            Responses = [new("", topic, [.. partitions.Select(p => new FetchResponse.Partition(p.Head, p.Records))])],
        };
        pending.Response.SetResult(new Fetched(response, new FetchedFrame(ArrayPool<byte>.Shared, bytes, 0)));
    }
}
