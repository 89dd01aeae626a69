using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary><c>transactions find-hanging</c> and <c>abort</c>.</summary>
/// <remarks>A hanging transaction is open in a partition, but its coordinator does not know it, so it never ends.</remarks>
internal static class TransactionsHanging
{
    private static readonly string[] Columns =
        ["Topic", "Partition", "ProducerId", "ProducerEpoch", "CoordinatorEpoch", "StartOffset", "LastTimestamp", "DurationMinutes"];

    public static Command Find(CommandIo io)
    {
        var command = new ClusterVerb(io, "find-hanging",
            "Find hanging transactions, which will never complete because their coordinator is not tracking them");
        var broker = command.Flag<int?>("--broker-id", "Only the partitions that this broker leads");
        var age = command.Flag<int>(
            "--max-transaction-timeout",
            "Show only transactions that have been idle for this many minutes; should correspond to the brokers' "
            + "transaction.max.timeout.ms",
            "MINUTES", otherwise: () => 15);
        var flags = new PartitionFlags(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            var topic = flags.Topic;
            var metadata = await new TopicAdmin(client).ListAsync(topic is null ? null : [topic], cancellation);
            if (topic is not null) metadata.RequireTopic(topic);
            var partitions = metadata.Response.Topics.SelectMany(
                t => t.Partitions, (t, p) => (Partition: new TopicPartition(t.Name!, p.Index), p.LeaderId))
                .Where(p => flags.Partition is not { } index || p.Partition.Partition == index)
                .Where(p => broker.Value is not { } id || p.LeaderId.Value == id);
            var hanging = await new TransactionAdmin(client).FindHangingAsync(
                partitions.Select(p => p.Partition), io.Time.GetUtcNow().AddMinutes(-age.Value), cancellation);
            output.Rows(Columns, hanging.Select(each => new object?[]
            {
                each.Partition.Topic, each.Partition.Partition, each.Producer.ProducerId, each.Producer.ProducerEpoch,
                each.Producer.CoordinatorEpoch, each.Producer.OpenTransaction.Value, each.Producer.LastTimestampMs,
                (io.Time.GetUtcNow().ToUnixTimeMilliseconds() - each.Producer.LastTimestampMs) / 60_000,
            }));
        });
    }

    public static Command Abort(CommandIo io)
    {
        var command = new ClusterVerb(io, "abort", "Abort a hanging transaction, or the open transaction for a transactional ID");
        var start = command.Flag<long?>("--start-offset", "The start offset of the hanging transaction; requires --topic and --partition");
        var producer = command.Flag<long?>("--producer-id", "Use instead of --start-offset with brokers older than Kafka 3.0");
        var epoch = command.Flag<short?>("--producer-epoch", "With --producer-id");
        var coordinator = command.Flag<int?>("--coordinator-epoch", "With --producer-id");
        var id = Names.OneOrNone(command, "TRANSACTIONAL-ID", "Abort the open transaction for this ID and fence its producer");
        var flags = new PartitionFlags(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            var admin = new TransactionAdmin(client);
            if (id.Optional is { } name)
            {
                await admin.FenceAsync(name, cancellation);
                output.Result(new { transactionalId = name, aborted = true },
                    $"Transactional ID '{name}' no longer has an open transaction, and its producer has been fenced.");
                return ExitCode.Ok;
            }
            var partition = flags.Single();
            var (producerId, producerEpoch, coordinatorEpoch) = (start.Value, producer.Value) switch
            {
                ({ } offset, null) => await HangingAtAsync(admin, partition, offset, cancellation),
                (null, { } given) when (epoch.Value, coordinator.Value) is ({ } its, { } last) => (given, its, last),
                _ => throw new UsageException("Specify --start-offset, or --producer-id, --producer-epoch and --coordinator-epoch"),
            };
            await admin.AbortHangingAsync(partition, producerId, producerEpoch, coordinatorEpoch, cancellation);
            output.Result(
                new { topic = partition.Topic, partition = partition.Partition, producerId, aborted = true },
                $"Aborted the transaction for producer {producerId} in {partition}.");
            return ExitCode.Ok;
        });
    }

    /// <exception cref="UsageException">There is no such transaction, or its coordinator knows it, so that other partitions could commit
    /// it.</exception>
    private static async Task<(long ProducerId, short Epoch, int CoordinatorEpoch)> HangingAtAsync(
        TransactionAdmin admin, TopicPartition partition, long offset, CancellationToken cancellation)
    {
        var open = Array.Find(await admin.ProducersAsync(partition, cancellation), producer => producer.OpenTransaction.Value == offset);
        if (offset < 0 || open == default) throw new UsageException($"No open transaction in '{partition}' starts at offset {offset}");
        var hanging = await admin.FindHangingAsync([partition], DateTimeOffset.MaxValue, cancellation);
        return hanging.Exists(each => each.Producer.ProducerId == open.ProducerId)
            ? (open.ProducerId, (short)open.ProducerEpoch, open.CoordinatorEpoch)
            : throw new UsageException(
                $"The transaction at offset {offset} in '{partition}' is not hanging; its coordinator will complete it. To abort it now, "
                + "use 'transactions abort TRANSACTIONAL-ID'.");
    }
}
