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
    private bool _isUnsaved;
    private bool _isUnflushed;

    public string Path { get; } = System.IO.Path.Combine(directory, FileName);

    public LeaderEpochs Epochs
    {
        get => Volatile.Read(ref _epochs);
        set
        {
            if (ReferenceEquals(value, _epochs)) return;
            if (!value.Entries.SequenceEqual(_epochs.Entries)) _isUnsaved = _isUnflushed = true;
            Volatile.Write(ref _epochs, value);
        }
    }

    /// <summary>Reads the file; a missing one has no epochs.</summary>
    /// <returns>False if the file is damaged. The next <see cref="Save"/> replaces it.</returns>
    public bool TryLoad()
    {
        var entries = CheckpointText.Read<EpochStart>(files, Path, TryParse);
        _epochs = LeaderEpochs.Of(entries ?? []);
        _isUnsaved = _isUnflushed = entries is null;
        return entries is not null;
    }

    public void Save()
    {
        if (!_isUnsaved) return;
        CheckpointText.Write(
            files, Path, [.. _epochs.Entries.Select(entry => CheckpointText.Line(entry.Epoch, entry.StartOffset))], durable: false);
        _isUnsaved = false;
    }

    /// <returns>True if the file was written since the last flush. The caller then flushes it.</returns>
    public bool TakeUnflushed()
    {
        var isUnflushed = _isUnflushed;
        _isUnflushed = _isUnsaved;
        return isUnflushed;
    }

    /// <summary>Flushes the file, on any thread.</summary>
    public void Flush()
    {
        if (!files.FileExists(Path)) return;
        using var file = files.Open(Path, LogFileMode.OpenExisting);
        file.Flush();
    }

    private static bool TryParse(string[] parts, out EpochStart entry)
    {
        entry = default;
        if (parts.Length != 2 || !CheckpointText.TryNumber(parts[0], out var epoch) || epoch > int.MaxValue) return false;
        if (!CheckpointText.TryNumber(parts[1], out var offset)) return false;
        entry = new(new Epoch((int)epoch), new Offset(offset));
        return true;
    }
}
