namespace ActorBroker.Schemas.Json;

/// <summary>Compiles each distinct regular expression of one schema once.</summary>
internal sealed class PatternCompiler
{
    private readonly Dictionary<string, Pattern> _compiled = [];

    public long TotalStates => _compiled.Values.Sum(pattern => (long)pattern.States);

    /// <exception cref="InvalidSchemaException">The pattern is malformed.</exception>
    public Pattern Compile(string source, SchemaLocation location)
    {
        if (_compiled.TryGetValue(source, out var pattern)) return pattern;
        try
        {
            pattern = new Pattern(source);
        }
        catch (FormatException e)
        {
            throw new InvalidSchemaException($"Invalid pattern '{Excerpt.Of(source)}' at '{location}': {e.Message}.", e);
        }
        _compiled.Add(source, pattern);
        return pattern;
    }
}
