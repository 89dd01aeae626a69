using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Requests the data directories of each broker.</summary>
internal sealed class LogDirsAdmin(KafkaClient client)
{
    /// <summary>The data directories of these brokers that are full. Brokers that do not answer, or deny the request, are
    /// left out.</summary>
    public async Task<List<(BrokerId Broker, string Directory)>> FullAsync(IEnumerable<BrokerId> brokers, CancellationToken cancellation)
    {
        var full = new List<(BrokerId, string)>();
        foreach (var broker in brokers)
        {
            try
            {
                var connection = await client.BrokerAsync(broker, Purpose.General, cancellation);
                var response = await connection.SendAsync(new DescribeLogDirsRequest(Topics: []), cancellation);
                full.AddRange(response.Results.Where(d => d.UsableBytes == 0 && d.TotalBytes != 0).Select(d => (broker, d.LogDir)));
            }
            catch (Exception e) when (e is IOException or KafkaException { Code: ErrorCode.BrokerNotAvailable })
            {
                // The broker has just stopped, which the caller's next check of the brokers shows.
            }
        }
        return full;
    }

    /// <summary>Asks a broker to move its replicas to other data directories, and does not wait for the moves.</summary>
    public async Task<List<PartitionOutcome>> MoveAsync(
        BrokerId broker, IEnumerable<(TopicPartition Partition, string Directory)> moves, CancellationToken cancellation)
    {
        var request = new AlterReplicaLogDirsRequest(
        [
            .. moves.GroupBy(m => m.Directory, m => m.Partition).Select(dir => new AlterReplicaLogDirsRequest.Dir(
                dir.Key, [.. dir.GroupBy(p => p.Topic, p => p.Partition).Select(t => new DescribeLogDirsRequest.Topic(t.Key, [.. t]))])),
        ]);
        var response = await client.SendToAsync(broker, request, cancellation);
        return [.. response.Results.SelectMany(
            t => t.Partitions, (t, p) => new PartitionOutcome(new(t.Name, p.Index), p.ErrorCode, p.ErrorCode switch
        {
            ErrorCode.LogDirNotFound =>
                $"Broker {broker} has no such data directory. Use a path listed by 'actorbroker log-dirs describe'.",
            ErrorCode.ReplicaNotAvailable => $"Broker {broker} does not host a replica of this partition.",
            ErrorCode.KafkaStorageError => $"A data directory on broker {broker} has failed, or the target directory is full.",
            _ => null,
        }))];
    }

    /// <summary>Works like <see cref="DescribeWithFuturesAsync"/>, but lists each replica only in its current directory.</summary>
    public async Task<List<(BrokerId Broker, DescribeLogDirsResponse.Result[] Directories)>> DescribeAsync(
        BrokerId[]? brokers, string[]? topics, CancellationToken cancellation) =>
        (await DescribeWithFuturesAsync(brokers, topics, cancellation))
            .ConvertAll(b => (b.Broker, Array.ConvertAll(b.Directories, d => d with
            {
                Topics = Array.ConvertAll(d.Topics, t => t with { Partitions = Array.FindAll(t.Partitions, p => !p.IsFutureKey) }),
            })));

    /// <summary>The data directories with their replicas, and with the copies of replicas that move there.</summary>
    /// <param name="brokers">The brokers to ask, or null for all brokers in the metadata.</param>
    /// <param name="topics">The topics to describe, or null for all topics.</param>
    /// <exception cref="KafkaException">A broker is not running (<see cref="ErrorCode.BrokerNotAvailable"/>).</exception>
    public async Task<List<(BrokerId Broker, DescribeLogDirsResponse.Result[] Directories)>> DescribeWithFuturesAsync(
        BrokerId[]? brokers, string[]? topics, CancellationToken cancellation)
    {
        var metadata = await new TopicAdmin(client).ListAsync(topics, cancellation);
        BrokerId[] running = [.. metadata.Response.Brokers.Select(b => b.NodeId).Order()];
        foreach (var broker in brokers ?? [])
            if (!running.Contains(broker))
                throw new KafkaException(
                    ErrorCode.BrokerNotAvailable, $"Broker {broker} is not running. Running brokers: {string.Join(", ", running)}.");
        var asked = topics is null
            ? null
            : metadata.Response.Topics.Where(t => t.Name is not null).Select(t => new DescribeLogDirsRequest.Topic(
                t.Name!, [.. t.Partitions.Select(p => p.Index)])).ToArray();
        var found = new List<(BrokerId, DescribeLogDirsResponse.Result[])>();
        foreach (var broker in brokers ?? running)
        {
            var response = await client.SendToAsync(broker, new DescribeLogDirsRequest(asked), cancellation);
            KafkaException.ThrowIfError(response.ErrorCode);
            found.Add((broker, response.Results));
        }
        return found;
    }
}
