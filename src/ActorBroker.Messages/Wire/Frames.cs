namespace ActorBroker.Messages.Wire;

/// <summary>The sizes of Akka.Remote's frames between a program and the gateway.</summary>
internal static class Frames
{
    /// <summary>The lowest and the default <c>maximum-frame-size</c> of Akka.Remote.</summary>
    public const int MinBytes = 32_000, DefaultBytes = 128_000;

    /// <summary>Neither side sends a larger frame, whatever the program has configured.</summary>
    public const int MaxBytes = 4 << 20;

    /// <summary>A frame has the paths of sender and recipient beside its message.</summary>
    public const int EnvelopeBytes = 2048;

    public static int Limit(long configured) => (int)Math.Clamp(configured, MinBytes, MaxBytes);
}
