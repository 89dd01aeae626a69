using System.IO.Compression;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary>The letters in one partition of a dead-letter topic that were neither redriven nor discarded. The group
/// <see cref="DlqRedrive.Group"/> stores it: the committed offset is the first pending letter, so that <c>retention.consumed</c> keeps that
/// letter, and the metadata has the later ranges that a filter has selected and handled.</summary>
internal sealed class RedriveProgress
{
    /// <summary>The default of <c>offset.metadata.max.bytes</c>.</summary>
    public const int MaxMetadataLength = 4096;

    /// <summary>Ascending offsets at which pending and handled ranges begin in turn. The first and the last range are pending, and the last
    /// has no end.</summary>
    private readonly List<long> _bounds;

    private RedriveProgress(List<long> bounds) => _bounds = bounds;

    /// <summary>The progress in a partition that was never redriven.</summary>
    public static RedriveProgress None { get; } = new([0]);

    public Offset Position => new(_bounds[0]);

    /// <param name="partitions">The partitions, or null for all partitions.</param>
    public static async Task<Dictionary<TopicPartition, RedriveProgress>> FetchAsync(
        KafkaClient client, IReadOnlyCollection<TopicPartition>? partitions, CancellationToken cancellation) =>
        (await GroupOffsets.FetchWithMetadataAsync(new(client, DlqRedrive.Group), partitions, cancellation))
            .ToDictionary(each => each.Key, each => Parse(each.Value.Offset, each.Value.Metadata));

    /// <summary>Metadata that another tool has written is ignored. Dead letters may then be sent twice, but none is skipped.</summary>
    public static RedriveProgress Parse(Offset position, string? metadata)
    {
        List<long> bounds = [position.Value];
        try
        {
            using var inflated = new MemoryStream();
            using (var deflated = new DeflateStream(new MemoryStream(Convert.FromBase64String(metadata ?? "")), CompressionMode.Decompress))
                deflated.CopyTo(inflated);
            inflated.Position = 0;
            using var reader = new BinaryReader(inflated);
            // The ranges are valid only with the position for which they were written.
            if (inflated.Length == 0 || reader.Read7BitEncodedInt64() != position.Value) return new(bounds);
            while (inflated.Position < inflated.Length) bounds.Add(bounds[^1] + reader.Read7BitEncodedInt64());
            var isValid = bounds.Count % 2 == 1 && bounds.Zip(bounds.Skip(1)).All(pair => pair.First < pair.Second);
            return new(isValid ? bounds : [position.Value]);
        }
        catch (Exception e) when (e is FormatException or InvalidDataException or EndOfStreamException)
        {
            return new([position.Value]);
        }
    }

    public bool IsPending(Offset offset)
    {
        var index = _bounds.BinarySearch(offset.Value);
        return (index >= 0 ? index + 1 : ~index) % 2 == 1;
    }

    /// <summary>Counts the pending offsets from <paramref name="start"/> to before <paramref name="end"/>.</summary>
    public long CountPending(long start, long end) => _bounds.Chunk(2)
        .Sum(range => Math.Max(0, Math.Min(range is [_, var last] ? last : end, end) - Math.Max(range[0], start)));

    /// <summary>Returns ascending ranges that cover all pending offsets from <paramref name="start"/> to before
    /// <paramref name="end"/>.</summary>
    /// <param name="maxGap">Ranges with at most this many handled offsets between them are joined.</param>
    public List<(Offset Start, Offset End)> PendingRuns(Offset start, Offset end, long maxGap)
    {
        List<(Offset Start, Offset End)> runs = [];
        foreach (var range in _bounds.Chunk(2))
        {
            var from = Offset.Max(new(range[0]), start);
            var to = range is [_, var last] ? Offset.Min(new(last), end) : end;
            if (from >= to) continue;
            if (runs.Count > 0 && from - runs[^1].End <= maxGap) runs[^1] = (runs[^1].Start, to);
            else runs.Add((from, to));
        }

        return runs;
    }

    /// <summary>Returns the progress in which a letter is handled if it is handled in this one or in the other.</summary>
    public RedriveProgress Merge(RedriveProgress other)
    {
        var builder = new Builder();
        var bounds = _bounds.Union(other._bounds).Order().Select(bound => new Offset(bound)).ToList();
        foreach (var bound in bounds) builder.Add(bound, IsPending(bound) && other.IsPending(bound));
        return builder.Build(bounds[^1]);
    }

    public string ToMetadata()
    {
        if (_bounds.Count == 1) return "";
        using var bytes = new MemoryStream();
        using (var writer = new BinaryWriter(new DeflateStream(bytes, CompressionLevel.SmallestSize, leaveOpen: true)))
            for (var i = 0; i < _bounds.Count; i++) writer.Write7BitEncodedInt64(_bounds[i] - (i == 0 ? 0 : _bounds[i - 1]));
        return Convert.ToBase64String(bytes.ToArray());
    }

    /// <summary>Returns a progress whose metadata fit, in which the last handled ranges are pending again if necessary.</summary>
    public RedriveProgress Shortened() =>
        ToMetadata().Length <= MaxMetadataLength ? this : new RedriveProgress(_bounds[..((_bounds.Count * 9 / 10) | 1)]).Shortened();

    /// <summary>Makes the progress from the fate of each record, in the order of their offsets.</summary>
    public sealed class Builder
    {
        private readonly List<long> _bounds = [];

        public void Add(Offset offset, bool isPending)
        {
            if (isPending != (_bounds.Count % 2 == 1)) _bounds.Add(offset.Value);
        }

        /// <param name="end">The offset after the last record. All later letters are pending.</param>
        public RedriveProgress Build(Offset end)
        {
            Add(end, isPending: true);
            return new(_bounds);
        }
    }
}
