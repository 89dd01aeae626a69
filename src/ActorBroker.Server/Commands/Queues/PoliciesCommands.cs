using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Core.Metadata;

namespace ActorBroker.Server.Commands;

/// <summary><c>policies list</c>, <c>set</c> and <c>delete</c>. The arguments are those of <c>rabbitmqctl set_policy</c>.</summary>
internal static class PoliciesCommands
{
    private static readonly string[] Columns = ["VHOST", "NAME", "PATTERN", "APPLY-TO", "PRIORITY", "DEFINITION"];

    public static Command List(CommandIo io)
    {
        var command = new ClusterVerb(io, "list", "List policies");
        var host = command.Flag<string?>("--vhost", "Filter by virtual host", "VHOST");
        return command.Runs(async (client, output, cancellation) => output.Objects(
            Columns,
            (await new PolicyAdmin(client).ListAsync(host.Value, cancellation))
            .Select(each => new { Vhost = each.VirtualHost, each.Name, each.Pattern, each.ApplyTo, each.Priority, each.Definition })));
    }

    public static Command Set(CommandIo io)
    {
        var command = new ClusterVerb(io, "set", "Create or replace a policy, and apply it to the matching queues and exchanges");
        var name = command.Argument<string>("NAME", "The policy name");
        var pattern = command.Argument<string>("PATTERN", "A regular expression to match against queue and exchange names");
        var definition = command.Argument<string>("DEFINITION", "A JSON object with the settings");
        var host = QueuesCommands.HostFlag(command);
        var applyTo = command.Flag<string>("--apply-to", $"One of {string.Join(", ", PolicyImage.Scopes)}", "KIND", otherwise: () => "all");
        var priority = command.Flag<int>("--priority", "Only the matching policy with the highest priority applies", "N");
        return command.Runs(async (client, output, cancellation) =>
        {
            await new PolicyAdmin(client).AlterAsync(
                new(host.Value, name.Value, pattern.Value, applyTo.Value, priority.Value, definition.Value), cancellation);
            output.Result(new { policy = name.Value, vhost = host.Value }, $"Set policy '{name.Value}'.");
        });
    }

    public static Command Delete(CommandIo io)
    {
        var command = new ClusterVerb(io, "delete", "Delete a policy");
        var name = command.Argument<string>("NAME", "The policy name");
        var host = QueuesCommands.HostFlag(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            if (!await new PolicyAdmin(client).DeleteAsync(host.Value, name.Value, cancellation))
                throw new InvalidDataException($"Policy '{name.Value}' does not exist in virtual host '{host.Value}'.");
            output.Result(new { policy = name.Value, deleted = true }, $"Deleted policy '{name.Value}'.");
        });
    }
}
