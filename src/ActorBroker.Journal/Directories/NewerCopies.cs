using ActorBroker.Journal.Checkpoints;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Directories;

/// <summary>The file <c>newer-copies-checkpoint</c> lists the partitions that were created in this directory while another directory had
/// failed. If the failed directory returns with an older copy of such a partition, the copy here is used. The file has Kafka's checkpoint
/// format, and its offsets are always 0.</summary>
internal sealed class NewerCopies
{
    private const string FileName = "newer-copies-checkpoint";

    private readonly OffsetCheckpoint _file;
    private readonly Dictionary<TopicPartition, Offset> _partitions;

    /// <summary>A damaged file counts as empty. A partition in two directories then stops the broker's start.</summary>
    public NewerCopies(ILogFileSystem files, string directory)
    {
        _file = new OffsetCheckpoint(files, Path.Combine(directory, FileName));
        _partitions = _file.Read(out _);
    }

    public bool Contains(TopicPartition partition) => _partitions.ContainsKey(partition);

    /// <summary>Flushes the file before returning.</summary>
    public void Add(TopicPartition partition)
    {
        if (_partitions.TryAdd(partition, Offset.Zero)) _file.Write(_partitions);
    }

    public void Clear()
    {
        if (_partitions.Count == 0) return;
        _partitions.Clear();
        _file.Write(_partitions);
    }
}
