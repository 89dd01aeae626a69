using System.CommandLine;
using ActorBroker.Client.Admin;

namespace ActorBroker.Server.Commands;

/// <summary><c>transactions list</c>.</summary>
internal static class TransactionsList
{
    private static readonly string[] Columns = ["TransactionalId", "Coordinator", "ProducerId", "TransactionState"];

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "list", "List the transactional IDs and their states");
        var duration = command.Flag<long>(
            "--duration-filter",
            "Show only transactions that have been open for longer than this many milliseconds", "MS", otherwise: () => -1);
        var pattern = command.Flag<string?>(
            "--transactional-id-pattern", "Only transactional IDs that match this regular expression", "REGEX");
        return command.Runs(async (client, output, cancellation) =>
        {
            var found = await new TransactionAdmin(client).ListAsync(
                new([], [], duration.Value, pattern.Value), cancellation);
            output.Rows(Columns, found.Select(each => new object?[]
            {
                each.Transaction.TransactionalId, each.Coordinator.Value, each.Transaction.ProducerId, each.Transaction.State,
            }));
        });
    }
}
