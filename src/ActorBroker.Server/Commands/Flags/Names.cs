using System.CommandLine;

namespace ActorBroker.Server.Commands;

/// <summary>Names of topics or groups, given after the verb, as in <c>topics describe orders</c>, or by the flag of Kafka's
/// scripts.</summary>
internal sealed class Names
{
    private readonly Operand<string[]> _argument;
    private readonly Flag<string[]> _flag;

    private Names(Verb command, string kind, string description, int min, int max, string? alias)
    {
        var noun = kind.ToLowerInvariant();
        _argument = command.Argument<string[]>(kind, description, ArgumentArity.ZeroOrMore);
        _flag = command.Flag<string[]>(
            alias is null ? $"--{noun}" : $"--{noun}, {alias}", $"Alternative to the {kind} argument", kind);
        command.Validators.Add(result =>
        {
            var count = (result.GetResult(_argument)?.Tokens.Count ?? 0) + (result.GetResult(_flag)?.Tokens.Count ?? 0);
            if (count < min) result.AddError($"Missing {noun}. Usage: {command.Name} {kind}");
            if (count > max) result.AddError($"Specify only one {noun}");
        });
    }

    public string[] All => [.. _argument.Value, .. _flag.Value];

    /// <summary>The name, if the names were declared by <see cref="One"/>.</summary>
    public string Required => All.Single();

    /// <summary>The name, if the names were declared by <see cref="OneOrNone"/>, or null if none is given.</summary>
    public string? Optional => All.SingleOrDefault();

    public static Names One(Verb command, string kind, string description, string? alias = null) =>
        new(command, kind, description, 1, 1, alias);

    public static Names OneOrNone(Verb command, string kind, string description) => new(command, kind, description, 0, 1, null);

    public static Names OneOrMore(Verb command, string kind, string description, string? alias = null) =>
        new(command, kind, description, 1, int.MaxValue, alias);

    public static Names Any(Verb command, string kind, string description, string? alias = null) =>
        new(command, kind, description, 0, int.MaxValue, alias);

    /// <summary>All names, where one argument may contain several, separated by commas. Use it only for topics, because a group's name may
    /// contain a comma.</summary>
    public string[] SplitAtCommas() =>
        [.. All.SelectMany(n => n.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))];
}
