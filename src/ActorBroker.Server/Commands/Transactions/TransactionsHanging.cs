using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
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
        var (cluster, flags) = (new ClusterFlags(), new PartitionFlags());
        var broker = new Option<int?>("--broker-id") { Description = "Only the partitions that this broker leads" };
        var age = new Option<int>("--max-transaction-timeout")
        {
            Description = "Only transactions without a record for these minutes: transaction.max.timeout.ms of the brokers",
            HelpName = "MINUTES",
            DefaultValueFactory = _ => 15,
        };
        var command = new Command("find-hanging", "Find transactions that never end, as their coordinator does not know them") { broker, age };
        flags.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var topic = flags.Topic(parsed);
            var metadata = await new TopicAdmin(client).ListAsync(topic is null ? null : [topic], cancellation);
            if (topic is not null) metadata.RequireTopic(topic);
            var partitions = metadata.Response.Topics.SelectMany(t => t.Partitions, (t, p) => (Partition: new TopicPartition(t.Name!, p.Index), p.LeaderId))
                .Where(p => flags.Partition(parsed) is not { } index || p.Partition.Partition == index)
                .Where(p => parsed.GetValue(broker) is not { } id || p.LeaderId.Value == id);
            var hanging = await new TransactionAdmin(client).FindHangingAsync(
                partitions.Select(p => p.Partition), io.Time.GetUtcNow().AddMinutes(-parsed.GetValue(age)), cancellation);
            cluster.Output(parsed, io).Rows(Columns, hanging.Select(each => new object?[]
            {
                each.Partition.Topic, each.Partition.Partition, each.Producer.ProducerId, each.Producer.ProducerEpoch,
                each.Producer.CoordinatorEpoch, each.Producer.OpenTransaction.Value, each.Producer.LastTimestampMs,
                (io.Time.GetUtcNow().ToUnixTimeMilliseconds() - each.Producer.LastTimestampMs) / 60_000,
            }));
            return ExitCode.Ok;
        });
        return command;
    }

    public static Command Abort(CommandIo io)
    {
        var (cluster, flags) = (new ClusterFlags(), new PartitionFlags());
        var id = Names.OneOrNone("TRANSACTIONAL-ID", "Abort the open transaction of this id, and fence its producer");
        var start = new Option<long?>("--start-offset") { Description = "StartOffset of a hanging transaction, with --topic and --partition" };
        var producer = new Option<long?>("--producer-id") { Description = "For brokers before Kafka 3.0 instead of --start-offset" };
        var epoch = new Option<short?>("--producer-epoch") { Description = "With --producer-id" };
        var coordinator = new Option<int?>("--coordinator-epoch") { Description = "With --producer-id" };
        var command = new Command("abort", "Abort a hanging transaction, or that of a transactional id") { start, producer, epoch, coordinator };
        id.AddTo(command);
        flags.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var (admin, output) = (new TransactionAdmin(client), cluster.Output(parsed, io));
            if (id.Single(parsed) is { } name)
            {
                await admin.FenceAsync(name, cancellation);
                output.Result(new { transactionalId = name, aborted = true }, $"{name} has no open transaction any more, and its producer is fenced.");
                return ExitCode.Ok;
            }
            var partition = flags.Single(parsed);
            var (producerId, producerEpoch, coordinatorEpoch) = (parsed.GetValue(start), parsed.GetValue(producer)) switch
            {
                ({ } offset, null) => await HangingAtAsync(admin, partition, offset, cancellation),
                (null, { } given) when (parsed.GetValue(epoch), parsed.GetValue(coordinator)) is ({ } its, { } last) => (given, its, last),
                _ => throw new UsageException("Give --start-offset, or --producer-id, --producer-epoch and --coordinator-epoch"),
            };
            await admin.AbortHangingAsync(partition, producerId, producerEpoch, coordinatorEpoch, cancellation);
            output.Result(
                new { topic = partition.Topic, partition = partition.Partition, producerId, aborted = true },
                $"Aborted the transaction of producer {producerId} in {partition}.");
            return ExitCode.Ok;
        });
        return command;
    }

    /// <exception cref="UsageException">There is no such transaction, or its coordinator knows it: other partitions could then commit it.</exception>
    private static async Task<(long ProducerId, short Epoch, int CoordinatorEpoch)> HangingAtAsync(
        TransactionAdmin admin, TopicPartition partition, long offset, CancellationToken cancellation)
    {
        var open = Array.Find(await admin.ProducersAsync(partition, cancellation), producer => producer.OpenTransaction.Value == offset);
        if (offset < 0 || open == default) throw new UsageException($"No open transaction of {partition} begins at {offset}");
        var hanging = await admin.FindHangingAsync([partition], DateTimeOffset.MaxValue, cancellation);
        return hanging.Exists(each => each.Producer.ProducerId == open.ProducerId)
            ? (open.ProducerId, (short)open.ProducerEpoch, open.CoordinatorEpoch)
            : throw new UsageException(
                $"The transaction at {offset} of {partition} is not hanging: its coordinator ends it. transactions abort TRANSACTIONAL-ID aborts it now.");
    }
}
