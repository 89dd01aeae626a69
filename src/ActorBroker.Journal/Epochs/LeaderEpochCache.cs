using System.Globalization;
using System.Text.Unicode;
using ActorBroker.Journal.Checkpoints;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Epochs;

/// <summary>
/// The leader epochs of a log, and their file <c>leader-epoch-checkpoint</c> with a line <c>epoch startOffset</c> for each. The
/// file is written before the first batch of an epoch, and flushed with the log. Above the recovery point recovery reads the
/// epochs from the batches.
/// </summary>
/// <remarks>The log's owner changes them; any thread may read <see cref="Epochs"/>.</remarks>
internal sealed class LeaderEpochCache(ILogFileSystem files, string directory)
{
    public const string FileName = "leader-epoch-checkpoint";

    private LeaderEpochs _epochs = LeaderEpochs.Empty;

    /// <summary>The content of the file, or null if the file is damaged.</summary>
    private LeaderEpochs? _saved = LeaderEpochs.Empty;

    /// <summary>The log start that was saved with <see cref="_saved"/>, or null if the log was empty.</summary>
    private Offset? _savedStart;
    private bool _isUnflushed;

    /// <summary>Null until the file was read or written.</summary>
    private EpochChecksum? _checksum;

    public string Path { get; } = System.IO.Path.Combine(directory, FileName);

    public LeaderEpochs Epochs
    {
        get => Volatile.Read(ref _epochs);
        set => Volatile.Write(ref _epochs, value);
    }

    /// <summary>True if the file is known to have all epochs.</summary>
    public bool IsSaved => ReferenceEquals(_epochs, _saved);

    /// <summary>The log start that was saved with the epochs, even if their file is damaged or missing, or null if unknown.</summary>
    public Offset? SavedStart => _saved is { Entries.IsEmpty: false } ? _savedStart : _checksum?.Start;

    /// <summary>Where the epochs of a file with a wrong checksum begin. The file may be intact, and its checksum out of date.</summary>
    public Offset? UnconfirmedStart { get; private set; }

    private string Folder => System.IO.Path.GetDirectoryName(Path)!;

    /// <summary>Returns whether the saved state is known to have no log start before the offset.</summary>
    public bool Starts(Offset offset) => _saved is not null && (_savedStart is null || _savedStart >= offset);

    /// <summary>Reads the file; a missing one has no epochs.</summary>
    /// <param name="isFlushed">False if the last process may have written the file without flushing it.</param>
    /// <param name="checksums">The names of the folder's <see cref="EpochChecksum"/> files.</param>
    /// <returns>False if the file is damaged. The next <see cref="Save"/> replaces it.</returns>
    public bool TryLoad(bool isFlushed, IEnumerable<string> checksums)
    {
        var entries = CheckpointText.Read<EpochStart>(files, Path, TryParse);
        _checksum = new(files, Folder, [.. checksums]);
        if (entries is { Count: > 0 } && !_checksum.Confirms(LeaderEpochs.Of(entries)))
        {
            UnconfirmedStart = entries[0].StartOffset;
            entries = null;
        }
        _epochs = LeaderEpochs.Of(entries ?? []);
        _saved = entries is null ? null : _epochs;
        _savedStart = StartOf(_epochs, _checksum.StartSavedWith(_epochs));
        _isUnflushed = !isFlushed;
        return entries is not null;
    }

    /// <summary>Writes the epochs that start below <paramref name="end"/>, unless the file has them. Recovery drops an epoch without
    /// records, so an election writes no file for an idle partition.</summary>
    public void Save(Offset logStart, Offset end)
    {
        var epochs = _epochs.TruncatedTo(end);
        var start = StartOf(epochs, logStart < end ? logStart : null);
        if (ReferenceEquals(epochs, _saved) && start == _savedStart) return;
        if (_saved is null || start != _savedStart || !epochs.Entries.AsSpan().SequenceEqual(_saved.Entries.AsSpan()))
        {
            Write(epochs, start);
            _isUnflushed = true;
        }
        _saved = epochs;
        _savedStart = start;
    }

    /// <summary>Compares the file with what was saved.</summary>
    /// <returns>False if the file has been damaged since. The next <see cref="Save"/> replaces it.</returns>
    public bool Verify()
    {
        if (_saved is null || CheckpointText.Read<EpochStart>(files, Path, TryParse)?.SequenceEqual(_saved.Entries) == true) return true;
        _saved = null;
        return false;
    }

    /// <summary>Deletes the file, which needs no free space. Until the next <see cref="Save"/>, recovery reads the epochs from the
    /// batches.</summary>
    public void Discard()
    {
        files.DeleteFile(Path);
        _checksum?.Delete();
        _saved = null;
    }

    /// <returns>True if the file was written since the last flush. The caller then flushes it.</returns>
    public bool TakeUnflushed()
    {
        var isUnflushed = _isUnflushed;
        _isUnflushed = false;
        return isUnflushed;
    }

    /// <summary>Flushes the file, on any thread.</summary>
    public void Flush()
    {
        if (!files.FileExists(Path)) return;
        using var file = files.Open(Path, LogFileMode.OpenExisting);
        file.Flush();
    }

    /// <summary>This is a method of its own, because its closure would be allocated for each append.</summary>
    private void Write(LeaderEpochs epochs, Offset? start) => (_checksum ??= new(files, Folder, [])).Replace(
        epochs, start, () => CheckpointText.Write(files, Path, epochs.Entries.Length, epochs.Entries, TryFormat, durable: false));

    /// <summary>The epochs begin after the log start if they were rebuilt while the first batches were corrupt or missing.</summary>
    private static Offset? StartOf(LeaderEpochs epochs, Offset? logStart) =>
        epochs.Entries is [var first, ..] ? Offset.Min(first.StartOffset, logStart ?? first.StartOffset) : logStart;

    private static bool TryFormat(EpochStart entry, Span<byte> line, out int lengthBytes) =>
        Utf8.TryWrite(line, CultureInfo.InvariantCulture, $"{entry.Epoch.Value} {entry.StartOffset.Value}\n", out lengthBytes);

    private static bool TryParse(string[] parts, out EpochStart entry)
    {
        entry = default;
        if (parts.Length != 2 || !CheckpointText.TryNumber(parts[0], out var epoch) || epoch > int.MaxValue) return false;
        if (!CheckpointText.TryNumber(parts[1], out var offset)) return false;
        entry = new(new Epoch((int)epoch), new Offset(offset));
        return true;
    }
}
