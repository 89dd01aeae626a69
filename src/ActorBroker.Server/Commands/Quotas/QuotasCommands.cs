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
        var command = new ClusterVerb(io, "describe", "Show quotas for users, client IDs and IP addresses");
        var entity = new QuotaFlags(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            var components = Array.ConvertAll(entity.Parts(), part => new DescribeClientQuotasRequest.Component(
                part.EntityType, part.EntityName is null ? DescribeClientQuotasRequest.Default : DescribeClientQuotasRequest.Exact,
                part.EntityName));
            output.Objects(Columns, (await new QuotaAdmin(client).DescribeAsync(components, cancellation)).SelectMany(
                entry => entry.Values, (entry, quota) => new
                {
                    user = NameOf(entry, "user"),
                    clientId = NameOf(entry, "client-id"),
                    ip = NameOf(entry, "ip"),
                    quota = quota.Key,
                    value = quota.Value,
                }));
        });
    }

    public static Command Alter(CommandIo io)
    {
        var command = new ClusterVerb(io, "alter",
            "Set or remove quotas for a user, a client ID, a combination of the two, or an IP address");
        var add = command.Flag<string[]>(
            "--add, --add-config",
            "Quotas to set: producer_byte_rate, consumer_byte_rate, request_percentage, controller_mutation_rate or (for IP addresses) "
            + "connection_creation_rate",
            "QUOTA=VALUE,...");
        var delete = command.Flag<string[]>("--delete, --delete-config", "Quotas to remove", "QUOTA,...");
        var entity = new QuotaFlags(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            var parts = entity.Parts();
            if (parts.Length == 0) throw new UsageException("Specify --user, --client-id or --ip");
            AlterClientQuotasRequest.Op[] changes =
            [
                .. KeyValues.Parse(add.Name, add.Value.SelectMany(ConfigsAlter.SplitConfigs)).Select(quota =>
                    double.TryParse(quota.Value, CultureInfo.InvariantCulture, out var value)
                        ? new AlterClientQuotasRequest.Op(quota.Key, value, Remove: false)
                        : throw new UsageException($"{add.Name}: '{quota.Value}' is not a number")),
                .. delete.Value.SelectMany(keys => keys.Split(','))
                    .Select(key => new AlterClientQuotasRequest.Op(key.Trim(), 0, Remove: true)),
            ];
            if (changes.Length == 0) throw new UsageException($"Specify {add.Name} or {delete.Name}");
            await new QuotaAdmin(client).AlterAsync(parts, changes, cancellation);
            if (Array.Exists(
                parts, part => part.EntityType == "user" && part.EntityName?.StartsWith("User:", StringComparison.Ordinal) is true))
                io.Warn("Unlike ACLs, quotas take a username without the 'User:' prefix");
            var whose = string.Join(", ", parts.Select(part => $"{part.EntityType} {part.EntityName ?? QuotaFlags.Default}"));
            output.Result(new { entity = whose, altered = true }, $"Completed updating quotas for {whose}.");
        });
    }

    private static string? NameOf(DescribeClientQuotasResponse.Entry entry, string type)
    {
        foreach (var part in entry.Entity)
            if (part.EntityType == type) return part.EntityName ?? QuotaFlags.Default;
        return null;
    }
}

/// <summary>The flags that name the clients with a quota.</summary>
internal sealed class QuotaFlags(Verb command)
{
    /// <summary>The name of the entity that stands for each client without a quota of its own.</summary>
    public const string Default = "<default>";

    private readonly (string Type, Flag<string?> Name, Flag<bool> Default)[] _parts =
    [
        ("user", command.Flag<string?>("--user", "A user"), command.Switch("--user-defaults", "The default quota for users")),
        ("client-id", command.Flag<string?>("--client-id, --client", "A client ID"),
            command.Switch("--client-defaults", "The default quota for client IDs")),
        ("ip", command.Flag<string?>("--ip",
            "An IP address"), command.Switch("--ip-defaults", "The default quota for IP addresses")),
    ];

    public QuotaEntityPart[] Parts() =>
    [
        .. _parts.Where(part => part.Name.Value is not null || part.Default.Value)
            .Select(part => new QuotaEntityPart(part.Type, part.Name.Value)),
    ];
}
