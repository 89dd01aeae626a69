namespace ActorBroker.Client.Admin.Applications;

/// <summary>The names of the groups and internal topics of a streams application.</summary>
internal static class ApplicationNames
{
    private const string MetadataSuffix = "-streams-metadata";

    public static string Metadata(string application) => application + MetadataSuffix;

    /// <summary>Returns the application whose metadata topic has this name, or null for any other topic.</summary>
    public static string? ApplicationOf(string topic) =>
        topic.EndsWith(MetadataSuffix, StringComparison.Ordinal) ? topic[..^MetadataSuffix.Length] : null;

    public static string Group(string application, string step) => $"{application}-{step}";

    public static string Changelog(string application, string step) => ChangelogOf(Group(application, step));

    public static string ChangelogOf(string group) => $"{group}-changelog";

    public static string Repartition(string application, string step) => $"{Group(application, step)}-repartition";

    /// <summary>Returns the command line that resets these steps, in quotes.</summary>
    public static string ResetCommand(string application, IEnumerable<string> steps) =>
        $"'actorbroker streams reset {application}{string.Concat(steps.Distinct().Select(step => $" --step {step}"))} --execute'";
}
