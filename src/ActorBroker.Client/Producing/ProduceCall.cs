using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Producing;

/// <summary>One Produce request with batches of several partitions, and its response.</summary>
internal sealed class ProduceCall(RecordProducer producer, BrokerQueue broker) : IResponseHandler
{
    /// <summary>From version 13 on, requests have topic ids instead of names.</summary>
    public const short MaxVersion = 12;

    private short _version;

    public BrokerQueue Broker { get; } = broker;

    /// <summary>The batches of the request, at most one for each partition.</summary>
    public List<ProducerBatch> Batches { get; } = [];

    /// <summary>The connection, or null until the request is sent.</summary>
    public BrokerConnection? Connection { get; private set; }

    public TimeSpan SentAt { get; private set; }

    public ValueTask SendAsync(BrokerConnection connection, ProducerOptions options, TimeSpan timeout, TimeSpan now)
    {
        _version = connection.Versions.Pick(ApiKey.Produce, MaxVersion);
        var request = new ProduceRequest
        {
            TransactionalId = options.TransactionalId,
            Acks = options.Acks,
            TimeoutMs = (int)timeout.TotalMilliseconds,
            TopicData = Topics(),
            AsOwner = options.AsOwner,
        };
        Connection = connection;
        SentAt = now;
        return connection.SendAsync(request, _version, this, hasResponse: options.Acks != 0);
    }

    public void Received(ReadOnlyMemory<byte> frame)
    {
        var answers = new ProduceResponse.Partition[Batches.Count];
        if (frame.IsEmpty) Array.Fill(answers, new()); // With acks=0, there is no response.
        else
        {
            var wire = new WireReader(frame);
            ResponseHeader.Read(ref wire, ApiKey.Produce, _version);
            Sort(ProduceResponse.Read(ref wire, _version), answers);
        }
        producer.Answered(this, answers);
    }

    public void Failed(Exception error) => producer.Unanswered(this, error);

    /// <summary>Puts the answers into the order of the batches.</summary>
    private void Sort(ProduceResponse response, ProduceResponse.Partition[] answers)
    {
        var places = new Dictionary<TopicPartition, int>(Batches.Count);
        for (var i = 0; i < answers.Length; i++)
        {
            places[Batches[i].Partition] = i;
            answers[i] = new() { ErrorCode = ErrorCode.UnknownServerError, ErrorMessage = "The response does not contain the partition" };
        }
        foreach (var topic in response.Responses)
            foreach (var answer in topic.PartitionResponses)
                if (places.TryGetValue(new(topic.Name, answer.Index), out var place)) answers[place] = answer;
    }

    private ProduceRequest.Topic[] Topics()
    {
        if (Batches.Count == 1) return [Topic(Batches)];
        var topics = new Dictionary<string, List<ProducerBatch>>();
        foreach (var batch in Batches)
        {
            if (!topics.TryGetValue(batch.Partition.Topic, out var batches)) topics[batch.Partition.Topic] = batches = [];
            batches.Add(batch);
        }
        return [.. topics.Values.Select(Topic)];
    }

    private static ProduceRequest.Topic Topic(List<ProducerBatch> batches) => new(
        batches[0].Partition.Topic, TopicId.None,
        batches.ConvertAll(b => new ProduceRequest.Partition(b.Partition.Partition, b.Encode())).ToArray());
}
