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
        var command = new ClusterVerb(io, "describe", "Show the producer, state and partitions for each transactional ID");
        var ids = Names.OneOrMore(command, "TRANSACTIONAL-ID", "One or more transactional IDs");
        return command.Runs(async (client, output, cancellation) =>
        {
            var rows = new List<object?[]>();
            foreach (var id in ids.All)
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
            output.Rows(Columns, rows);
        });
    }

    public static Command Producers(CommandIo io)
    {
        var command = new ClusterVerb(
            io, "describe-producers", "Show the producers that have written to a partition, and their open transactions");
        var partition = new PartitionFlags(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            var producers = await new TransactionAdmin(client).ProducersAsync(partition.Single(), cancellation);
            output.Rows(ProducerColumns, producers.Select(producer => new object?[]
            {
                producer.ProducerId, producer.ProducerEpoch, producer.CoordinatorEpoch, producer.LastSequence,
                producer.LastTimestampMs, producer.OpenTransaction.IsNone ? null : producer.OpenTransaction.Value,
            }));
        });
    }
}
