using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary><c>transactions describe</c>, and <c>describe-producers</c> for the view of a partition.</summary>
internal static class TransactionsDescribe
{
    private static readonly string[] Columns =
    [
        "CoordinatorId", "TransactionalId", "ProducerId", "ProducerEpoch", "TransactionState", "TransactionTimeoutMs",
        "CurrentTransactionStartTimeMs", "TransactionDurationMs", "TopicPartitions",
    ];

    private static readonly string[] ProducerColumns =
        ["ProducerId", "ProducerEpoch", "LatestCoordinatorEpoch", "LastSequence", "LastTimestamp", "CurrentTransactionStartOffset"];

    public static Command Create(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var ids = Names.OneOrMore("TRANSACTIONAL-ID", "One transactional id or several");
        var command = new Command("describe", "Show the producer, state and partitions of transactional ids");
        ids.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var rows = new List<object?[]>();
            foreach (var id in ids.All(parsed))
            {
                var (coordinator, transaction) = await new TransactionAdmin(client).DescribeAsync(id, cancellation);
                var isOpen = transaction.State is "Ongoing" or "PrepareCommit" or "PrepareAbort";
                var partitions = transaction.Topics.SelectMany(t => t.Partitions, (t, index) => $"{new TopicPartition(t.Name, index)}");
                rows.Add(
                [
                    coordinator.Value, transaction.TransactionalId, transaction.ProducerId, transaction.ProducerEpoch, transaction.State,
                    transaction.TimeoutMs, isOpen ? transaction.StartedAtMs : null,
                    isOpen ? io.Time.GetUtcNow().ToUnixTimeMilliseconds() - transaction.StartedAtMs : null, partitions.ToArray(),
                ]);
            }
            cluster.Output(parsed, io).Rows(Columns, rows);
            return ExitCode.Ok;
        });
        return command;
    }

    public static Command Producers(CommandIo io)
    {
        var (cluster, partition) = (new ClusterFlags(), new PartitionFlags());
        var command = new Command("describe-producers", "Show the producers that have written to a partition, and their open transactions");
        partition.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var producers = await new TransactionAdmin(client).ProducersAsync(partition.Single(parsed), cancellation);
            cluster.Output(parsed, io).Rows(ProducerColumns, producers.Select(producer => new object?[]
            {
                producer.ProducerId, producer.ProducerEpoch, producer.CoordinatorEpoch, producer.LastSequence,
                producer.LastTimestampMs, producer.OpenTransaction.IsNone ? null : producer.OpenTransaction.Value,
            }));
            return ExitCode.Ok;
        });
        return command;
    }
}
