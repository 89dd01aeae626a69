using System.CommandLine;
using System.Globalization;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>quotas describe</c> and <c>quotas alter</c>, which kafka-configs has as <c>--entity-type users</c>, <c>clients</c> and
/// <c>ips</c>.</summary>
internal static class QuotasCommands
{
    private static readonly string[] Columns = ["USER", "CLIENT-ID", "IP", "QUOTA", "VALUE"];

    public static Command Describe(CommandIo io)
    {
        var (cluster, entity) = (new ClusterFlags(), new QuotaFlags());
        var command = new Command("describe", "Show the quotas of users, client ids and addresses");
        entity.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var components = Array.ConvertAll(entity.Parts(parsed), part => new DescribeClientQuotasRequest.Component(
                part.EntityType, part.EntityName is null ? DescribeClientQuotasRequest.Default : DescribeClientQuotasRequest.Exact, part.EntityName));
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var found = (await new QuotaAdmin(client).DescribeAsync(components, cancellation)).SelectMany(entry => entry.Values.Select(value =>
                (User: NameOf(entry, "user"), ClientId: NameOf(entry, "client-id"), Ip: NameOf(entry, "ip"), value.Key, value.Value)));
            var output = cluster.Output(parsed, io);
            if (output.IsJson)
                output.Json(found.Select(q => new { user = q.User, clientId = q.ClientId, ip = q.Ip, quota = q.Key, value = q.Value }));
            else
                output.Table(Columns, found.Select(q => new[] { q.User, q.ClientId, q.Ip, q.Key, q.Value.ToString(CultureInfo.InvariantCulture) }));
            return ExitCode.Ok;
        });
        return command;
    }

    public static Command Alter(CommandIo io)
    {
        var (cluster, entity) = (new ClusterFlags(), new QuotaFlags());
        var add = new Option<string[]>("--add", "--add-config")
        {
            Description = "producer_byte_rate, consumer_byte_rate, request_percentage, controller_mutation_rate; for addresses connection_creation_rate",
            HelpName = "QUOTA=VALUE,...",
        };
        var delete = new Option<string[]>("--delete", "--delete-config") { Description = "Quotas to remove", HelpName = "QUOTA,..." };
        var command = new Command("alter", "Set and remove quotas of a user, a client id, both, or an address") { add, delete };
        entity.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var parts = entity.Parts(parsed);
            if (parts.Length == 0) throw new UsageException("Give --user, --client-id or --ip");
            AlterClientQuotasRequest.Op[] changes =
            [
                .. KeyValues.Parse(add.Name, (parsed.GetValue(add) ?? []).SelectMany(ConfigsAlter.SplitConfigs)).Select(quota =>
                    double.TryParse(quota.Value, CultureInfo.InvariantCulture, out var value)
                        ? new AlterClientQuotasRequest.Op(quota.Key, value, Remove: false)
                        : throw new UsageException($"{add.Name}: '{quota.Value}' is not a number")),
                .. (parsed.GetValue(delete) ?? []).SelectMany(keys => keys.Split(','))
                    .Select(key => new AlterClientQuotasRequest.Op(key.Trim(), 0, Remove: true)),
            ];
            if (changes.Length == 0) throw new UsageException($"Give {add.Name} or {delete.Name}");
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            await new QuotaAdmin(client).AlterAsync(parts, changes, cancellation);
            if (Array.Exists(parts, part => part.EntityType == "user" && part.EntityName?.StartsWith("User:", StringComparison.Ordinal) is true))
                io.Warn("Unlike an ACL, a quota names its user without User:");
            var whose = string.Join(", ", parts.Select(part => $"{part.EntityType} {part.EntityName ?? QuotaFlags.Default}"));
            cluster.Output(parsed, io).Result(new { entity = whose, altered = true }, $"Completed updating quotas of {whose}.");
            return ExitCode.Ok;
        });
        return command;
    }

    private static string? NameOf(DescribeClientQuotasResponse.Entry entry, string type)
    {
        foreach (var part in entry.Entity)
            if (part.EntityType == type) return part.EntityName ?? QuotaFlags.Default;
        return null;
    }
}

/// <summary>The flags that name the clients with a quota.</summary>
internal sealed class QuotaFlags
{
    /// <summary>Shown for each client without a quota of its own.</summary>
    public const string Default = "<default>";

    private readonly (string Type, Option<string?> Name, Option<bool> Default)[] _parts =
    [
        ("user", new("--user") { Description = "A user" }, new("--user-defaults") { Description = "All users without a quota of their own" }),
        ("client-id", new("--client-id", "--client") { Description = "A client id" },
            new("--client-defaults") { Description = "All client ids without a quota of their own" }),
        ("ip", new("--ip") { Description = "An address" }, new("--ip-defaults") { Description = "All addresses without a quota of their own" }),
    ];

    public void AddTo(Command command)
    {
        foreach (var (_, name, isDefault) in _parts)
        {
            command.Add(name);
            command.Add(isDefault);
        }
    }

    public QuotaEntityPart[] Parts(ParseResult parsed) =>
    [
        .. _parts.Where(part => parsed.GetValue(part.Name) is not null || parsed.GetValue(part.Default))
            .Select(part => new QuotaEntityPart(part.Type, parsed.GetValue(part.Name))),
    ];
}
