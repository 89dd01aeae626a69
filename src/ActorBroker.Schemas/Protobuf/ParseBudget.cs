namespace ActorBroker.Schemas.Protobuf;

/// <summary>Bounds the work that grows faster than the size of a schema. A schema and its references share one budget.</summary>
internal sealed class ParseBudget
{
    /// <summary>The remaining steps, each about as expensive as comparing two names.</summary>
    private long _remaining = 25_000_000;

    public ParseBudget Copy() => new() { _remaining = _remaining };

    public void Spend(long steps)
    {
        _remaining -= steps;
        if (_remaining < 0)
        {
            throw new InvalidSchemaException(
                "The schema and its references are too complex. Reduce the number of imports, or of declarations per message or file.");
        }
    }
}
