using System.Runtime.InteropServices;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Sockets;
using ActorBroker.Threads;

namespace ActorBroker.Kafka.Handlers.Appending;

/// <summary>
/// A Produce request until its response: collects the answers of the replicas. Connections reuse these objects, which is possible because a
/// replica answers each part exactly once.
/// </summary>
/// <remarks>
/// The connection's thread fills it, the threads of replicas answer it, and the thread that drains the <see cref="ProducePipeline"/> writes
/// the response.
/// </remarks>
internal sealed class PendingProduce(WorkPool pool)
{
    private readonly List<Topic> _topics = [];
    private readonly List<PartitionAppend> _parts = [];
    private readonly AsyncSignal _done = new(afterMailbox: pool);
    private int _partCount;
    private int _unanswered;

    private readonly record struct Topic(ByteRange Name, TopicId Id, int Partitions);

    public Frame Frame { get; private set; }

    public int CorrelationId { get; private set; }

    public short Version { get; private set; }

    public short Acks { get; private set; }

    public TimeSpan Timeout { get; private set; }

    /// <summary>When the request started, as a timestamp of the connection's clock.</summary>
    public long StartedAt { get; private set; }

    /// <summary>How long the client's quotas make it wait before its next request.</summary>
    public TimeSpan Throttle { get; set; }

    public bool IsDone => Volatile.Read(ref _unanswered) == 0;

    /// <summary>Starts a new request. <see cref="End"/> releases its frame.</summary>
    public void Begin(Frame frame, int correlationId, short version, long startedAt)
    {
        Frame = frame;
        CorrelationId = correlationId;
        Version = version;
        StartedAt = startedAt;
        _topics.Clear();
        _partCount = 0;
    }

    /// <summary>Must be called before the first part is sent, because a replica may answer it before the others are sent.</summary>
    /// <param name="partitions">The number of parts that will be answered.</param>
    public void Expect(int partitions, short acks, TimeSpan timeout)
    {
        _unanswered = partitions;
        Acks = acks;
        Timeout = timeout;
    }

    /// <param name="name">The position of the name in the frame. It is empty from version 13 on.</param>
    public void AddTopic(ByteRange name, TopicId id, int partitions) => _topics.Add(new(name, id, partitions));

    /// <summary>Returns a part that the caller fills and sends to a replica, or refuses.</summary>
    public PartitionAppend AddPartition(int index)
    {
        if (_partCount == _parts.Count) _parts.Add(new PartitionAppend(this));
        var part = _parts[_partCount++];
        part.Start(index);
        return part;
    }

    /// <summary>The parts, in the order of the request.</summary>
    public ReadOnlySpan<PartitionAppend> Parts => CollectionsMarshal.AsSpan(_parts)[.._partCount];

    internal void PartAnswered()
    {
        if (Interlocked.Decrement(ref _unanswered) == 0) _done.Set();
    }

    /// <summary>Returns when all parts are answered.</summary>
    public async ValueTask DoneAsync()
    {
        while (!IsDone) await _done.WaitAsync().ConfigureAwait(false);
    }

    /// <summary>Returns the first error of any partition. With acks=0, an error closes the connection.</summary>
    public ErrorCode FirstError()
    {
        foreach (var part in Parts)
            if (part.Error != ErrorCode.None) return part.Error;
        return ErrorCode.None;
    }

    public void WriteResponse(WireWriter output)
    {
        var start = output.BeginFrame();
        ResponseHeader.Write(output, ApiKey.Produce, Version, CorrelationId);
        var writer = new ProduceResponseWriter(output, Version);
        writer.Begin(_topics.Count);
        var next = 0;
        foreach (var topic in _topics)
        {
            writer.Topic(topic.Name.Of(Frame.Span), topic.Id, topic.Partitions);
            for (var i = 0; i < topic.Partitions; i++) writer.Partition(_parts[next++].ToResponse());
            writer.EndTopic();
        }
        writer.End((int)Math.Ceiling(Throttle.TotalMilliseconds));
        output.EndFrame(start);
    }

    /// <summary>Releases the frame.</summary>
    public void End()
    {
        foreach (var part in Parts) part.End();
        Frame.Release();
    }
}
