using System.Collections.Concurrent;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Mirroring;

/// <summary>What this broker's mirror work has observed, for the status and the metrics. Thread-safe.</summary>
internal sealed class MirrorProgress
{
    private readonly ConcurrentDictionary<TopicIdPartition, Partition> _partitions = [];
    private readonly ConcurrentDictionary<string, DescribeMirrorsResponse.Sync> _syncs = [];
    private readonly ConcurrentDictionary<string, long> _copiedBytes = [];

    /// <returns>Null if this broker is not working on the partition.</returns>
    public Partition? Of(TopicIdPartition partition) => _partitions.GetValueOrDefault(partition);

    /// <summary>Shows a partition's progress until the result is disposed, or until its next run shows its own.</summary>
    public IDisposable Show(TopicIdPartition partition, Partition progress)
    {
        _partitions[partition] = progress;
        return new Shown(_partitions, new(partition, progress));
    }

    /// <returns>Null unless this broker coordinates the mirror and has completed a round.</returns>
    public DescribeMirrorsResponse.Sync? SyncOf(string mirror) => _syncs.GetValueOrDefault(mirror);

    public void SetSync(string mirror, DescribeMirrorsResponse.Sync sync) => _syncs[mirror] = sync;

    public void RemoveSync(string mirror) => _syncs.TryRemove(mirror, out _);

    public long CopiedBytesOf(string mirror) => _copiedBytes.GetValueOrDefault(mirror);

    public void Copied(string mirror, long bytes) =>
        _copiedBytes.AddOrUpdate(mirror, static (_, add) => add, static (_, sum, add) => sum + add, bytes);

    public void RemoveDeleted(MetadataImage image)
    {
        foreach (var mirror in _copiedBytes.Keys.Where(name => image.Mirrors.Mirror(name) is null)) _copiedBytes.TryRemove(mirror, out _);
    }

    /// <summary>Only the partition's run writes these values.</summary>
    public sealed class Partition
    {
        private long _sourceEnd = Offset.None.Value;
        private volatile string? _problem;

        /// <summary>The source's high watermark, or none while the source can't be read.</summary>
        public Offset SourceEnd
        {
            get => new(Volatile.Read(ref _sourceEnd));
            set => Volatile.Write(ref _sourceEnd, value.Value);
        }

        /// <summary>Why the partition keeps failing, or null.</summary>
        public string? Problem
        {
            get => _problem;
            set => _problem = value;
        }
    }

    private sealed class Shown(ConcurrentDictionary<TopicIdPartition, Partition> all, KeyValuePair<TopicIdPartition, Partition> entry)
        : IDisposable
    {
        public void Dispose() => all.TryRemove(entry);
    }
}
