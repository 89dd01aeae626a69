namespace ActorBroker.Schemas;

/// <summary>The part that a schema plays in a compatibility check.</summary>
internal enum SchemaRole
{
    Reader,
    Writer,
}

/// <summary>One reason why a reader's schema can't read data that was written with a writer's schema.</summary>
/// <param name="Field">The location in the user's terms, such as <c>Order.customer.email</c> or <c>#/properties/email</c>.</param>
/// <param name="Reason">A sentence that describes the change from the old schema to the new one, and why it breaks reading.</param>
/// <param name="Fix">A sentence that says what to change in the new schema.</param>
internal sealed record Incompatibility(string Field, string Reason, string Fix)
{
    public override string ToString() => $"{Field}: {Reason} Fix: {Fix}";
}
