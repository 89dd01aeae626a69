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
        var (cluster, flags, kafkaLines) = (new ClusterFlags(), new AclFlags(), KafkaScripts.Lines());
        var command = new Command("list", "List the ACLs of resources and principals, or all") { kafkaLines };
        flags.AddResourcesTo(command);
        flags.AddPrincipalsTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var filters = flags.Filters(parsed);
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var acls = new List<Acl>();
            foreach (var filter in filters) acls.AddRange(await new AclAdmin(client).ListAsync(filter, cancellation));
            Write(cluster.Output(parsed, io), [.. acls.Distinct()], parsed.GetValue(kafkaLines));
            return ExitCode.Ok;
        });
        return command;
    }

    public static Command Add(CommandIo io)
    {
        var (cluster, flags) = (new ClusterFlags(), new AclFlags());
        var command = new Command("add", "Allow or deny operations on resources");
        flags.AddResourcesTo(command);
        flags.AddRightsTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var acls = flags.Acls(parsed);
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            await new AclAdmin(client).CreateAsync(acls, cancellation);
            foreach (var doubt in acls.SelectMany(DoubtsAbout).Distinct()) io.Warn(doubt);
            Write(cluster.Output(parsed, io), acls, kafkaLines: false);
            return ExitCode.Ok;
        });
        return command;
    }

    public static Command Remove(CommandIo io)
    {
        var (cluster, flags) = (new ClusterFlags(), new AclFlags());
        var command = new Command("remove", "Delete ACLs: those that add creates with the same flags, or without principals all of the resources")
        {
            new Option<bool>("--force") { Description = "Has no effect: the command does not ask", Hidden = true },
        };
        flags.AddResourcesTo(command);
        flags.AddRightsTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var filters = flags.HasClients(parsed) ? flags.Acls(parsed).ConvertAll(FilterOf) : flags.Filters(parsed);
            if (filters.Contains(AclFilter.All)) throw new UsageException("Give a resource, such as --topic");
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            Write(cluster.Output(parsed, io), await new AclAdmin(client).DeleteAsync(filters, cancellation), kafkaLines: false);
            return ExitCode.Ok;
        });
        return command;
    }

    /// <summary>Kafka stores such ACLs too, but they probably match no request.</summary>
    private static IEnumerable<string> DoubtsAbout(Acl acl)
    {
        if (!acl.Principal.StartsWith($"{KafkaPrincipal.User}:", StringComparison.Ordinal))
            yield return $"No client is {acl.Principal}: principals begin with {KafkaPrincipal.User}:";
        if (acl.ResourceName.Contains('*', StringComparison.Ordinal) && acl is not { ResourceName: AclMatching.Any, PatternType: AclPatternType.Literal })
            yield return $"The * in {acl.ResourceName} is no wildcard. Give only the start of the names, and --resource-pattern-type prefixed";
    }

    private static AclFilter FilterOf(Acl acl) =>
        new(acl.ResourceType, acl.ResourceName, acl.PatternType, acl.Principal, acl.Host, acl.Operation, acl.PermissionType);

    private static void Write(Output output, List<Acl> acls, bool kafkaLines)
    {
        if (output.IsJson)
        {
            output.Json(acls.Select(acl => new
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
        if (!kafkaLines)
        {
            output.Table(Columns, acls.Select(acl => new[]
            {
                acl.Principal, $"{acl.PermissionType}", $"{acl.Operation}", $"{acl.ResourceType}", acl.ResourceName, $"{acl.PatternType}", acl.Host,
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

    /// <summary><c>DESCRIBE_CONFIGS</c> for <c>DescribeConfigs</c>.</summary>
    private static string KafkaName<T>(T value)
        where T : struct, Enum =>
        string.Concat($"{value}".Select((c, i) => i > 0 && char.IsAsciiLetterUpper(c) ? $"_{c}" : $"{char.ToUpperInvariant(c)}"));
}
