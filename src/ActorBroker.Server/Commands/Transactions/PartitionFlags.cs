using System.CommandLine;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary>One partition, by the flags <c>--topic</c> and <c>--partition</c>.</summary>
internal sealed class PartitionFlags
{
    private readonly Option<string?> _topic = new("--topic", "-t") { Description = "The topic" };
    private readonly Option<int?> _partition = new("--partition", "-p") { Description = "The partition's number" };

    public void AddTo(Command command)
    {
        command.Add(_topic);
        command.Add(_partition);
    }

    public string? Topic(ParseResult parsed) => parsed.GetValue(_topic);

    public int? Partition(ParseResult parsed) => parsed.GetValue(_partition);

    /// <exception cref="UsageException">A flag is missing.</exception>
    public TopicPartition Single(ParseResult parsed) =>
        (Topic(parsed), Partition(parsed)) is ({ } topic, { } partition)
            ? new(topic, partition)
            : throw new UsageException("Give --topic and --partition");
}
