using System.CommandLine;
using System.Globalization;
using ActorBroker.Server.Schemas;

namespace ActorBroker.Server.Commands;

/// <summary><c>schemas list</c>, <c>describe</c>, <c>get</c> and <c>diff</c>, which the dashboard's pages also run.</summary>
internal static class SchemaQueries
{
    /// <summary>The number of unchanged lines that <c>diff</c> prints before and after a change.</summary>
    private const int ContextLines = 3;

    public static Command List(CommandIo io)
    {
        var command = new ClusterVerb(io, "list", "List subjects");
        var filter = command.Flag<string?>("--filter", "List only subjects that contain this text, ignoring case", "TEXT");
        var deleted = command.Switch("--deleted", "Include soft-deleted subjects, and mark them");
        var details = command.Switch("--details", "Show each subject's latest version, which takes one request per subject");
        var skip = command.Flag<int>("--skip", "Skip this many subjects");
        var limit = command.Flag<int?>("--limit", "List at most this many subjects");
        return RegistryFlag.Runs(io, command, async (registry, output, cancellation) =>
        {
            if (skip.Value < 0 || limit.Value < 0) throw new UsageException($"{skip.Name} and {limit.Name} must not be negative");
            var text = filter.Value ?? "";
            var matches = (await registry.SubjectsAsync(deleted.Value, cancellation))
                .Where(subject => subject.Contains(text, StringComparison.OrdinalIgnoreCase)).ToList();
            var live = deleted.Value ? await registry.SubjectsAsync(includeDeleted: false, cancellation) : null;
            List<SubjectRow> rows = [];
            foreach (var subject in matches.Skip(skip.Value).Take(limit.Value ?? int.MaxValue))
            {
                var latest = details.Value
                    ? await IfVisibleAsync(registry.VersionAsync(subject, RegistryClient.Latest, cancellation))
                    : null;
                rows.Add(new(subject, latest?.SchemaType, latest?.Version, latest?.Id, IsDeleted: live?.Contains(subject) is false));
            }
            if (output.IsJson) output.Json(new { matches = matches.Count, subjects = rows });
            else if (details.Value)
                output.Table(["SUBJECT", "TYPE", "VERSION", "ID"], rows.Select(object?[] (r) => [LabelOf(r), r.Type, r.Version, r.Id]));
            else rows.ForEach(row => output.Line(LabelOf(row)));
        });
    }

    public static Command Describe(CommandIo io)
    {
        var command = new ClusterVerb(io, "describe", "Show a subject's compatibility level, mode, versions and references");
        var subject = command.Argument<string>("SUBJECT", "The subject");
        var deleted = command.Switch("--deleted", "Include soft-deleted versions");
        var limit = command.Flag("--limit", "Show at most this many of the latest versions", otherwise: () => 100);
        return RegistryFlag.Runs(io, command, async (registry, output, cancellation) =>
        {
            if (limit.Value < 1) throw new UsageException($"{limit.Name} must be at least 1");
            var name = subject.Value;
            var numbers = await registry.VersionsAsync(name, deleted.Value, cancellation);
            var live = deleted.Value ? await registry.FindAsync<int[]>(RegistryClient.VersionsPath(name), cancellation) ?? [] : numbers;
            List<VersionRow> versions = [];
            foreach (var number in numbers.TakeLast(limit.Value))
            {
                var schema = await registry.VersionAsync(name, $"{number}", cancellation);
                versions.Add(new(number, schema.Id, schema.Guid, schema.SchemaType, !live.Contains(number), schema.References ?? []));
            }
            if (versions.Count < numbers.Length) io.Warn($"Showing the latest {versions.Count} of {numbers.Length} versions.");
            var compatibility = (await SettingAsync<StoredConfig>("config"))?.CompatibilityLevel;
            var mode = (await SettingAsync<StoredMode>("mode"))?.Mode;
            if (output.IsJson)
            {
                output.Json(new { subject = name, compatibility, mode, versions });
                return;
            }
            output.Fields("", ("Subject", name), ("Compatibility", compatibility), ("Mode", mode));
            output.Table(
                ["VERSION", "ID", "GUID", "TYPE", "DELETED", "REFERENCES"],
                versions.Select(object?[] (v) =>
                    [v.Version, v.Id, v.Guid, v.Type, v.IsDeleted, string.Join(',', v.References.AsEnumerable())]));

            Task<T?> SettingAsync<T>(string resource)
                where T : class =>
                IfVisibleAsync(registry.GetAsync<T>($"{RegistryClient.PathOf(resource, name)}?defaultToGlobal=true", cancellation));
        });
    }

    public static Command Get(CommandIo io)
    {
        var command = new ClusterVerb(io, "get", "Print a schema");
        var subject = command.Argument<string?>("SUBJECT", "The subject", ArgumentArity.ZeroOrOne);
        var version = command.Argument<string?>("VERSION", "The version; default: latest", ArgumentArity.ZeroOrOne);
        var id = command.Flag<string?>("--id", "Print the schema with this ID or GUID instead", "ID");
        return RegistryFlag.Runs(io, command, async (registry, output, cancellation) =>
        {
            if (id.IsGiven == subject.Value is not null) throw new UsageException($"Specify either a subject or {id.Name}");
            var wanted = version.Value ?? RegistryClient.Latest;
            var schema = await (subject.Value is { } name ? registry.VersionAsync(name, wanted, cancellation)
                : int.TryParse(id.Value, CultureInfo.InvariantCulture, out var number) ? registry.SchemaAsync(number, cancellation)
                : Guid.TryParse(id.Value, out var guid) ? registry.SchemaAsync(guid, cancellation)
                : throw new UsageException($"{id.Name}: invalid value '{id.Value}'. Expected a number or a GUID"));
            if (output.IsJson)
                output.Json(new
                {
                    schema.Subject,
                    schema.Version,
                    schema.Id,
                    schema.Guid,
                    type = schema.SchemaType,
                    references = schema.References ?? [],
                    schema.Schema,
                });
            else foreach (var line in SchemaText.LinesOf(schema)) output.Line(line);
        });
    }

    public static Command Diff(CommandIo io)
    {
        var command = new ClusterVerb(io, "diff", "Show the differences between two versions of a subject");
        var subject = command.Argument<string>("SUBJECT", "The subject");
        var from = command.Flag<string?>("--from", "The older version; default: the one before --to", "VERSION");
        var to = command.Flag("--to", "The newer version", "VERSION", () => RegistryClient.Latest);
        return RegistryFlag.Runs(io, command, async (registry, output, cancellation) =>
        {
            var name = subject.Value;
            var newer = await registry.VersionAsync(name, to.Value, cancellation);
            var older = await registry.VersionAsync(name, from.Value ?? await PreviousAsync(), cancellation);
            var lines = SchemaText.Diff(LinesOf(older), LinesOf(newer));
            if (output.IsJson)
            {
                output.Json(new { subject = name, from = older.Version, to = newer.Version, lines });
                return;
            }
            output.Line($"--- {name} version {older.Version}");
            output.Line($"+++ {name} version {newer.Version}");
            PrintChanges(output, lines);

            async Task<string> PreviousAsync()
            {
                var versions = await registry.VersionsAsync(name, includeDeleted: false, cancellation);
                return versions.LastOrDefault(version => version < newer.Version) is > 0 and var previous
                    ? $"{previous}"
                    : throw new InvalidDataException($"Subject '{name}' has no version before {newer.Version}");
            }
        });

        // Two versions can differ only in their references.
        static string[] LinesOf(StoredSchema schema) =>
            [.. (schema.References ?? []).Select(reference => $"// reference {reference}"), .. SchemaText.LinesOf(schema)];
    }

    private static string LabelOf(SubjectRow row) => row.IsDeleted ? $"{row.Subject} (deleted)" : row.Subject;

    private static void PrintChanges(Output output, List<DiffLine> lines)
    {
        var wasShown = true;
        foreach (var (index, line) in lines.Index())
        {
            var first = Math.Max(0, index - ContextLines);
            var isShown = lines[first..Math.Min(lines.Count, index + ContextLines + 1)].Exists(nearby => nearby.Change != ' ');
            if (isShown && !wasShown) output.Line("...");
            if (isShown) output.Line($"{line.Change}{line.Text}");
            wasShown = isShown;
        }
    }

    /// <summary>Returns null for a detail that doesn't exist or that needs another permission than the rest of the result.</summary>
    private static async Task<T?> IfVisibleAsync<T>(Task<T> request)
        where T : class
    {
        try
        {
            return await request;
        }
        catch (RegistryErrorException e) when (e.IsNotFound || e.IsForbidden)
        {
            return null;
        }
    }

    private sealed record SubjectRow(string Subject, string? Type, int? Version, int? Id, bool IsDeleted);

    private sealed record VersionRow(int Version, int? Id, string? Guid, string Type, bool IsDeleted, StoredSchema.Reference[] References);
}
