namespace ActorBroker.Schemas.Avro;

/// <summary>Why a value is invalid. Each enclosing value adds to the path on the way out, so valid values never build one.</summary>
/// <param name="reason">A clause without a final period. It is built on demand, because the encoder discards the problems of the union
/// branches that it rules out.</param>
internal sealed class ValueProblem(Func<string> reason)
{
    private readonly Stack<string> _path = new();

    public ValueProblem(string reason)
        : this(() => reason)
    {
    }

    /// <summary>The number of fields and items between the outermost value so far and the invalid one.</summary>
    public int Depth => _path.Count;

    public static ValueProblem TooDeep() => new($"the value is nested more than {SchemaLimits.MaxValueDepth} levels deep");

    public ValueProblem InField(string name) => In($".{name}");

    public ValueProblem InItem(long index) => In($"[{index}]");

    public ValueProblem InEntry(string key) => In($"['{JsonElements.Excerpt(key)}']");

    public string Describe(AvroType root) => $"Invalid value at '{FieldPath.Format(root, [.. _path])}': {reason()}.";

    private ValueProblem In(string segment)
    {
        _path.Push(segment);
        return this;
    }
}
