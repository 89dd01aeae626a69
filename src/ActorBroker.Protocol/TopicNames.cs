using System.Buffers;

namespace ActorBroker.Protocol;

/// <summary>Allowed names of topics: they are names of directories and, with dots as underscores, of metrics.</summary>
public static class TopicNames
{
    public const int MaxLength = 249;

    private static readonly SearchValues<char> Legal =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");

    /// <returns>Null: the name is allowed. Else a sentence that says why not.</returns>
    public static string? Problem(string? name) => name switch
    {
        null or "" => "A topic's name must not be empty.",
        "." or ".." => $"A topic can't be named '{name}'.",
        { Length: > MaxLength } => $"A topic's name has at most {MaxLength} characters, this one has {name.Length}.",
        _ when name.AsSpan().ContainsAnyExcept(Legal) =>
            $"The topic name '{name}' has characters other than letters, digits, '.', '_' and '-'.",
        _ => null,
    };

    /// <summary>Two names collide when they have the same key. They differ only in '.' and '_', so their metrics would have the same
    /// name.</summary>
    public static string CollisionKey(string name) => name.Replace('.', '_');
}
