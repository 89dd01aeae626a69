using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary>One partition, by the flags <c>--topic</c> and <c>--partition</c>.</summary>
internal sealed class PartitionFlags(Verb command)
{
    private readonly Flag<string?> _topic = command.Flag<string?>("--topic, -t", "The topic");
    private readonly Flag<int?> _partition = command.Flag<int?>("--partition, -p", "The partition number");

    public string? Topic => _topic.Value;

    public int? Partition => _partition.Value;

    /// <exception cref="UsageException">A flag is missing.</exception>
    public TopicPartition Single() =>
        (Topic, Partition) is ({ } topic, { } partition) ? new(topic, partition) : throw new UsageException(
            "Specify --topic and --partition");
}
