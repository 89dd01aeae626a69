namespace ActorBroker.Core.Configs;

/// <summary>The syntax of object keys: names separated by slashes. It allows only what means the same in a path and in a URL, so a key
/// can't escape from its folder.</summary>
internal static class ObjectKeys
{
    public const string NameRule = "contain only A-Z, a-z, 0-9, '-', '_', '=' and '.', and not start or end with '.'";

    public static bool IsKey(string key) => Array.TrueForAll(key.Split('/'), IsName);

    /// <exception cref="ArgumentException">The key is invalid.</exception>
    public static void CheckKey(string key)
    {
        if (!IsKey(key)) throw new ArgumentException($"Invalid object key '{key}'. Each name must {NameRule}.", nameof(key));
    }

    /// <exception cref="ArgumentException">No valid key starts with the prefix.</exception>
    public static void CheckPrefix(string prefix)
    {
        if (!IsKey($"{prefix}x")) throw new ArgumentException($"Invalid key prefix '{prefix}'. Each name must {NameRule}.", nameof(prefix));
    }

    /// <summary>A leading dot is reserved for temporary files. Windows and Azure drop a trailing dot.</summary>
    private static bool IsName(string name) =>
        name is [not '.', ..] and [.., not '.'] && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '=' or '.');
}
