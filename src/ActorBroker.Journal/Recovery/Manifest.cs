using System.Text;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Recovery;

/// <param name="Sealed">The final frames of a closed segment, or null for the active one.</param>
internal readonly record struct ListedSegment(SegmentId Id, FrameView? Sealed);

/// <summary>What a log consists of. Each roll, truncation, deletion, compaction and repair takes effect by writing a new
/// manifest.</summary>
internal sealed record Manifest
{
    public TopicId TopicId { get; init; }

    /// <summary>The log's offsets when the manifest was written. Its start is exact, and the others only grow until the next
    /// manifest.</summary>
    public LogCheckpoint Checkpoint { get; init; }

    /// <summary>The end of the last compaction.</summary>
    public Offset CleanedUpTo { get; init; }

    /// <inheritdoc cref="PartitionLog.ExpiredBelow"/>
    public Offset ExpiredBelow { get; init; }

    /// <summary>The aborted transactions must be rebuilt from this offset on, or none.</summary>
    public Offset StaleFrom { get; init; } = Offset.None;

    /// <summary>A hash of the machine's boot ID, or 0. While that boot lasts, no write before the last one is torn.</summary>
    public uint Boot { get; init; }

    /// <summary>An epoch is listed before its first batch is written.</summary>
    public LeaderEpochs Epochs { get; init; } = LeaderEpochs.Empty;

    public IReadOnlyList<ListedSegment> Segments { get; init; } = [];

    public static uint BootOf(ILogFileSystem files) => files.BootId is { } id ? Crc32C.Compute(Encoding.UTF8.GetBytes(id)) : 0;

    public static Manifest Read(ReadOnlySpan<byte> content)
    {
        var wire = new WireReader(content);
        var manifest = new Manifest
        {
            TopicId = wire.TopicId(),
            Checkpoint = new(wire.Int32(), wire.Offset(), wire.Offset(), wire.Offset(), wire.Offset()),
            CleanedUpTo = wire.Offset(),
            StaleFrom = wire.Offset(),
            ExpiredBelow = wire.Offset(),
            Boot = (uint)wire.Int32(),
        };
        var epochs = new EpochStart[wire.Int32()];
        foreach (ref var epoch in epochs.AsSpan()) epoch = new(wire.Epoch(), wire.Offset());
        var segments = new ListedSegment[wire.Int32()];
        foreach (ref var segment in segments.AsSpan())
        {
            var id = new SegmentId(wire.Offset(), wire.Int32());
            var frames = wire.Int32();
            segment = new(id, frames < 0 ? null : new(frames, Frame.Read(wire.Take(Frame.ContentBytes), id.BaseOffset)));
        }
        return manifest with { Epochs = LeaderEpochs.Of(epochs), Segments = segments };
    }

    public void Write(WireWriter wire)
    {
        var (truncations, flushed, highWatermark, logStart, removedBelow) = Checkpoint;
        wire.TopicId(TopicId);
        wire.Int32(truncations);
        foreach (var offset in (ReadOnlySpan<Offset>)[flushed, highWatermark, logStart, removedBelow, CleanedUpTo, StaleFrom, ExpiredBelow])
            wire.Offset(offset);
        wire.Int32((int)Boot);
        wire.Int32(Epochs.Entries.Length);
        foreach (var (epoch, start) in Epochs.Entries)
        {
            wire.Epoch(epoch);
            wire.Offset(start);
        }
        wire.Int32(Segments.Count);
        Span<byte> last = stackalloc byte[Frame.ContentBytes];
        foreach (var (id, frames) in Segments)
        {
            wire.Offset(id.BaseOffset);
            wire.Int32(id.Serial);
            wire.Int32(frames?.Count ?? -1);
            if (frames is null) continue;
            frames.Last.Write(last, id.BaseOffset);
            wire.Raw(last);
        }
    }
}

/// <summary>The two copies of a log's <see cref="Manifest"/>. One caller at a time.</summary>
internal sealed class ManifestFile(LogPlace place)
{
    public const string Name = "manifest";

    private readonly TwinFile _file = new(place.Files, place.Directory, Name, EnvelopeKind.Manifest, place.Salt);

    /// <inheritdoc cref="TwinFile.IsWhole"/>
    public bool IsWhole => _file.IsWhole;

    /// <returns><see cref="TopicId.None"/> if the folder has no intact manifest.</returns>
    public static TopicId TopicOf(ILogFileSystem files, string folder, TopicPartition partition) =>
        new ManifestFile(new(files, folder, partition, TopicId.None)).Read()?.TopicId ?? TopicId.None;

    /// <exception cref="LogStorageException">The folder belongs to another topic.</exception>
    public static void CheckOwner(string folder, TopicId found, TopicId expected)
    {
        if (!found.IsNone && !expected.IsNone && found != expected)
            throw new LogStorageException(LogStorageFailure.Directory, folder,
                $"{folder} belongs to a different topic with the same name (topic ID {found}, expected {expected}). Move the directory "
                + "elsewhere if its records are not needed.");
    }

    /// <returns>Null if neither copy is intact.</returns>
    public Manifest? Read() => _file.Read() is { } content ? Manifest.Read(content) : null;

    /// <inheritdoc cref="TwinFile.Write"/>
    public void Write(Manifest manifest) => _file.Write(manifest.Write);
}
