using System.Buffers.Binary;
using ActorBroker.Client;
using ActorBroker.Client.Producing;
using ActorBroker.Journal.Producers;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using Request = System.Collections.Generic.List<(ActorBroker.Client.Producing.ProducerBatch Batch, byte[] Bytes)>;

namespace ActorBroker.Tests.Unit.Client.Producing;

/// <summary>Two brokers and two partitions, as far as a producer sees them, and the connections to them. The sequences are checked by the
/// rules of the real log.</summary>
internal sealed class ModelCluster(Accumulator accumulator)
{
    public const int MaxBatchBytes = 200;

    private readonly ModelPartition[] _partitions = [new(), new()];
    private readonly Dictionary<BrokerQueue, Queue<Request>> _connections = [];
    private readonly List<Action> _late = [];

    public TimeSpan Now { get; set; }

    /// <summary>The values in each partition.</summary>
    public IEnumerable<List<int>> Logs => _partitions.Select(p => p.Log);

    public bool HasRequests => _late.Count > 0 || _connections.Values.Any(requests => requests.Count > 0);

    public void MoveLeader(int partition) => _partitions[partition].Leader = 3 - _partitions[partition].Leader;

    /// <summary>Does what the accumulator demands, as the producer would.</summary>
    public void Act(bool updatesMetadata)
    {
        if (accumulator.NeedsIdentity) accumulator.Identify(new(77, 0), Now);
        if (updatesMetadata && accumulator.NeedsMetadata)
        {
            accumulator.RequestMetadata(isNeeded: false);
            var leaders = _partitions.Select((p, n) => new MetadataResponse.Partition { Index = n, LeaderId = new(p.Leader) });
            accumulator.Update(new() { Name = "t", Partitions = [.. leaders] }, Now);
        }
        if (accumulator.NextTick <= Now) accumulator.Tick(Now);
        while (accumulator.Expired.TryDequeue(out var expired)) expired.Fail(new TimeoutException());
        while (accumulator.ToSend.TryDequeue(out var broker))
        {
            for (List<ProducerBatch> batches = []; accumulator.Take(broker, batches, Now); batches = [])
            {
                Assert.Equal(batches.Count, batches.Select(b => b.Partition).Distinct().Count());
                if (!_connections.TryGetValue(broker, out var requests)) _connections[broker] = requests = new();
                requests.Enqueue(batches.ConvertAll(b => (b, b.Encode().ToArray())));
                Assert.True(requests.Count <= 5);
            }
        }
    }

    /// <summary>Each broker answers its oldest request.</summary>
    /// <param name="refusal">The error for its batches; null: the broker's rules decide.</param>
    public void Answer(ErrorCode? refusal = null)
    {
        foreach (var (broker, requests) in _connections)
            if (requests.TryDequeue(out var request)) Settle(broker, request, Process(broker, request, refusal));
    }

    /// <summary>The connections break. The producer gets the results of their requests only by <see cref="ReportLate"/>, because the
    /// threads that report them may be slower than a new connection.</summary>
    /// <param name="processed">How many requests each broker has processed.</param>
    /// <param name="answered">How many of their responses have arrived.</param>
    public void Break(int processed, int answered)
    {
        foreach (var (broker, requests) in _connections)
        {
            for (var n = 0; requests.TryDequeue(out var request); n++)
            {
                var answers = n < processed ? Process(broker, request, refusal: null) : null;
                _late.Add(answers is not null && n < answered ? () => Settle(broker, request, answers) : () => Lose(broker, request));
            }
        }
    }

    /// <summary>The producer gets the result of any request of a broken connection.</summary>
    public void ReportLate(int choice)
    {
        if (_late.Count == 0) return;
        var report = _late[choice % _late.Count];
        _late.Remove(report);
        report();
    }

    private List<(ErrorCode Error, Offset First)> Process(BrokerQueue broker, Request request, ErrorCode? refusal) =>
        request.ConvertAll(b => Append(broker, b.Batch.Partition.Partition, b.Bytes, refusal));

    private void Lose(BrokerQueue broker, Request request)
    {
        foreach (var (batch, _) in request)
            if (accumulator.Refused(batch, null, isRetriable: true, Now) == BatchOutcome.Failed) batch.Fail(new IOException());
        accumulator.Answered(broker);
    }

    private void Settle(BrokerQueue broker, Request request, List<(ErrorCode Error, Offset First)> answers)
    {
        foreach (var ((batch, _), (error, first)) in request.Zip(answers))
        {
            if (error == ErrorCode.None)
            {
                accumulator.Stored(batch, Now);
                batch.Succeed(first);
            }
            else if (accumulator.Refused(batch, error, ErrorTexts.IsRetriable(error), Now) == BatchOutcome.Failed)
                batch.Fail(new KafkaException(error));
        }
        accumulator.Answered(broker);
    }

    private (ErrorCode Error, Offset First) Append(BrokerQueue broker, int index, byte[] bytes, ErrorCode? refusal)
    {
        var partition = _partitions[index];
        Assert.True(RecordBatchHeader.IsWholeBatch(bytes) && RecordBatchHeader.TryRead(bytes, out _));
        RecordBatchHeader.TryRead(bytes, out var header);
        if (broker.Broker.Value != partition.Leader) return (ErrorCode.NotLeaderOrFollower, default);
        if (refusal is { } error and not (ErrorCode.RequestTimedOut or ErrorCode.NotLeaderOrFollower)) return (error, default);
        if (bytes.Length > MaxBatchBytes) return (ErrorCode.MessageTooLarge, default);
        var check = partition.Producers.Check(header);
        if (check.IsDuplicate) return (ErrorCode.None, check.Earlier.BaseOffset);
        if (!check.MayAppend) return (check.Error, default);
        var first = new Offset(partition.Log.Count);
        partition.Producers.Update(header with { BaseOffset = first }, seenMs: 0);
        using var reader = RecordBatchReader.Open(bytes, int.MaxValue);
        foreach (var record in reader) partition.Log.Add(BinaryPrimitives.ReadInt32LittleEndian(record.Value));
        return (refusal ?? ErrorCode.None, first); // Appended, but not committed in time, or before the broker stopped leading.
    }

    private sealed class ModelPartition
    {
        public int Leader { get; set; } = 1;
        public List<int> Log { get; } = [];
        public ProducerStates Producers { get; } = new();
    }
}
