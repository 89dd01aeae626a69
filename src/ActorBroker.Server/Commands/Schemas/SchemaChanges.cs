using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Server.Schemas;

namespace ActorBroker.Server.Commands;

/// <summary><c>schemas register</c>, <c>delete</c> and <c>import</c>.</summary>
internal static class SchemaChanges
{
    /// <summary>The environment variable with <c>USER:PASSWORD</c> for the source of an import. It is separate from the target's, so that
    /// no password goes to the wrong registry.</summary>
    public const string SourceCredentials = "ACTORBROKER_SOURCE_REGISTRY_AUTH";

    private const int SubjectSoftDeleted = 40404;
    private const int SubjectNotSoftDeleted = 40405;
    private const int VersionSoftDeleted = 40406;
    private const int VersionNotSoftDeleted = 40407;

    public static Command Register(CommandIo io)
    {
        var command = new ClusterVerb(io, "register", "Register a schema as a subject's next version");
        var subject = command.Argument<string>("SUBJECT", "The subject, such as orders-value for the values of topic orders");
        var file = new SchemaFile(io, command);
        return RegistryFlag.Runs(io, command, async (registry, output, cancellation) =>
        {
            var name = subject.Value;
            var schema = await file.ReadAsync(registry, cancellation);
            var result = await file.WithHintsAsync(
                registry.SendAsync<Registered>("POST", $"{RegistryClient.VersionsPath(name)}?{file.Normalize}", schema, cancellation));
            // Older versions of Confluent's registry return only the ID.
            if (result.Version is null)
                result = await registry.SendAsync<Registered>(
                    "POST", $"{RegistryClient.PathOf("subjects", name)}?{file.Normalize}", schema, cancellation);
            output.Result(
                new { subject = name, result.Version, result.Id, result.Guid },
                $"Schema {result.Id} is version {result.Version} of subject '{name}'.");
        });
    }

    public static Command Delete(CommandIo io)
    {
        var command = new ClusterVerb(io, "delete", "Delete a subject or one of its versions");
        var subject = command.Argument<string>("SUBJECT", "The subject");
        var version = command.Argument<int?>("VERSION", "The version; omit it to delete all versions", ArgumentArity.ZeroOrOne);
        var permanent = command.Switch(
            "--permanent", "Remove soft-deleted schemas for good, which makes their records unreadable. A soft delete keeps them readable");
        var force = command.Switch("--force", "With --permanent: don't require an earlier soft delete");
        return RegistryFlag.Runs(io, command, async (registry, output, cancellation) =>
        {
            var name = subject.Value;
            if (version.Value < 1) throw new UsageException("VERSION must be at least 1");
            if (force.Value && !permanent.Value) throw new UsageException($"{force.Name} requires {permanent.Name}");
            var path = version.Value is { } number
                ? RegistryClient.VersionPath(name, $"{number}")
                : RegistryClient.PathOf("subjects", name);
            var what = version.Value is null ? $"subject '{name}'" : $"version {version.Value} of subject '{name}'";
            JsonNode deleted;
            try
            {
                deleted = await DeleteAsync(permanent.Value);
            }
            catch (RegistryErrorException e) when (e.Code is SubjectSoftDeleted or VersionSoftDeleted)
            {
                throw new InvalidDataException($"Already soft-deleted. Add {permanent.Name} to remove it", e);
            }
            catch (RegistryErrorException e) when (e.Code is SubjectNotSoftDeleted or VersionNotSoftDeleted)
            {
                if (!force.Value)
                    throw new InvalidDataException(
                        $"Can't permanently delete {what}, because it is not soft-deleted. Delete it without {permanent.Name} first, or "
                        + $"add {force.Name}", e);
                await DeleteAsync(isPermanent: false);
                deleted = await DeleteAsync(isPermanent: true);
            }
            output.Result(
                new { subject = name, versions = deleted as JsonArray ?? new JsonArray(deleted), permanent = permanent.Value },
                $"{(permanent.Value ? "Permanently deleted" : "Soft-deleted")} {what}.");

            Task<JsonNode> DeleteAsync(bool isPermanent) =>
                registry.SendAsync<JsonNode>("DELETE", isPermanent ? $"{path}?permanent=true" : path, body: null, cancellation);
        });
    }

    public static Command Import(CommandIo io)
    {
        var command = new ClusterVerb(io, "import", "Copy another registry's schemas and configs, keeping their IDs and versions");
        var from = command.Flag<string?>(
            "--from", $"The source registry; put USER:PASSWORD in the URL or in {SourceCredentials}", "URL", required: true);
        return RegistryFlag.Runs(io, command, async (target, output, cancellation) =>
        {
            using var source = RegistryFlag.Connect(io, from, SourceCredentials);
            if (await target.GetAsync<StoredMode>("/mode", cancellation) is { Mode: ImportModes.Import })
                io.Warn("The registry is already in IMPORT mode and will stay in it. To let applications register schemas, run: "
                    + "actorbroker schemas mode --set READWRITE");
            var modes = new ImportModes(target);
            var import = new RegistryImport(source, target, modes, io.Warn);
            try
            {
                await import.RunAsync(cancellation);
            }
            finally
            {
                import.Problems.AddRange(await modes.RestoreAsync());
                import.Problems.ForEach(io.Fail);
            }
            output.Result(
                new { import.Imported, import.Existing, import.Deleted, import.Configs, import.Problems },
                $"Imported {Plural.Of(import.Imported, "version")} and {Plural.Of(import.Configs, "config")}. "
                + $"Already present: {import.Existing}. Soft-deleted: {import.Deleted}. Problems: {import.Problems.Count}.");
            return import.Problems.Count == 0 ? ExitCode.Ok : ExitCode.Failed;
        });
    }

    private sealed record Registered(int Id, int? Version = null, string? Guid = null);
}
