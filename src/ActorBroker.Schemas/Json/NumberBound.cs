namespace ActorBroker.Schemas.Json;

/// <summary>A <c>minimum</c>, <c>maximum</c>, <c>exclusiveMinimum</c> or <c>exclusiveMaximum</c>.</summary>
internal sealed record NumberBound(JsonNumber Value, bool IsMinimum, bool IsExclusive)
{
    public string Keyword => (IsMinimum, IsExclusive) switch
    {
        (true, false) => "minimum",
        (true, true) => "exclusiveMinimum",
        (false, false) => "maximum",
        (false, true) => "exclusiveMaximum",
    };

    public bool Allows(JsonNumber number)
    {
        var order = number.CompareTo(Value);
        return order == 0 ? !IsExclusive : order > 0 == IsMinimum;
    }

    /// <summary>Whether every number within this bound is also within the other.</summary>
    public bool Implies(NumberBound other) => IsMinimum == other.IsMinimum && (other.Allows(Value) || this == other);

    /// <summary>Whether no number is within both bounds.</summary>
    public bool Contradicts(NumberBound other) => IsMinimum != other.IsMinimum && !(Allows(other.Value) && other.Allows(Value));

    public override string ToString() => (IsMinimum, IsExclusive) switch
    {
        (true, false) => $"at least {Value}",
        (true, true) => $"greater than {Value}",
        (false, false) => $"at most {Value}",
        (false, true) => $"less than {Value}",
    };
}
