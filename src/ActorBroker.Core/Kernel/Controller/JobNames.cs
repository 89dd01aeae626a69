using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>The names of mirrors and backups, which appear in command lines, URLs and metric labels.</summary>
internal static class JobNames
{
    private const int MaxLength = 64;

    /// <param name="noun">Begins the sentence.</param>
    /// <returns>Null if the name is valid.</returns>
    public static string? Problem(string noun, string name) =>
        name is [not ('-' or '_' or '.'), ..] && name.Length <= MaxLength && TopicNames.Problem(name) is null
            ? null
            : $"{noun} names must be 1 to {MaxLength} characters long, contain only letters, digits, '.', '-' and '_', and start with a "
                + "letter or digit.";
}
