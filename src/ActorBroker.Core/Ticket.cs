namespace ActorBroker.Core;

/// <summary>Identifies a caller of a state machine. The actor maps tickets to callers, and gets exactly one answer for each
/// ticket.</summary>
internal readonly record struct Ticket(long Value)
{
    /// <summary>The ticket for the case that no caller waits for an answer.</summary>
    public static readonly Ticket None;

    public bool IsNone => Value == 0;
}
