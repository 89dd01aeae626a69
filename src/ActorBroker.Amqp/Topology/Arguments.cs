using ActorBroker.Amqp.Messages;
using ActorBroker.Amqp.Wire;
using ActorBroker.Protocol;

namespace ActorBroker.Amqp.Topology;

/// <summary>Reads the arguments of a method, and remembers them for the comparison with a later declaration. As in RabbitMQ, an argument
/// that no caller asks for has no meaning.</summary>
/// <param name="subject">Names the queue or exchange in errors.</param>
internal sealed class Arguments(FieldTable table, string subject)
{
    private readonly List<(string Name, string? Value)> _read = [];

    /// <summary>The arguments that were read, as in the query of a URL.</summary>
    public string Declaration => string.Join(
        '&', _read.Where(each => each.Value is not null).Select(each => $"{each.Name}={Uri.EscapeDataString(each.Value!)}"));

    public static string? Find(string declaration, string name) =>
        Array.Find(declaration.Split('&'), pair => pair.StartsWith(name + "=", StringComparison.Ordinal)) is { } found
            ? Uri.UnescapeDataString(found[(name.Length + 1)..])
            : null;

    public long? Number(string name, long min = 0, long max = long.MaxValue) => Read(name) switch
    {
        { Exists: false } => null,
        { Integer: { } number } => number >= min && number <= max ? number : throw Invalid(name,
            $"{number} is outside the range {min}..{max}"),
        _ => throw Invalid(name, "expected an integer"),
    };

    /// <param name="allowed">The supported values, or none for any short string.</param>
    public string? Text(string name, params string[] allowed) => Read(name) switch
    {
        { Exists: false } => null,
        { Text: { } text, Value.Length: <= byte.MaxValue } => allowed.Length == 0 || allowed.Contains(text)
            ? text
            : throw Invalid(name, $"'{text}' is not supported; expected one of {string.Join(", ", allowed)}"),
        _ => throw Invalid(name, "expected a string of at most 255 bytes"),
    };

    public bool Flag(string name) =>
        Read(name) is ({ Exists: false } or { Type: 't' }) and var flag ? flag.IsTrue : throw Invalid(name, "expected a boolean");

    /// <summary>Rejects the arguments that the broker does not implement, because an application may rely on them.</summary>
    public void RejectUnsupported(ArgumentScope scope)
    {
        foreach (var rejected in ArgumentTable.RejectedIn(scope))
            if (table[rejected.Name].Exists) throw Invalid(rejected.Name, rejected.Description);
    }

    /// <summary>Compares each argument that was read.</summary>
    /// <param name="except">An argument that the caller compares itself.</param>
    public void CheckSame(string declaration, string? except = null)
    {
        foreach (var (name, value) in _read)
            if (name != except) CheckSame(name, value, Find(declaration, name));
    }

    public void CheckSame(string name, bool received, bool current) =>
        CheckSame(name, received ? "true" : "false", current ? "true" : "false");

    public void CheckSame(string name, string? received, string? current)
    {
        if (received == current) return;
        throw ReplyCode.PreconditionFailed.Because(
            $"inequivalent arg '{name}' for {subject}: received {Quoted(received)} but current is {Quoted(current)}");

        static string Quoted(string? value) => value is null ? "none" : $"'{value}'";
    }

    public AmqpException Invalid(string name, string why) =>
        ReplyCode.PreconditionFailed.Because($"invalid arg '{name}' for {subject}: {why}");

    private Field Read(string name)
    {
        Invariant.Holds(ArgumentTable.IsHonored(name));
        var field = table[name];
        _read.Add((name, field.Exists ? FieldText.Of(field) : null));
        return field;
    }
}
