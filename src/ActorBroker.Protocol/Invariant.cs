using System.Runtime.CompilerServices;

namespace ActorBroker.Protocol;

/// <summary>Checks the invariants of state machines, in release builds too.</summary>
internal static class Invariant
{
    /// <exception cref="InvalidOperationException">The condition is false. The message has its text.</exception>
    public static void Holds(bool condition, [CallerArgumentExpression(nameof(condition))] string text = "")
    {
        if (!condition) throw new InvalidOperationException("Broken invariant: " + text);
    }
}
