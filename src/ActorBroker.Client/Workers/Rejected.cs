namespace ActorBroker.Client;

/// <summary>A worker's reply for a record that no attempt can process. The <see cref="FailurePolicy"/> takes its action at once, without
/// the remaining attempts. With <see cref="FailurePolicy.Retry"/>, the reply counts as a failed attempt.</summary>
public sealed class Rejected
{
    private Rejected()
    {
    }

    public static Rejected Instance { get; } = new();
}
