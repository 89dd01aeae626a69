namespace ActorBroker.Client;

/// <summary>
/// A worker's reply for a record that can never be processed. The <see cref="FailurePolicy"/> takes its action immediately, skipping the
/// remaining attempts. With <see cref="FailurePolicy.Retry"/>, the reply counts as a failed attempt.
/// </summary>
public sealed class Rejected
{
    private Rejected()
    {
    }

    public static Rejected Instance { get; } = new();
}
