using ActorBroker.Core.Configs;
using ActorBroker.Core.Sinks;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Akka.Dispatch;

namespace ActorBroker.Sinks;

/// <summary>Writes a batch as one file for each of its dates. A file gets its name only when it is complete and flushed.</summary>
/// <remarks>The files of a batch replace all files of the partition that begin within the batch. Such files exist after a reset of the
/// offsets, or if compaction has removed the first record of a file before the repetition.</remarks>
internal sealed class FileTarget(Sink sink, TopicId topic, TopicPartition source, SinksEnvironment environment, MessageDispatcher threads)
    : ISinkTarget
{
    /// <summary>The directory may be on a network, and must not take the threads of the logs when it hangs.</summary>
    public const string Dispatcher = "sink-dispatcher";

    private const int MaxKnownFolders = 2 * SinkBatch.MaxDates;

    private readonly ILogFileSystem _files = environment.Files;
    private readonly SinkFiles _names = new(topic, source.Partition, sink.Format!);
    private readonly string _writer = $"{(uint)environment.NewId():x8}";

    /// <summary>For each folder that was listed, the first offsets of those files of earlier writers that a batch must still
    /// replace.</summary>
    private readonly Dictionary<string, List<Offset>> _earlier = new(StringComparer.Ordinal);
    private bool _hasWarned;

    public Task<SinkFailure?> DeliverAsync(List<RecordCopy> records, Offset from, Offset end, CancellationToken stopped)
    {
        var result = new TaskCompletionSource<SinkFailure?>();
        threads.Schedule(() =>
        {
            try
            {
                Write(records, from, end, stopped);
                result.SetResult(null);
            }
            catch (Exception e) // The actor reports the exception, and repeats the batch.
            {
                _earlier.Clear();
                result.SetException(e);
            }
        });
        return result.Task;
    }

    private void Write(List<RecordCopy> records, Offset from, Offset end, CancellationToken stopped)
    {
        var root = BrokerConfigs.SinksFilesDir.Of(environment.Settings)!;
        // A missing directory may be a disk that is not mounted, so the broker does not create it.
        if (!_files.DirectoryExists(root)) throw new DirectoryNotFoundException($"{BrokerConfigs.SinksFilesDir} {root} does not exist");
        var own = Folder(root, sink.Name);
        if (_earlier.Count == 0) CheckOwnsFolder(root);
        WarnOnceAboutTimestamps(records);
        foreach (var ofDate in records.GroupBy(record => SinkFiles.DateOf(record.View.TimestampMs)))
        {
            stopped.ThrowIfCancellationRequested();
            var folder = Folder(own, SinkFiles.FolderOf(ofDate.Key));
            var first = ofDate.First().Offset;
            var earlier = EarlierFilesIn(folder, from);
            var content = sink.Format == Sink.Parquet ? ParquetFile.Of(source, ofDate) : SinkJson.LinesOf(source, ofDate);
            Publish(folder, first, content.Span, earlier.Where(other => other >= from && other < end && other != first), stopped);
            earlier.RemoveAll(other => other < end);
        }
    }

    /// <summary>On a case-insensitive file system, the sink "audit" would write into an unrelated directory "Audit".</summary>
    private void CheckOwnsFolder(string root)
    {
        if (_files.List(root).Any(entry => entry.Name == sink.Name)) return;
        throw new IOException(
            $"Can't create a directory for sink '{sink.Name}' in '{root}': the file system reserves that name or treats it as an existing "
            + "one. Create the sink under another name.");
    }

    private void Publish(string folder, Offset first, ReadOnlySpan<byte> content, IEnumerable<Offset> replaced, CancellationToken stopped)
    {
        var temporary = Path.Combine(folder, _names.TemporaryNameOf(first, _writer));
        try
        {
            _files.DeleteFile(temporary); // Opening the file would follow a link of this name.
            using (var file = _files.Open(temporary, LogFileMode.CreateEmpty))
            {
                file.Write(content, 0);
                file.Flush();
            }
            stopped.ThrowIfCancellationRequested();
            // The deletions come first. Otherwise two leaders could each delete the file that the other has just renamed.
            foreach (var other in replaced) _files.DeleteFile(Path.Combine(folder, _names.NameOf(other)));
            _files.Rename(temporary, Path.Combine(folder, _names.NameOf(first)));
            _files.FlushDirectory(folder);
        }
        finally
        {
            _files.DeleteFile(temporary);
        }
    }

    /// <summary>Creates a folder unless it exists, and makes its name durable.</summary>
    /// <exception cref="IOException">The name is a link, which could lead out of the operator's directory.</exception>
    private string Folder(string parent, string name)
    {
        var path = Path.Combine(parent, name);
        if (new DirectoryInfo(path).LinkTarget is not null) throw new IOException($"{path} is a symbolic link, which sinks do not follow");
        _files.CreateDirectory(path);
        // Another partition may have created the folder without having flushed its name yet.
        _files.FlushDirectory(parent);
        return path;
    }

    /// <summary>Lists a folder when the first batch goes there, and deletes the temporary files that a crash has left.</summary>
    private List<Offset> EarlierFilesIn(string folder, Offset from)
    {
        if (_earlier.TryGetValue(folder, out var known)) return known;
        if (_earlier.Count >= MaxKnownFolders) _earlier.Clear();
        List<Offset> found = [];
        foreach (var name in _files.FileNames(folder))
            if (_names.IsTemporary(name)) _files.DeleteFile(Path.Combine(folder, name));
            else if (_names.FirstOffsetOf(name) is { } first && first >= from) found.Add(first);
        return _earlier[folder] = found;
    }

    private void WarnOnceAboutTimestamps(List<RecordCopy> records)
    {
        if (_hasWarned || records.Find(record => !SinkFiles.IsPlausible(record.View.TimestampMs)) is not { } odd) return;
        var timestampMs = odd.View.TimestampMs;
        Log.NoDate(environment.Log, odd.Offset, source, timestampMs, sink.Name, SinkFiles.FolderOf(SinkFiles.DateOf(timestampMs)));
        _hasWarned = true;
    }
}
