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
        var command = new ClusterVerb(io, "list", "List all consumer groups and share groups");
        var state = ColumnFlag(command, "state", Enum.GetNames<GroupState>());
        var type = ColumnFlag(command, "type", ["classic", "consumer", "share"]);
        var onlyShare = KafkaScripts.OnlyShare(command);
        var noShare = KafkaScripts.NoShare(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            var groups = (await new GroupAdmin(client).ListAsync(cancellation))
                .FindAll(g => Matches(state.Value, g.GroupState) && Matches(type.Value, TypeOf(g))
                    && !(TypeOf(g) == "share" ? noShare : onlyShare).Value);
            var showsType = type.IsGiven;
            var showsState = state.IsGiven;
            if (output.IsJson)
                output.Json(groups.Select(
                    g => new { group = g.GroupId, type = TypeOf(g), protocolType = g.ProtocolType, state = g.GroupState }));
            else if (showsType || showsState)
                output.Table(Row("GROUP", "TYPE", "STATE"), groups.Select(g => Row(g.GroupId, TypeOf(g), g.GroupState)));
            else foreach (var group in groups) output.Line(group.GroupId);
            return ExitCode.Ok;

            string[] Row(string group, string type, string state) =>
                showsType && showsState ? [group, type, state] : [group, showsType ? type : state];
        });
    }

    /// <summary>Declares a flag that shows a column. With a value, the flag also selects the groups that have this value.</summary>
    private static Flag<string?> ColumnFlag(Verb command, string name, string[] values)
    {
        var flag = command.Flag<string?>(
            $"--{name}", $"Show each group's {name}, optionally filtering by a comma-separated list of values",
            string.Join('|', values));
        flag.Arity = ArgumentArity.ZeroOrOne;
        flag.Validators.Add(result =>
        {
            foreach (var value in Split(result.Tokens is [var token] ? token.Value : null))
                if (!values.Contains(value, StringComparer.OrdinalIgnoreCase))
                    result.AddError($"--{name}: unknown {name} '{value}'. Expected one of {string.Join(", ", values)}");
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
