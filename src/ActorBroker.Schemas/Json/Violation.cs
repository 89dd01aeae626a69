using System.Globalization;

namespace ActorBroker.Schemas.Json;

/// <summary>The reason why a value is invalid. Most violations only rule out an alternative, so the text is formatted on demand.</summary>
/// <param name="predicate">The part of the sentence that follows "The value at '/path'".</param>
internal sealed class Violation(FormattableString predicate)
{
    // Property names and array indexes, innermost first.
    private List<object>? _path;

    /// <summary>Records that the value is inside a property or an item, as the validator returns from it.</summary>
    public Violation Within(object segment)
    {
        _path ??= [];
        _path.Add(segment);
        return this;
    }

    public override string ToString()
    {
        var arguments = Array.ConvertAll(predicate.GetArguments(), Describe);
        var text = string.Format(CultureInfo.InvariantCulture, predicate.Format, arguments);
        if (_path is null) return $"The value {text}.";
        var segments = Enumerable.Reverse(_path).Select(segment => Excerpt.PointerSegment($"{segment}"));
        return $"The value at '/{string.Join('/', segments)}' {text}.";
    }

    private static object Describe(object? argument) => argument switch
    {
        JsonTypes types => types.Describe(),
        IEnumerable<string> values => Excerpt.Of(string.Join(", ", values.Take(50))),
        _ => Excerpt.Of($"{argument}"),
    };
}
