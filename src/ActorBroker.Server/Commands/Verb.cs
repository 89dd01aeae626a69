using System.CommandLine;
using System.Diagnostics.CodeAnalysis;

namespace ActorBroker.Server.Commands;

/// <summary>A command that declares its flags, and then runs with their values. The help lists the flags in the order of their
/// declaration.</summary>
/// <remarks>Each command line gets new verbs, so a verb can keep the result of parsing.</remarks>
internal class Verb(string name, string description) : Command(name, description)
{
    /// <exception cref="InvalidOperationException">A flag was read before the verb runs.</exception>
    [field: MaybeNull]
    public ParseResult Parsed
    {
        get => field ?? throw new InvalidOperationException($"Command '{Name}' is not running yet");
        protected set;
    }

    /// <param name="names">The name and its aliases, as the help shows them: <c>--topic, -t</c>.</param>
    /// <param name="valueName">The word for the value in the help, such as <c>FILE</c>.</param>
    /// <param name="otherwise">The value without the flag. The help shows it.</param>
    public Flag<T> Flag<T>(
        string names, string? description, string? valueName = null, Func<T>? otherwise = null, bool hidden = false, bool required = false)
    {
        var flag = new Flag<T>(this, names.Split(", "))
        {
            Description = description,
            HelpName = valueName,
            DefaultValueFactory = otherwise is null ? null : _ => otherwise(),
            Hidden = hidden,
            Required = required,
        };
        Add(flag);
        return flag;
    }

    /// <summary>Declares a flag without a value.</summary>
    public Flag<bool> Switch(string names, string? description, bool hidden = false) => Flag<bool>(names, description, hidden: hidden);

    public Operand<T> Argument<T>(string name, string description, ArgumentArity? arity = null)
    {
        var operand = new Operand<T>(this, name) { Description = description };
        if (arity is { } given) operand.Arity = given;
        Add(operand);
        return operand;
    }

    /// <param name="run">Returns the <see cref="ExitCode"/>.</param>
    public virtual Command Runs(Func<CancellationToken, Task<int>> run)
    {
        SetAction((parsed, cancellation) =>
        {
            Parsed = parsed;
            return run(cancellation);
        });
        return this;
    }

    /// <inheritdoc cref="Runs(Func{CancellationToken, Task{int}})"/>
    public Command Runs(Func<int> run) => Runs(_ => Task.FromResult(run()));
}

/// <summary>An option of a <see cref="Verb"/>.</summary>
internal sealed class Flag<T>(Verb verb, string[] names) : Option<T>(names[0], names[1..])
{
    /// <summary>The value. Without the flag, an array is empty and any other type has its default.</summary>
    public T Value => verb.Parsed.GetValue(this)!;

    public bool IsGiven => verb.Parsed.GetResult(this) is not null;
}

/// <summary>An argument of a <see cref="Verb"/>.</summary>
internal sealed class Operand<T>(Verb verb, string name) : Argument<T>(name)
{
    /// <inheritdoc cref="Flag{T}.Value"/>
    public T Value => verb.Parsed.GetValue(this)!;
}
