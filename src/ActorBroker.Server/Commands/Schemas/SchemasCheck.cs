using System.CommandLine;
using System.Text.Json.Serialization;
using ActorBroker.SchemaRegistry.Rules;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.Schemas;
using ActorBroker.Server.Schemas;

namespace ActorBroker.Server.Commands;

/// <summary><c>schemas check</c> lets a build pipeline reject an incompatible schema before it is deployed.</summary>
internal static class SchemasCheck
{
    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "check", "Check a schema's compatibility with a subject, or offline with older files");
        var file = new SchemaFile(io, command);
        var subject = command.Flag<string?>("--subject", "Check against this subject, at its compatibility level", "SUBJECT");
        var requiresSubject = command.Switch(
            "--require-subject", "With --subject: fail if the subject doesn't exist, so that a pipeline catches a misspelled name");
        var against = command.Flag<string[]>(
            "--against", "Check offline against this older schema; may be repeated, from the oldest to the newest", "FILE");
        var level = command.Flag<string?>("--compatibility", $"With --against: {SchemaSettings.Levels}; default: BACKWARD", "LEVEL");
        var imports = command.Flag<string[]>(
            "--reference-file", "With --against: a file that the schemas refer to by NAME; may be repeated, dependencies first",
            "NAME=FILE");
        var registryFlag = new RegistryFlag(io, command);
        return command.Runs(async (client, output, cancellation) =>
        {
            if (subject.IsGiven == against.IsGiven) throw new UsageException($"Specify either {subject.Name} or {against.Name}");
            if (subject.IsGiven && (level.IsGiven || imports.IsGiven))
                throw new UsageException($"{level.Name} and {imports.Name} require {against.Name}");
            if (against.IsGiven && (file.NeedsRegistry || registryFlag.IsGiven || requiresSubject.Value))
                throw new UsageException($"--reference, --normalize, --schema-registry and {requiresSubject.Name} require {subject.Name}");
            using var registry = registryFlag.Connect(client);
            var result = subject.Value is { } name
                ? await CheckOnlineAsync(io, registry, name, requiresSubject, file, cancellation)
                : await file.WithHintsAsync(
                    CheckOfflineAsync(file, against.Value, level, imports, cancellation), $"{imports.Name} NAME=FILE");
            var problems = result.Messages ?? [];
            output.Result(
                new { isCompatible = result.IsCompatible, problems },
                $"'{file.Name}' is {(result.IsCompatible ? "compatible." : "incompatible:")}");
            if (!output.IsJson && !result.IsCompatible)
                foreach (var problem in problems) output.Line($"- {problem}");
            return result.IsCompatible ? ExitCode.Ok : ExitCode.Failed;
        });
    }

    private static async Task<Result> CheckOnlineAsync(
        CommandIo io, RegistryClient registry, string subject, Flag<bool> requiresSubject, SchemaFile file, CancellationToken cancellation)
    {
        var schema = await file.ReadAsync(registry, cancellation);
        var path = RegistryClient.VersionsPath(subject);
        // A misspelled subject would otherwise pass every check unnoticed.
        if (!await registry.HasSubjectAsync(subject, cancellation))
        {
            if (requiresSubject.Value) throw new InvalidDataException($"Subject '{subject}' does not exist");
            io.Warn($"Subject '{subject}' does not exist, so any valid schema is compatible. To fail instead, add {requiresSubject.Name}");
        }
        return await file.WithHintsAsync(
            registry.SendAsync<Result>("POST", $"/compatibility{path}?verbose=true&{file.Normalize}", schema, cancellation));
    }

    private static async Task<Result> CheckOfflineAsync(
        SchemaFile file, string[] olderPaths, Flag<string?> levelFlag, Flag<string[]> imports, CancellationToken cancellation)
    {
        var level = RegistryJson.Named<CompatibilityLevel>(levelFlag.Value ?? "BACKWARD")
            ?? throw new UsageException($"{levelFlag.Name}: invalid value '{levelFlag.Value}'. Expected {SchemaSettings.Levels}");
        var isTransitive = level
            is CompatibilityLevel.BackwardTransitive or CompatibilityLevel.ForwardTransitive or CompatibilityLevel.FullTransitive;
        List<SchemaDependency> dependencies = [];
        foreach (var (name, path) in KeyValues.Of(imports)) dependencies.Add(new(name, await SchemaFile.TextOfAsync(path, cancellation)));
        var schema = await file.ReadAsync(cancellation);
        var newer = ResolvedSchema.Parse(schema, dependencies, $"Schema '{file.Name}'");
        List<string> problems = [];
        foreach (var path in isTransitive ? olderPaths : olderPaths[^1..])
        {
            var text = await SchemaFile.TextOfAsync(path, cancellation);
            var older = ResolvedSchema.Parse(schema with { Schema = text }, dependencies, $"Schema '{path}'");
            problems.AddRange(Compatibility.Check(level, newer, older, $"'{path}'"));
        }
        return new(problems.Count == 0, [.. problems]);
    }

    private sealed record Result([property: JsonPropertyName("is_compatible")] bool IsCompatible, string[]? Messages = null);
}
