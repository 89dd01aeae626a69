using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Journal.Producers;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Broker.Client.Support;

/// <summary>A broker with the topic t, which stores its batches in memory and checks their sequences.</summary>
internal sealed class StoringBroker : IAsyncDisposable
{
    private readonly FakeBroker _broker = new();
    private readonly Lock _lock = new();
    private readonly List<(string Value, RecordHeader[] Headers)>[] _logs;
    private readonly ProducerStates[] _producers;

    private long _lastProducer;

    public StoringBroker(int partitions)
    {
        _logs = [.. Enumerable.Range(0, partitions).Select(_ => new List<(string, RecordHeader[])>())];
        _producers = [.. Enumerable.Range(0, partitions).Select(_ => new ProducerStates())];
        _broker.HasTopic("t", partitions);
        AcceptProducers();
        _broker.On<ProduceRequest, ProduceResponse>(request => new()
        {
            Responses = [.. request.TopicData.Select(
                topic => new ProduceResponse.Topic(topic.Name, TopicId.None, Array.ConvertAll(topic.PartitionData, Store)))],
        });
    }

    public HostAndPort Address => _broker.Address;

    /// <summary>The number of Metadata requests.</summary>
    public int MetadataRequests => _broker.Requests.Count(r => r.Key == ApiKey.Metadata);

    /// <summary>Produce requests are answered when this task has ended.</summary>
    public Task Gate { set => _broker.ProduceGate = value; }

    /// <summary>The highest number of Produce requests that were received and not answered.</summary>
    public int MaxInFlight => _broker.MaxProducing;

    /// <summary>The number of Produce requests.</summary>
    public int Requests => _broker.Requests.Count(r => r.Key == ApiKey.Produce);

    /// <summary>Returns the error for a batch.</summary>
    public Func<RecordBatchHeader, ErrorCode> Refuse { get; set; } = _ => ErrorCode.None;

    public List<string> ValuesOf(int partition)
    {
        lock (_lock) return _logs[partition].ConvertAll(r => r.Value);
    }

    public RecordHeader[] HeadersOf(string value)
    {
        lock (_lock) return _logs.SelectMany(log => log).Single(r => r.Value == value).Headers;
    }

    /// <summary>No producer gets an id.</summary>
    public void RefuseProducers() =>
        _broker.On<InitProducerIdRequest, InitProducerIdResponse>(_ => new(ErrorCode.CoordinatorNotAvailable, -1, -1));

    public void AcceptProducers() => _broker.On<InitProducerIdRequest, InitProducerIdResponse>(
        _ => new(ErrorCode.None, Interlocked.Increment(ref _lastProducer), 0));

    /// <summary>Changes the Metadata response.</summary>
    public void HasTopic(bool isLed, ErrorCode error = ErrorCode.None, int leaderless = -1) =>
        _broker.HasTopic("t", _logs.Length, isLed, error, leaderless);

    public ValueTask DisposeAsync() => _broker.DisposeAsync();

    private ProduceResponse.Partition Store(ProduceRequest.Partition partition)
    {
        using var reader = RecordBatchReader.Open(partition.Records!.Value.Span, int.MaxValue);
        if (Refuse(reader.Header) is not ErrorCode.None and var error) return new() { Index = partition.Index, ErrorCode = error };
        lock (_lock)
        {
            var log = _logs[partition.Index];
            var first = new Offset(log.Count);
            var check = _producers[partition.Index].Check(reader.Header);
            if (check.IsDuplicate) return new() { Index = partition.Index, BaseOffset = check.Earlier.BaseOffset };
            if (!check.MayAppend) return new() { Index = partition.Index, ErrorCode = check.Error };
            _producers[partition.Index].Update(reader.Header with { BaseOffset = first }, seenMs: 0);
            foreach (var record in reader)
            {
                var headers = new List<RecordHeader>();
                foreach (var header in record.Headers) headers.Add(new(Encoding.UTF8.GetString(header.Key), header.Value.ToArray()));
                log.Add((Encoding.UTF8.GetString(record.Value), [.. headers]));
            }
            return new() { Index = partition.Index, BaseOffset = first };
        }
    }
}
