using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Core.Groups;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>groups list</c>.</summary>
internal static class GroupsList
{
    public static Command Create(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var state = ColumnFlag("state", Enum.GetNames<GroupState>());
        var type = ColumnFlag("type", ["classic", "consumer", "share"]);
        var (onlyShare, noShare) = (KafkaScripts.OnlyShare(), KafkaScripts.NoShare());
        var command = new Command("list", "List all consumer groups and share groups") { state, type, onlyShare, noShare };
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var groups = (await new GroupAdmin(client).ListAsync(cancellation))
                .FindAll(g => Matches(parsed.GetValue(state), g.GroupState) && Matches(parsed.GetValue(type), TypeOf(g))
                    && !parsed.GetValue(TypeOf(g) == "share" ? noShare : onlyShare));
            var output = cluster.Output(parsed, io);
            var (showsType, showsState) = (parsed.GetResult(type) is not null, parsed.GetResult(state) is not null);
            if (output.IsJson)
            {
                output.Json(groups.Select(
                    g => new { group = g.GroupId, type = TypeOf(g), protocolType = g.ProtocolType, state = g.GroupState }));
            }
            else if (showsType || showsState)
                output.Table(Row("GROUP", "TYPE", "STATE"), groups.Select(g => Row(g.GroupId, TypeOf(g), g.GroupState)));
            else foreach (var group in groups) output.Line(group.GroupId);
            return ExitCode.Ok;

            string[] Row(string group, string type, string state) =>
                (showsType, showsState) switch
                {
                    (true, true) => [group, type, state],
                    (true, false) => [group, type],
                    _ => [group, state],
                };
        });
        return command;
    }

    /// <summary>Shows a column, and with a value only the groups that have it there.</summary>
    private static Option<string?> ColumnFlag(string name, string[] values)
    {
        var flag = new Option<string?>($"--{name}")
        {
            Description = $"Show the {name} of each group; with a value, or several separated by commas: only these groups",
            HelpName = string.Join('|', values),
            Arity = ArgumentArity.ZeroOrOne,
        };
        flag.Validators.Add(result =>
        {
            foreach (var value in Split(result.Tokens is [var token] ? token.Value : null))
                if (!values.Contains(value, StringComparer.OrdinalIgnoreCase))
                    result.AddError($"--{name}: there is no {name} '{value}', only {string.Join(", ", values)}");
        });
        return flag;
    }

    private static bool Matches(string? wanted, string value) =>
        wanted is null || Split(wanted).Contains(value, StringComparer.OrdinalIgnoreCase);

    private static string[] Split(string? values) =>
        values?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) ?? [];

    /// <summary>Brokers that return no types have only classic groups.</summary>
    private static string TypeOf(ListGroupsResponse.Group group) => group.GroupType.Length > 0 ? group.GroupType : "classic";
}
