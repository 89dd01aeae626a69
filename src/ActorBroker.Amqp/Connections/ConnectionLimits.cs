using ActorBroker.Amqp.Wire;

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

    /// <summary>The memory that is charged for an idle connection, a channel and a consumer, including their small buffers.</summary>
    public const int ConnectionBytes = 32 << 10, ChannelBytes = 16 << 10, ConsumerBytes = 2 << 10;

    /// <summary>A channel need not report a smaller change of its backlog. For all channels together, this is half of the limit.</summary>
    public const int UnreportedBytes = BacklogBytes / Channels / 2;

    /// <summary>Returns the error for a client whose user has no memory left for this purpose.</summary>
    public static AmqpException NoMemory(string purpose) => ReplyCode.ResourceError.Because(
        $"not enough memory for {purpose}: the user has reached its share of memory.budget.bytes");
}
