using System.CommandLine;
using System.Globalization;
using ActorBroker.Client.Admin;

namespace ActorBroker.Server.Commands;

/// <summary><c>groups history</c>: when and why a group rebalanced. Only for ActorBroker.</summary>
internal static class GroupsHistory
{
    public static Command Create(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var group = Names.One("GROUP", "The group", "-g");
        var command = new Command("history", "Show when and why a group rebalanced, oldest first");
        group.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var rebalances = await new GroupAdmin(client).HistoryAsync(group.Single(parsed)!, cancellation);
            var output = cluster.Output(parsed, io);
            if (output.IsJson)
                output.Json(rebalances.Select(r => new
                {
                    time = TimeOf(r.TimestampMs),
                    generation = r.Generation,
                    members = r.Members,
                    reasons = r.Reasons,
                }));
            else
                output.Table(["TIME", "GENERATION", "#MEMBERS", "REASONS"], rebalances.Select(r => new object?[]
                {
                    TimeOf(r.TimestampMs), r.Generation, r.Members, string.Join("; ", r.Reasons),
                }));
            return ExitCode.Ok;
        });
        return command;
    }

    private static string TimeOf(long timestampMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(timestampMs).ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);
}
