using System.CommandLine;
using ActorBroker.Client.Admin;

namespace ActorBroker.Server.Commands;

/// <summary><c>transactions list</c>.</summary>
internal static class TransactionsList
{
    private static readonly string[] Columns = ["TransactionalId", "Coordinator", "ProducerId", "TransactionState"];

    public static Command Create(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var duration = new Option<long>("--duration-filter")
        {
            Description = "Only transactions that are open for longer than this, in milliseconds",
            HelpName = "MS",
            DefaultValueFactory = _ => -1,
        };
        var pattern = new Option<string?>("--transactional-id-pattern")
        {
            Description = "Only transactional ids that match this regular expression",
            HelpName = "REGEX",
        };
        var command = new Command("list", "List the transactional ids and their states") { duration, pattern };
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var found = await new TransactionAdmin(client).ListAsync(
                new([], [], parsed.GetValue(duration), parsed.GetValue(pattern)), cancellation);
            cluster.Output(parsed, io).Rows(Columns, found.Select(each => new object?[]
            {
                each.Transaction.TransactionalId, each.Coordinator.Value, each.Transaction.ProducerId, each.Transaction.State,
            }));
            return ExitCode.Ok;
        });
        return command;
    }
}
