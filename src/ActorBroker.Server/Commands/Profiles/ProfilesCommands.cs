using System.CommandLine;
using ActorBroker.Client.Connections;

namespace ActorBroker.Server.Commands;

/// <summary><c>profiles set</c>, <c>list</c>, <c>use</c> and <c>delete</c>. They connect to no broker.</summary>
internal static class ProfilesCommands
{
    private const int MaxNameLength = 64;

    private static readonly string[] Columns = ["NAME", "CURRENT", "BOOTSTRAP-SERVERS", "PROPERTIES"];

    public static Command Set(CommandIo io)
    {
        var command = new Verb("set", "Create or replace a profile");
        var name = command.Argument<string>("NAME", "The profile name");
        var servers = command.Flag<string?>("--bootstrap-server, -b", "Comma-separated list of bootstrap brokers", "HOST:PORT,...");
        var file = command.Flag<string?>("--command-config", "Client properties file to copy into the profile", "FILE");
        var properties = command.Flag<string[]>("--property", "A client property, which overrides the file; may be repeated", "KEY=VALUE");
        return Runs(io, command, isChange: true, (store, output) =>
        {
            if (!IsName(name.Value))
                throw new UsageException(
                    $"'{name.Value}' is not a valid profile name. Use up to {MaxNameLength} letters, digits, '.', '_' and '-'");
            List<KeyValuePair<string, string>> given = [.. KeyValues.ReadFile(file.Value), .. KeyValues.Of(properties)];
            if (servers.Value is { } addresses) given.Add(new(Profile.ServersKey, addresses));
            if (Profile.ServersOf(given) is not { } list || !HostAndPort.TryParseList(list, out _))
                throw new UsageException($"Profile '{name.Value}' requires {servers.Name} with a comma-separated list of HOST:PORT");
            var content = store.Read();
            content.Profiles[name.Value] = Profile.Of(given);
            store.Write(content);
            output.Result(new { profile = name.Value, saved = true }, $"Saved profile '{name.Value}'.");
        });
    }

    public static Command List(CommandIo io)
    {
        var command = new Verb("list", "List profiles and their property names (values are not shown)");
        return Runs(io, command, isChange: false, (store, output) =>
        {
            var content = store.Read();
            output.Objects(Columns, content.Profiles.OrderBy(profile => profile.Key, StringComparer.Ordinal).Select(profile => new
            {
                name = profile.Key,
                isCurrent = profile.Key == content.Current,
                bootstrapServers = profile.Value.Properties[Profile.ServersKey],
                properties = profile.Value.Properties.Keys.Where(key => key != Profile.ServersKey).Order(StringComparer.Ordinal),
            }));
        });
    }

    public static Command Use(CommandIo io)
    {
        var command = new Verb("use", "Set the default profile, used when a command specifies neither a profile nor brokers");
        var name = command.Argument<string?>("NAME", "The profile name", ArgumentArity.ZeroOrOne);
        var none = command.Switch("--none", "Clear the default profile");
        return Runs(io, command, isChange: true, (store, output) =>
        {
            if (name.Value is null != none.Value) throw new UsageException($"Specify either a profile or {none.Name}");
            var content = store.Read();
            if (name.Value is not null) content.Require(name.Value);
            store.Write(content with { Current = name.Value });
            output.Result(new { current = name.Value }, none.Value ? "Cleared the default profile." : $"Using profile '{name.Value}'.");
            foreach (var variable in (string[])[ProfileChoice.Variable, ClusterVerb.DefaultServers])
                if (io.Variables.GetValueOrDefault(variable) is [_, ..]) io.Warn($"{variable} is set and takes precedence in this shell");
        });
    }

    public static Command Delete(CommandIo io)
    {
        var command = new Verb("delete", "Delete a profile");
        var name = command.Argument<string>("NAME", "The profile name");
        return Runs(io, command, isChange: true, (store, output) =>
        {
            var content = store.Read();
            content.Require(name.Value);
            content.Profiles.Remove(name.Value);
            store.Write(content.Current == name.Value ? content with { Current = null } : content);
            output.Result(new { profile = name.Value, deleted = true }, $"Deleted profile '{name.Value}'.");
        });
    }

    private static Command Runs(CommandIo io, Verb command, bool isChange, Action<ProfileStore, Output> run)
    {
        var json = command.Switch("--json", "Print output as JSON");
        return command.Runs(async cancellation =>
        {
            var store = ProfileStore.Require(io.Variables);
            using var held = isChange ? await store.LockAsync(io.Time, cancellation) : null;
            run(store, new(io, json.Value));
            return ExitCode.Ok;
        });
    }

    private static bool IsName(string name) =>
        name is [not '-', ..] and { Length: <= MaxNameLength } && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');
}
