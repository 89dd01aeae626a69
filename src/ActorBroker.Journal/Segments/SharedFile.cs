using ActorBroker.Journal.Files;

namespace ActorBroker.Journal.Segments;

/// <summary>A thread-safe file that is opened at its first use, counts its users, and is closed when it was idle for a while or too many
/// files are open.</summary>
internal sealed class SharedFile : IDisposable
{
    private const int Closed = -1;

    private readonly ILogFileSystem _files;
    private readonly OpenFiles _openFiles;
    private readonly LinkedListNode<SharedFile> _place;
    private readonly Lock _opening = new();
    private ILogFile? _file;
    private string _path;
    private bool _usedLately;
    private int _users = Closed;
    private bool _isDisposed;
    private bool _isRemoved;
    private Lock? _syncing;
    private IOException? _syncFailure;

    public SharedFile(ILogFileSystem files, string path, OpenFiles? openFiles = null)
    {
        _files = files;
        _path = path;
        _openFiles = openFiles ?? OpenFiles.OfProcess;
        _place = new(this);
    }

    public string Path => _path;

    /// <summary>How the file is opened each time.</summary>
    public LogFileMode Mode { get; init; } = LogFileMode.OpenExisting;

    /// <summary>The file is renamed, and will be removed when it has no users.</summary>
    public bool IsDeleted { get; private set; }

    public bool IsInUse => Volatile.Read(ref _users) > 0;

    public bool IsOpen => Volatile.Read(ref _users) != Closed;

    /// <summary>Opens the file if it is closed. Each call needs one of <see cref="Release"/>.</summary>
    /// <exception cref="FileNotFoundException">The segment was deleted and its files were removed.</exception>
    public ILogFile Acquire()
    {
        _usedLately = true;
        for (var users = Volatile.Read(ref _users); users != Closed; users = Volatile.Read(ref _users))
            if (Interlocked.CompareExchange(ref _users, users + 1, users) == users) return _file!;
        DiskWaits.ThrowIfRefused();
        var file = Open();
        _openFiles.CloseSurplus();
        return file;
    }

    public void Release()
    {
        if (Interlocked.Decrement(ref _users) == 0 && Volatile.Read(ref _isDisposed)) TryClose();
    }

    /// <summary>Runs a flush or a write-back of the acquired file. The kernel reports a failed write to only one such call. So the calls
    /// take turns, and all calls after a failure fail too: otherwise a flush could confirm bytes that are lost.</summary>
    public void Sync(Action<ILogFile> sync)
    {
        lock (LazyInitializer.EnsureInitialized(ref _syncing, static () => new Lock()))
        {
            if (_syncFailure is { } earlier) throw new FailedFlushException(earlier.Message, earlier.HResult);
            try
            {
                sync(_file!);
            }
            catch (IOException e)
            {
                _syncFailure = e;
                throw;
            }
        }
    }

    /// <summary>Flushes the acquired file through <see cref="Sync"/>.</summary>
    public void Flush() => Sync(static file => file.Flush());

    public void Write(ReadOnlySpan<byte> bytes, long position)
    {
        var file = Acquire();
        try
        {
            file.Write(bytes, position);
        }
        finally
        {
            Release();
        }
    }

    /// <summary>Sets the file's length, and flushes the file.</summary>
    public void Shorten(long lengthBytes)
    {
        var file = Acquire();
        try
        {
            file.SetLength(lengthBytes);
            Flush();
        }
        finally
        {
            Release();
        }
    }

    /// <summary>Closes the file if it was not used since the last call.</summary>
    public void CloseIfIdle()
    {
        if (_usedLately) _usedLately = false;
        else TryClose();
    }

    /// <summary>Renames the file, which its users do not notice.</summary>
    /// <exception cref="FileNotFoundException">There is no such file.</exception>
    public void Rename(string path)
    {
        lock (_opening)
        {
            _files.Rename(_path, path);
            _path = path;
        }
    }

    /// <summary>Renames the file of a deleted segment. Readers can still use it until it is removed.</summary>
    public void RenameToDeleted(string path)
    {
        lock (_opening)
        {
            if (_path.EndsWith(SegmentName.Deleted, StringComparison.Ordinal)) return; // The caller is retrying.
            IsDeleted = true; // A reader that no longer finds the file by its name must already see why.
            if (_files.FileExists(_path)) _files.Rename(_path, path);
            _path = path;
        }
    }

    /// <summary>Removes the file. Its users can still read it, but it can't be opened again: another file may get the name.</summary>
    public void Delete()
    {
        Dispose();
        lock (_opening)
        {
            _isRemoved = true;
            _files.DeleteFile(_path);
        }
    }

    /// <summary>Closes the file unless it has users.</summary>
    public bool TryClose()
    {
        lock (_opening)
        {
            if (_users == Closed) return true;
            if (Interlocked.CompareExchange(ref _users, Closed, 0) != 0) return false;
            if (_file!.Handle is not null) _openFiles.Remove(_place);
            _file.Dispose();
            _file = null;
            return true;
        }
    }

    /// <summary>Closes the file now, or when its last user releases it.</summary>
    public void Dispose()
    {
        Volatile.Write(ref _isDisposed, true);
        Interlocked.MemoryBarrier(); // Either the last user's Release sees the flag, or TryClose sees that there is no user.
        TryClose();
    }

    private ILogFile Open()
    {
        lock (_opening)
        {
            // Opening and closing need this lock, so the count can't become Closed meanwhile.
            if (_users != Closed)
            {
                Interlocked.Increment(ref _users);
                return _file!;
            }
            if (_isRemoved) throw new FileNotFoundException($"{_path} was removed", _path);
            var file = _files.Open(_path, Mode);
            _file = file;
            if (file.Handle is not null) _openFiles.Add(_place);
            Volatile.Write(ref _users, 1);
            return file;
        }
    }
}
