using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Server.Schemas;

namespace ActorBroker.Server.Commands;

/// <summary><c>schemas config</c> and <c>schemas mode</c> show or change a setting of a subject or of the whole registry.</summary>
internal static class SchemaSettings
{
    public const string Levels = "NONE, BACKWARD, FORWARD, FULL, BACKWARD_TRANSITIVE, FORWARD_TRANSITIVE or FULL_TRANSITIVE";

    public static Command Config(CommandIo io)
    {
        var command = new ClusterVerb(io, "config", "Show or set the compatibility level of a subject or of the registry");
        var subject = SubjectOf(command);
        var level = command.Flag<string?>("--compatibility", Levels, "LEVEL");
        var normalize = command.Flag<bool?>("--normalize", "Whether to normalize all new schemas: true or false");
        var reset = command.Switch("--reset", "Remove the config, so that the default applies");
        return RegistryFlag.Runs(io, command, async (registry, output, cancellation) =>
        {
            var path = RegistryClient.PathOf("config", subject.Value);
            var change = level.IsGiven || normalize.IsGiven
                ? new { compatibility = level.Value?.ToUpperInvariant(), normalize = normalize.Value }
                : null;
            await ChangeAsync(registry, path, change, reset, cancellation);
            var config = await registry.GetAsync<StoredConfig>($"{path}?defaultToGlobal=true", cancellation);
            if (subject.Value is not null) await MissingSubjects.WarnAsync(io, registry, subject.Value, cancellation);
            output.Fields(
                "", ("subject", subject.Value), ("compatibility", config.CompatibilityLevel), ("normalize", config.Normalize ?? false));
        });
    }

    public static Command Mode(CommandIo io)
    {
        var command = new ClusterVerb(io, "mode", "Show or set the mode of a subject or of the registry");
        var subject = SubjectOf(command);
        var mode = command.Flag<string?>("--set", "READWRITE, READONLY, READONLY_OVERRIDE or IMPORT", "MODE");
        var force = command.Switch("--force", "With --set IMPORT: switch even if schemas already exist");
        var reset = command.Switch("--reset", "Remove the mode, so that the default applies");
        return RegistryFlag.Runs(io, command, async (registry, output, cancellation) =>
        {
            if (force.Value && !mode.IsGiven) throw new UsageException($"{force.Name} requires {mode.Name}");
            var path = RegistryClient.PathOf("mode", subject.Value);
            var change = mode.Value is { } name ? new StoredMode(name.ToUpperInvariant()) : null;
            await ChangeAsync(registry, force.Value ? $"{path}?force=true" : path, change, reset, cancellation);
            var current = await registry.GetAsync<StoredMode>($"{path}?defaultToGlobal=true", cancellation);
            if (subject.Value is not null) await MissingSubjects.WarnAsync(io, registry, subject.Value, cancellation);
            output.Fields("", ("subject", subject.Value), ("mode", current.Mode));
        });
    }

    private static Operand<string?> SubjectOf(Verb command) =>
        command.Argument<string?>("SUBJECT", "The subject; omit it for the registry's default", ArgumentArity.ZeroOrOne);

    private static async Task ChangeAsync(
        RegistryClient registry, string target, object? change, Flag<bool> reset, CancellationToken cancellation)
    {
        if (reset.Value && change is not null) throw new UsageException($"{reset.Name} can't be combined with a new value");
        if (reset.Value || change is not null)
            await registry.SendAsync<JsonNode>(reset.Value ? "DELETE" : "PUT", target, change, cancellation);
    }
}
