using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands.Verifying;

/// <summary><c>log verify</c> checks one partition at a time, and all of its replicas in parallel.</summary>
internal sealed class LogVerify(CommandIo io, KafkaClient client, Output output, bool compares)
{
    private readonly Lock _progressGate = new();

    /// <summary>A broker that stops responding is removed, so that the command waits for it only once.</summary>
    private readonly HashSet<BrokerId> _available = [];

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "verify", "Verify replica checksums, offsets and indexes, and start any necessary repairs");
        var partition = command.Flag<int?>("--partition", "Limit to this partition; default: all");
        var broker = command.Flag<int?>("--broker", "Only the replicas on this broker; default: all");
        var compare = command.Switch(
            "--compare", "Also compare committed records across replicas, except for compacted topics and queues");
        var topic = Names.OneOrNone(command, "TOPIC", "The topic; default: all topics, including internal ones");
        return command.Runs((client, output, cancellation) =>
        {
            if (topic.Optional is null && partition.Value is not null) throw new UsageException("--partition requires a topic");
            if (compare.Value && broker.Value is not null) throw new UsageException("--compare can't be combined with --broker");
            return new LogVerify(io, client, output, compare.Value).RunAsync(topic.Optional, partition.Value, broker.Value, cancellation);
        });
    }

    private async Task<int> RunAsync(string? topic, int? index, int? broker, CancellationToken cancellation)
    {
        var metadata = await new TopicAdmin(client).ListAsync(topic is null ? null : [topic], cancellation);
        if (topic is not null && !metadata.RequireTopic(topic).Partitions.Any(partition => index is null || partition.Index == index))
            throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"Topic '{topic}' has no partition {index}.");
        _available.UnionWith(metadata.Response.Brokers.Select(running => running.NodeId));
        var selected = metadata.Response.Topics.OrderBy(each => each.Name, StringComparer.Ordinal)
            .SelectMany(each => each.Partitions.OrderBy(partition => partition.Index), (each, partition) => (
                Partition: new TopicPartition(each.Name!, partition.Index),
                Brokers: partition.ReplicaNodes.Where(id => broker is null || id.Value == broker).Order().ToArray()))
            .Where(each => each.Brokers.Length > 0 && (index is null || each.Partition.Partition == index))
            .ToList();
        if (selected.Count == 0 && broker is not null)
            throw new KafkaException(ErrorCode.ReplicaNotAvailable, $"Broker {broker} has no matching replicas.");
        var failed = 0;
        foreach (var (done, (partition, brokers)) in selected.Index())
            if (!await VerifyAsync(partition, brokers, $"of {selected.Count} partitions", done + 1, cancellation))
                failed++;
        if (!output.IsJson) io.Error.WriteLine($"Checked {selected.Count} partition(s): {failed} with problems.");
        return failed == 0 ? ExitCode.Ok : ExitCode.Failed;
    }

    /// <returns>False if a replica is corrupt, differs from the others, or could not be verified.</returns>
    private async Task<bool> VerifyAsync(
        TopicPartition partition, BrokerId[] brokers, string progressLabel, int number, CancellationToken cancellation)
    {
        ReplicaScan[] replicas;
        ReplicaComparison? comparison = null;
        // Disposing erases the progress line before the results are written.
        using (var progress = new ProgressLine(io, progressLabel))
        {
            replicas = Array.ConvertAll(brokers, broker => new ReplicaScan(client, partition, broker, bytes =>
            {
                lock (_progressGate) progress.Set(number, progress.Bytes + bytes);
            })
            {
                Error = _available.Contains(broker) ? null : $"Broker {broker} is not available.",
            });
            await Task.WhenAll(replicas.Select(replica => replica.BeginAsync(cancellation)));
            if (compares) comparison = await ReplicaComparison.RunAsync(replicas, cancellation);
            else await Task.WhenAll(replicas.Select(replica => replica.VerifyAsync(replica.Offsets, cancellation)));
        }
        _available.ExceptWith(replicas.Where(replica => replica.IsUnreachable).Select(replica => replica.Broker));
        foreach (var replica in replicas) Write(partition, replica);
        if (comparison is not null) Write(partition, comparison);
        return replicas.All(replica => replica.IsComparable && !replica.HasWrongIndex) && comparison is not { IsFailure: true };
    }

    private void Write(TopicPartition partition, ReplicaScan replica)
    {
        var problems = new List<string>();
        if (replica.Corrupt.Count > 0) problems.Add($"corrupt offsets {string.Join(", ", replica.Corrupt)}");
        if (replica.HasWrongIndex) problems.Add("corrupt index, which will be rebuilt");
        if (replica.Error is not null) problems.Add($"not verified: {replica.Error}");
        var isEmpty = replica.Offsets.IsEmpty;
        var summary = isEmpty ? "ok (empty)" : $"ok (offsets {replica.Offsets})";
        output.Result(
            new
            {
                topic = partition.Topic,
                partition = partition.Partition,
                broker = replica.Broker.Value,
                status = replica.Corrupt.Count > 0 || replica.HasWrongIndex ? "corrupt" : replica.Error is null ? "ok" : "unverified",
                firstOffset = isEmpty ? (long?)null : replica.Offsets.From.Value,
                lastOffset = isEmpty ? (long?)null : replica.Offsets.To.Value - 1,
                bytesRead = replica.BytesRead,
                corruptOffsets = replica.Corrupt.Select(range => new { firstOffset = range.From.Value, lastOffset = range.To.Value - 1 }),
                corruptIndex = replica.HasWrongIndex,
                error = replica.Error,
            },
            $"{partition} on broker {replica.Broker}: {(problems.Count == 0 ? summary : string.Join("; ", problems))}");
    }

    private void Write(TopicPartition partition, ReplicaComparison comparison) => output.Result(
        new
        {
            topic = partition.Topic,
            partition = partition.Partition,
            comparison = comparison.Status,
            firstOffset = comparison.Offsets?.From.Value,
            lastOffset = comparison.Offsets?.To.Value - 1,
            brokerGroups = comparison.Groups,
            message = comparison.Message,
        },
        $"{partition}: {comparison.Message}");
}
