using System.Text;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal;

/// <summary>The folder of a log, and the partition that it belongs to.</summary>
internal sealed record LogPlace(ILogFileSystem Files, string Directory, TopicPartition Partition, TopicId TopicId)
{
    /// <summary>The salt of the log's envelopes. It leaves out the topic ID, which must be read before it is known.</summary>
    public uint Salt => Envelope.Salt(Crc32C.Compute(Encoding.UTF8.GetBytes(Partition.Topic)), Partition.Partition);
}
