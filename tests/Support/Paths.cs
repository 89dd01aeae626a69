namespace ActorBroker.Tests.Support;

/// <summary>Lets tests write paths with forward slashes on every system.</summary>
internal static class Paths
{
    /// <summary>Converts a path to the form that <see cref="Path.Combine(string, string)"/> produces, so it can be compared.</summary>
    public static string Native(string path) => path.Replace('/', Path.DirectorySeparatorChar);

    /// <summary>Converts a path for use in HOCON, JSON or a properties file, where a backslash starts an escape sequence.</summary>
    public static string WithSlashes(string path) => path.Replace(Path.DirectorySeparatorChar, '/');
}
