using System.CommandLine;

namespace ActorBroker.Server.Commands;

/// <summary>Names of topics or groups, given after the verb, as in <c>topics describe orders</c>, or by the flag of Kafka's
/// scripts.</summary>
internal sealed class Names
{
    private readonly Argument<string[]> _argument;
    private readonly Option<string[]> _flag;
    private readonly int _min;
    private readonly int _max;

    private Names(string kind, string description, int min, int max, string[] aliases)
    {
        (_min, _max) = (min, max);
        _argument = new(kind) { Arity = ArgumentArity.ZeroOrMore, Description = description };
        _flag = new($"--{kind.ToLowerInvariant()}", aliases) { Description = $"The same as {kind}, as in Kafka's scripts", HelpName = kind };
    }

    public static Names One(string kind, string description, params string[] aliases) => new(kind, description, 1, 1, aliases);

    public static Names OneOrNone(string kind, string description, params string[] aliases) => new(kind, description, 0, 1, aliases);

    public static Names OneOrMore(string kind, string description, params string[] aliases) =>
        new(kind, description, 1, int.MaxValue, aliases);

    public static Names Any(string kind, string description, params string[] aliases) =>
        new(kind, description, 0, int.MaxValue, aliases);

    public void AddTo(Command command)
    {
        command.Add(_argument);
        command.Add(_flag);
        command.Validators.Add(result =>
        {
            // System.CommandLine takes an unknown option for an argument.
            if (result.GetResult(_argument)?.Tokens.FirstOrDefault(t => t.Value.StartsWith('-')) is { } unknown)
            {
                result.AddError(Cli.ErrorOfUnknown(result.Command, unknown.Value));
                return;
            }
            var count = (result.GetResult(_argument)?.Tokens.Count ?? 0) + (result.GetResult(_flag)?.Tokens.Count ?? 0);
            if (count < _min) result.AddError($"The {_argument.Name.ToLowerInvariant()} is missing: {command.Name} {_argument.Name}");
            if (count > _max) result.AddError($"Give only one {_argument.Name.ToLowerInvariant()}");
        });
    }

    public string[] All(ParseResult parsed) => [.. parsed.GetValue(_argument) ?? [], .. parsed.GetValue(_flag) ?? []];

    /// <summary>Null if none is given.</summary>
    public string? Single(ParseResult parsed) => All(parsed).SingleOrDefault();

    /// <summary>All names, where one argument may contain several of them, separated by commas. Only for topics: a group's name may
    /// contain a comma.</summary>
    public string[] SplitAtCommas(ParseResult parsed) =>
        [.. All(parsed).SelectMany(n => n.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))];
}
