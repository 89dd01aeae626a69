using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Core.Security;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>acls list</c>, <c>add</c> and <c>remove</c>, with the flags of kafka-acls.</summary>
internal static class AclsCommands
{
    private static readonly string[] Columns = ["PRINCIPAL", "PERMISSION", "OPERATION", "RESOURCE", "NAME", "PATTERN", "HOST"];

    public static Command List(CommandIo io)
    {
        var command = new ClusterVerb(io, "list", "List ACLs, optionally filtered by resource or principal");
        var kafkaLines = KafkaScripts.Lines(command);
        var resources = new AclResources(command);
        var principals = command.Flag<string[]>("--principal", "Filter by principal", "PRINCIPAL");
        return command.Runs(async (client, output, cancellation) =>
        {
            var acls = new List<Acl>();
            foreach (var filter in resources.Filters(principals.Value))
                acls.AddRange(await new AclAdmin(client).ListAsync(filter, cancellation));
            Write(output, [.. acls.Distinct()], kafkaLines.Value);
        });
    }

    public static Command Add(CommandIo io)
    {
        var command = new ClusterVerb(io, "add", "Allow or deny operations on resources");
        var resources = new AclResources(command);
        var permissions = new AclPermissions(command, resources);
        return command.Runs(async (client, output, cancellation) =>
        {
            var acls = permissions.Acls();
            await new AclAdmin(client).CreateAsync(acls, cancellation);
            foreach (var doubt in acls.SelectMany(DoubtsAbout).Distinct()) io.Warn(doubt);
            Write(output, acls, kafkaLines: false);
        });
    }

    public static Command Remove(CommandIo io)
    {
        var command = new ClusterVerb(
            io, "remove",
            "Remove the ACLs that 'add' would create with the same options, or all ACLs on the resources if no principal is specified");
        command.Switch("--force", "Ignored; this command never prompts for confirmation", hidden: true);
        var resources = new AclResources(command);
        var permissions = new AclPermissions(command, resources);
        return command.Runs(async (client, output, cancellation) =>
        {
            var filters = permissions.HasClients ? permissions.Acls().ConvertAll(FilterOf) : resources.Filters();
            if (filters.Contains(AclFilter.All)) throw new UsageException("Specify a resource, such as --topic");
            Write(output, await new AclAdmin(client).DeleteAsync(filters, cancellation), kafkaLines: false);
        });
    }

    /// <summary>Returns warnings for ACLs that probably match no request, although Kafka also stores them.</summary>
    private static IEnumerable<string> DoubtsAbout(Acl acl)
    {
        if (!acl.Principal.StartsWith($"{KafkaPrincipal.User}:", StringComparison.Ordinal))
            yield return $"Principal '{acl.Principal}' will never match a client. Principals must start with '{KafkaPrincipal.User}:'";
        if (acl.ResourceName.Contains('*', StringComparison.Ordinal)
            && acl is not { ResourceName: AclMatching.Any, PatternType: AclPatternType.Literal })
            yield return $"The * in '{acl.ResourceName}' is not a wildcard. To match a prefix, omit the * and add --resource-pattern-type "
                + "prefixed";
    }

    private static AclFilter FilterOf(Acl acl) =>
        new(acl.ResourceType, acl.ResourceName, acl.PatternType, acl.Principal, acl.Host, acl.Operation, acl.PermissionType);

    private static void Write(Output output, List<Acl> acls, bool kafkaLines)
    {
        if (output.IsJson || !kafkaLines)
        {
            output.Objects(Columns, acls.Select(acl => new
            {
                principal = acl.Principal,
                permission = $"{acl.PermissionType}",
                operation = $"{acl.Operation}",
                resourceType = $"{acl.ResourceType}",
                name = acl.ResourceName,
                patternType = $"{acl.PatternType}",
                host = acl.Host,
            }));
            return;
        }
        foreach (var resource in acls.GroupBy(acl => (acl.ResourceType, acl.ResourceName, acl.PatternType)))
        {
            output.Line($"Current ACLs for resource `ResourcePattern(resourceType={KafkaName(resource.Key.ResourceType)}, "
                + $"name={resource.Key.ResourceName}, patternType={KafkaName(resource.Key.PatternType)})`: ");
            foreach (var acl in resource)
                output.Line($" \t(principal={acl.Principal}, host={acl.Host}, operation={KafkaName(acl.Operation)}, "
                    + $"permissionType={KafkaName(acl.PermissionType)})");
            output.Line("");
        }
    }

    /// <summary>Returns Kafka's name of a value, such as <c>DESCRIBE_CONFIGS</c> for <c>DescribeConfigs</c>.</summary>
    private static string KafkaName<T>(T value)
        where T : struct, Enum =>
        string.Concat($"{value}".Select((c, i) => i > 0 && char.IsAsciiLetterUpper(c) ? $"_{c}" : $"{char.ToUpperInvariant(c)}"));
}
