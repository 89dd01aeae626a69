namespace ActorBroker.Amqp.Connections;

/// <summary>The limits of each connection. <c>docs/reference/amqp.md</c> lists them for users.</summary>
/// <param name="Hosts">The virtual hosts, or none if any virtual host exists.</param>
internal sealed record ConnectionLimits(int MessageBytes, string[] Hosts)
{
    public const ushort Channels = 2047, HeartbeatSeconds = 60;
    public const int Consumers = 4096, LoginFrameBytes = 8192;

    /// <summary>The broker stops reading while this many received bytes are neither executed nor stored.</summary>
    public const int BacklogBytes = 4 << 20;

    /// <summary>A channel or connection executes no method while its client has not read this many bytes of its answers.</summary>
    public const int AnswerBytes = 256 << 10;

    /// <summary>Limits the incomplete messages of all channels. Back-pressure can't, because only further reading completes them.</summary>
    public long PartialBytes { get; init; } = Math.Max(16 << 20, 4L * MessageBytes);

    /// <summary>Limits the output that waits. The consumers' windows keep it far lower, but each window admits one message of any
    /// size.</summary>
    public long UnsentBytes { get; } = Math.Max(128 << 20, 16L * MessageBytes);
}
