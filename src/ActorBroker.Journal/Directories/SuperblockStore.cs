using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Directories;

/// <summary>The superblock of an open data directory. An edit changes it in memory, and the next save stores all edits together. The class
/// is thread-safe, and an edit never waits for the disk.</summary>
internal sealed class SuperblockStore
{
    private readonly string _directory;
    private readonly TwinFile _file;
    private readonly ILogger _logger;

    /// <summary>Guards <see cref="_current"/> and <see cref="_removed"/>.</summary>
    private readonly Lock _editing = new();

    /// <summary>Guards the file, <see cref="_saved"/> and <see cref="_isClosed"/>. It is taken before <see cref="_editing"/>.</summary>
    private readonly Lock _saving = new();

    /// <summary>The partitions that were removed, but may still be in the file.</summary>
    private readonly HashSet<TopicPartition> _removed = [];
    private Superblock _current;

    /// <summary>The state that both copies are known to hold, or null.</summary>
    private Superblock? _saved;
    private bool _isClosed;

    /// <summary>Reads the superblock.</summary>
    /// <param name="fallback">The state of a directory that has no intact copy.</param>
    public SuperblockStore(ILogFileSystem files, string directory, Superblock fallback, ILogger logger)
    {
        _directory = directory;
        _logger = logger;
        _file = Superblock.FileIn(files, directory);
        var content = _file.Read();
        WasFound = content is not null;
        _current = content is null ? fallback : Superblock.Read(content);
        _saved = _file.IsWhole ? _current : null;
    }

    public bool WasFound { get; }

    public Superblock Current => Volatile.Read(ref _current);

    public void Edit(Func<Superblock, Superblock> edit)
    {
        lock (_editing) _current = edit(_current);
    }

    /// <summary>Takes the checkpoints of logs.</summary>
    /// <param name="logs">Is enumerated within the lock, so a partition that was removed just before does not return.</param>
    public void Record(IEnumerable<PartitionLog> logs) => Edit(state =>
    {
        foreach (var log in logs)
            if (state.Partitions.TryGetValue(log.Partition, out var entry) && log.Checkpoint is var now && now != entry.Checkpoint)
                state = state.With(log.Partition, entry with { Checkpoint = now });
        return state;
    });

    /// <summary>Removes a partition without saving, because thousands may be deleted together.</summary>
    public void Remove(TopicPartition partition)
    {
        lock (_editing)
        {
            if (!_current.Partitions.ContainsKey(partition)) return;
            _current = _current with { Partitions = _current.Partitions.Remove(partition) };
            _removed.Add(partition);
        }
    }

    /// <summary>Saves if the file may still list a removed partition: this one, or any if none is given.</summary>
    /// <inheritdoc cref="Save" path="/exception"/>
    public void SaveRemoval(TopicPartition? partition = null)
    {
        lock (_editing)
            if (partition is { } one ? !_removed.Contains(one) : _removed.Count == 0)
                return;
        Save();
    }

    /// <summary>Returns when all edits survive a power cut.</summary>
    /// <exception cref="LogStorageException">The file has the old or the new state. The edits stay, and the next save stores
    /// them.</exception>
    public void Save()
    {
        lock (_saving)
        {
            Superblock state;
            TopicPartition[] removed;
            lock (_editing)
            {
                state = _current;
                removed = [.. _removed];
            }
            if (_isClosed || ReferenceEquals(state, _saved)) return;
            _saved = null;
            StorageErrors.Wrap("Writing the superblock of", _directory, () => Write(state));
            _saved = state;
            lock (_editing) _removed.ExceptWith(removed);
        }
    }

    /// <summary>Writes both copies even without an edit. That repairs a corrupt copy, and shows an idle broker that its disk has
    /// failed.</summary>
    /// <inheritdoc cref="Save" path="/exception"/>
    public void Rewrite()
    {
        lock (_saving)
        {
            if (_isClosed) return;
            StorageErrors.Wrap("Reading the superblock of", _directory, () => _file.Read()); // The intact copy must be written last.
            if (_saved is not null && !_file.IsWhole) Log.SuperblockRepaired(_logger, _directory);
            _saved = null;
            Save();
        }
    }

    /// <summary>Waits for a running save and prevents further ones, because another process may take over the directory.</summary>
    public void Close()
    {
        lock (_saving) _isClosed = true;
    }

    private void Write(Superblock state)
    {
        try
        {
            _file.Write(state.Write);
        }
        catch (FailedFlushException e) when (SystemErrors.KindOf(e.HResult) == LogStorageFailure.DiskFull)
        {
            throw new IOException(e.Message, e.HResult); // The retry writes every byte again, so this is an ordinary full disk.
        }
    }
}
