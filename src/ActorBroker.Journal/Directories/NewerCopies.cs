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

    /// <summary>Flushes the file before returning. If that fails, the partition is not added.</summary>
    public void Add(TopicPartition partition)
    {
        if (Contains(partition)) return;
        _file.Write([.. _partitions, new(partition, Offset.Zero)]);
        _partitions[partition] = Offset.Zero;
    }

    public void Clear()
    {
        if (_partitions.Count == 0) return;
        _file.Write([]);
        _partitions.Clear();
    }
}
