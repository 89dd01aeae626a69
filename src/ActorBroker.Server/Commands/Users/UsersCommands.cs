using System.CommandLine;
using System.Globalization;
using System.Text;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Sasl;

namespace ActorBroker.Server.Commands;

/// <summary><c>users list</c>, <c>set</c> and <c>delete</c>: users who log in by a password.</summary>
internal static class UsersCommands
{
    private static readonly string[] Columns = ["USER", "MECHANISM", "ITERATIONS"];

    public static Command List(CommandIo io)
    {
        var (cluster, users) = (new ClusterFlags(), Names.Any("USER", "Show only these users"));
        var command = new Command("list", "List the users who can log in, except those of the brokers' configuration files");
        users.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var rows = (await new UserAdmin(client).ListAsync(users.All(parsed), cancellation))
                .SelectMany(user => user.CredentialInfos.Select(info => (user.User, Mechanism: ScramHash.NameOf(info.Mechanism), info.Iterations)));
            var output = cluster.Output(parsed, io);
            if (output.IsJson) output.Json(rows.Select(row => new { user = row.User, mechanism = row.Mechanism, iterations = row.Iterations }));
            else output.Table(Columns, rows.Select(row => new[] { row.User, row.Mechanism, row.Iterations.ToString(CultureInfo.InvariantCulture) }));
            return ExitCode.Ok;
        });
        return command;
    }

    public static Command Set(CommandIo io)
    {
        var (cluster, user, mechanism) = (new ClusterFlags(), Names.One("USER", "The user"), MechanismFlag());
        var password = new Option<string?>("--password")
        {
            Description = "The password. Without it, the command reads the password from its input, so that other users of the machine can't see it",
        };
        var iterations = new Option<int>("--iterations")
        {
            DefaultValueFactory = _ => ScramHash.MinIterations,
            Description = "More make it slower to guess the password from the brokers' files",
        };
        var command = new Command("set", "Create a user, or change the password") { password, mechanism, iterations };
        user.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var name = user.Single(parsed)!;
            var secret = parsed.GetValue(password) ?? ReadPassword(io);
            if (secret.Length == 0) throw new UsageException("The password is empty");
            await AlterAsync(
                cluster, parsed, io, MechanismsOf(parsed.GetValue(mechanism)).Select(m => new PasswordChange(name, m, secret, parsed.GetValue(iterations))),
                cancellation);
            cluster.Output(parsed, io).Result(new { user = name, altered = true }, $"Set the password of {name}.");
            return ExitCode.Ok;
        });
        return command;
    }

    public static Command Delete(CommandIo io)
    {
        var (cluster, user, mechanism) = (new ClusterFlags(), Names.One("USER", "The user"), MechanismFlag());
        var command = new Command("delete", "Delete a user. Connections that are open stay open") { mechanism };
        user.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var name = user.Single(parsed)!;
            var settings = cluster.Settings(parsed);
            await using var client = cluster.Connect(parsed, io, settings);
            var admin = new UserAdmin(client);
            var known = (await admin.ListAsync([name], cancellation))[0].CredentialInfos.Select(info => info.Mechanism);
            var wanted = parsed.GetValue(mechanism) is null ? known : MechanismsOf(parsed.GetValue(mechanism));
            await admin.AlterAsync([.. wanted.Select(m => new PasswordChange(name, m, null))], cancellation);
            cluster.Output(parsed, io).Result(new { user = name, deleted = true }, $"Deleted {name}.");
            return ExitCode.Ok;
        });
        return command;
    }

    /// <summary>The flags of <c>kafka-configs --entity-type users</c> for passwords:
    /// <c>--add-config 'SCRAM-SHA-256=[iterations=8192,password=secret]'</c>.</summary>
    public static Command Configs(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var user = new Option<string>("--entity-name", "--user") { Required = true };
        var add = new Option<string[]>("--add-config") { Description = "SCRAM-SHA-256=[iterations=8192,password=secret]" };
        var delete = new Option<string[]>("--delete-config") { Description = "SCRAM-SHA-256" };
        var command = new Command("configs", "Change passwords as Kafka's script does")
        {
            user, add, delete, new Option<string?>("--entity-type"), new Option<bool>("--alter"),
        };
        command.Hidden = true;
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var name = parsed.GetValue(user)!;
            await AlterAsync(
                cluster, parsed, io,
                (parsed.GetValue(add) ?? []).SelectMany(text => ParseConfigs(name, text))
                    .Concat((parsed.GetValue(delete) ?? []).SelectMany(MechanismsOf).Select(m => new PasswordChange(name, m, null))),
                cancellation);
            cluster.Output(parsed, io).Result(new { user = name, altered = true }, $"Completed updating config for user {name}.");
            return ExitCode.Ok;
        });
        return command;
    }

    /// <exception cref="UsageException">The text is not of this form. The message does not contain it.</exception>
    internal static IEnumerable<PasswordChange> ParseConfigs(string user, string text)
    {
        while (text.Length > 0)
        {
            var (start, end) = (text.IndexOf("=[", StringComparison.Ordinal), text.IndexOf(']', StringComparison.Ordinal));
            if (start < 0 || end < start) throw Malformed();
            var mechanism = MechanismsOf(text[..start]).Single();
            var (password, iterations) = ("", ScramHash.MinIterations);
            foreach (var part in text[(start + 2)..end].Split(','))
            {
                if (part.StartsWith("password=", StringComparison.Ordinal)) password = part["password=".Length..];
                else if (!part.StartsWith("iterations=", StringComparison.Ordinal)
                    || !int.TryParse(part.AsSpan("iterations=".Length), NumberStyles.None, CultureInfo.InvariantCulture, out iterations))
                    throw Malformed();
            }
            if (password.Length == 0) throw Malformed();
            yield return new(user, mechanism, password, iterations);
            text = text[(end + 1)..].TrimStart(',', ' ');
        }

        static UsageException Malformed() => new("--add-config: expected is SCRAM-SHA-256=[iterations=8192,password=...]");
    }

    private static Option<string?> MechanismFlag() => new("--mechanism")
    {
        Description = "SCRAM-SHA-256 or SCRAM-SHA-512; default: both",
        HelpName = "MECHANISM",
    };

    private static async Task AlterAsync(
        ClusterFlags cluster, ParseResult parsed, CommandIo io, IEnumerable<PasswordChange> changes, CancellationToken cancellation)
    {
        var all = changes.ToList();
        await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
        await new UserAdmin(client).AlterAsync(all, cancellation);
    }

    private static IEnumerable<ScramMechanism> MechanismsOf(string? names) =>
        (names ?? "SCRAM-SHA-256,SCRAM-SHA-512").Split(',', StringSplitOptions.TrimEntries).Select(name =>
            ScramHash.Parse(name) is not ScramMechanism.Unknown and var mechanism
                ? mechanism
                : throw new UsageException($"There is no mechanism '{name}', only SCRAM-SHA-256 and SCRAM-SHA-512"));

    /// <summary>Reads the first line. A terminal does not show it.</summary>
    private static string ReadPassword(CommandIo io)
    {
        if (!io.InIsTerminal)
        {
            using var reader = new StreamReader(io.In, leaveOpen: true);
            return reader.ReadLine() ?? "";
        }
        io.Error.Write("Password: ");
        var password = new StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            if (key.Key == ConsoleKey.Backspace) password.Length = Math.Max(0, password.Length - 1);
            else password.Append(key.KeyChar);
        }
        io.Error.WriteLine();
        return password.ToString();
    }
}
