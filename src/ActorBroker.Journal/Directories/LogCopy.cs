using System.Buffers;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;

namespace ActorBroker.Journal.Directories;

/// <summary>
/// Copies the files of a log into a folder of another data directory, while the log's owner appends, truncates, deletes and compacts. The
/// copy is exact only after <see cref="Complete"/>. One thread at a time may use it.
/// </summary>
/// <remarks>The bytes of a segment change only by a truncation, which the log counts, and by compaction, which makes another segment. So
/// the copied bytes of a file stay right while that count and the file's segment are the same.</remarks>
internal sealed class LogCopy
{
    /// <summary>A step copies this many bytes. It also limits the rest for which the log's owner has to wait.</summary>
    private const int StepBytes = 4 << 20;

    private const int BufferBytes = 256 << 10;

    /// <summary>A small file counts as this many bytes, which also limits the files that a step has open.</summary>
    private const int FileCostBytes = 64 << 10;

    private readonly ILogFileSystem _files;
    private readonly Dictionary<string, Part> _copied = new(StringComparer.Ordinal);
    private readonly Queue<Part> _planned = new();
    private int _truncations;
    private long _copiedBytes;

    internal LogCopy(ILogFileSystem files, PartitionLog log, string folder)
    {
        _files = files;
        Source = log;
        Folder = folder;
        _truncations = log.Truncations;
    }

    public PartitionLog Source { get; }

    /// <summary>The copied bytes of the segments, without their frames. Any thread may read the number.</summary>
    public long CopiedBytes => Volatile.Read(ref _copiedBytes);

    internal string Folder { get; }

    /// <summary>The first bytes of a file.</summary>
    /// <param name="Segment">Null means that the file may change at any time, so it is copied only from a closed log.</param>
    private readonly record struct Part(string Name, LogSegment? Segment, long Bytes)
    {
        public bool IsBatches => Name.EndsWith(SegmentName.Log, StringComparison.Ordinal);
    }

    /// <summary>Copies and flushes the next few megabytes.</summary>
    /// <returns>The number of copied bytes. With 0 so little is missing that the owner can close the log and wait for
    /// <see cref="Complete"/>.</returns>
    internal long Continue() => _planned.Count == 0 && IsNearlyComplete() ? 0 : Math.Max(CopyStep(isClosed: false), 1);

    /// <summary>Finds what is missing. The log may have been truncated or compacted since the last step.</summary>
    internal bool IsNearlyComplete()
    {
        Plan(isClosed: false);
        var missing = _planned.Sum(part => Math.Max(part.Bytes - _copied.GetValueOrDefault(part.Name).Bytes, FileCostBytes));
        // The owner continues to append until it closes the log.
        return missing <= StepBytes * 2L;
    }

    /// <summary>Copies and flushes the rest of a log that is closed.</summary>
    internal void Complete()
    {
        Plan(isClosed: true);
        while (_planned.Count > 0) CopyStep(isClosed: true);
        _files.FlushDirectory(Folder);
    }

    /// <summary>The files are flushed together. One after the other, many small segments would take longer to copy than to
    /// write.</summary>
    private long CopyStep(bool isClosed)
    {
        var cost = 0L;
        var written = new List<ILogFile>();
        try
        {
            while (cost < StepBytes && _planned.TryPeek(out var part))
            {
                try
                {
                    var (bytes, isDone) = Copy(part, StepBytes - cost, written);
                    cost += Math.Max(bytes, FileCostBytes);
                    if (isDone) _planned.Dequeue();
                }
                catch (Exception e) when (!isClosed && e is FileNotFoundException or EndOfStreamException && HasChanged(part))
                {
                    _planned.Clear();
                }
            }
            foreach (var file in written) file.StartFlush();
            foreach (var file in written) file.Flush();
            return cost;
        }
        finally
        {
            foreach (var file in written) file.Dispose();
        }
    }

    /// <summary>The log's owner has deleted, replaced or truncated the file, or may have rebuilt it.</summary>
    private bool HasChanged(Part part) => Source.Truncations != _truncations || !Source.Segments.All.Contains(part.Segment!)
        || part.Segment!.LogFile.IsDeleted || !part.IsBatches || part.Segment.SizeBytes < part.Bytes;

    private void Plan(bool isClosed)
    {
        // The count is read before the segments, so that the next plan notices a truncation in between.
        var truncations = Source.Truncations;
        var wanted = PartsOf(Source.Segments).Where(part => isClosed || part.Segment is not null).ToDictionary(part => part.Name);
        foreach (var (name, copied) in _copied.OrderBy(file => file.Key, StringComparer.Ordinal).ToList())
        {
            if (truncations == _truncations && wanted.TryGetValue(name, out var now) && now.Segment == copied.Segment
                && (now.IsBatches ? now.Bytes >= copied.Bytes : now.Bytes == copied.Bytes)) continue;
            _files.DeleteFile(Path.Combine(Folder, name));
            _copied.Remove(name);
            if (copied.IsBatches) Volatile.Write(ref _copiedBytes, _copiedBytes - copied.Bytes);
        }
        _truncations = truncations;
        _planned.Clear();
        foreach (var part in wanted.Values.OrderBy(part => part.Name, StringComparer.Ordinal))
            if (!_copied.TryGetValue(part.Name, out var copied) || copied.Bytes < part.Bytes) _planned.Enqueue(part);
    }

    private IEnumerable<Part> PartsOf(SegmentList segments)
    {
        if (!Source.HasFolder) yield break;
        foreach (var segment in segments.All.Where(segment => segment.HasFiles))
            yield return new(SegmentName.Of(segment.Id, SegmentName.Log), segment, segment.SizeBytes);
        foreach (var file in _files.List(Source.Directory).Where(DirectoryOwnership.IsOfLog))
        {
            if (!SegmentName.TryParseId(file.Name, out var id, out var suffix))
            {
                yield return new(file.Name, null, file.LengthBytes);
                continue;
            }
            var segment = segments.Of(id.BaseOffset);
            var closed = segment.BaseOffset == id.BaseOffset && segment != segments.Active ? segment : null;
            // Files with another serial number belong to a compaction that is running, or to a segment that it has replaced.
            if (suffix is SegmentName.Producers
                || (suffix is not SegmentName.Log && SegmentName.OfSegment.Contains(suffix) && segment.Id == id))
                yield return new(file.Name, closed, file.LengthBytes);
        }
    }

    private (long Bytes, bool IsDone) Copy(Part part, long maxBytes, List<ILogFile> written)
    {
        var start = _copied.GetValueOrDefault(part.Name).Bytes;
        var end = part.Bytes - start <= maxBytes ? part.Bytes : start + maxBytes;
        var path = Path.Combine(Source.Directory, part.Name);
        using var from = _files.Open(path, LogFileMode.ReadExisting);
        var to = _files.Open(Path.Combine(Folder, part.Name), start == 0 ? LogFileMode.CreateEmpty : LogFileMode.OpenExisting);
        written.Add(to);
        _copied[part.Name] = part with { Bytes = start }; // The next plan must know the file, also if this fails.
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            for (var position = start; position < end;)
            {
                var count = from.Read(buffer.AsSpan(0, (int)Math.Min(buffer.Length, end - position)), position);
                if (count == 0) throw new EndOfStreamException($"{path} ends at byte {position}, before byte {part.Bytes}.");
                to.Write(buffer.AsSpan(0, count), position);
                position += count;
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
        // Retention counts from this time if the frames are lost, and after a downgrade.
        if (part is { IsBatches: true, Segment: { } segment }) to.SetLastWrite(segment.LastWriteMs);
        _copied[part.Name] = part with { Bytes = end };
        if (part.IsBatches) Volatile.Write(ref _copiedBytes, _copiedBytes + end - start);
        return (end - start, end == part.Bytes);
    }
}
