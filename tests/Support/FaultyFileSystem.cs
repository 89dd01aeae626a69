using ActorBroker.Journal.Files;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Tests.Support;

internal enum FileCallKind
{
    Read,
    Write,
    Truncate,
    Flush,
    WriteBack,
}

/// <param name="Position">Of a truncation: the new length.</param>
/// <param name="Bytes">Of a truncation: the length before it.</param>
internal readonly record struct FileCall(FileCallKind Kind, string Path, long Position, long Bytes);

/// <param name="Path">The path by which the file was opened.</param>
/// <param name="Replaced">What the same range held before, with zeros past the end of the file.</param>
/// <param name="Unreadable">The file's bad sectors, or null if it has none.</param>
internal sealed record FileWrite(string Path, int Position, byte[] Bytes, byte[] Replaced, Range? Unreadable);

/// <summary>
/// A disk whose calls a test can watch, delay and fail. It is in memory, where its power can be cut too, or passes the calls on
/// to another disk.
/// </summary>
/// <remarks>Safe for several threads.</remarks>
internal sealed partial class FaultyFileSystem : ILogFileSystem
{
    private readonly Lock _gate = new();
    private readonly TimeProvider _clock = TimeProvider.System;
    private readonly Dictionary<ILogFile, DurableFile> _durableFiles = [];
    private readonly List<IDisposable> _locks = [];
    private ILogFileSystem _disk;
    private DurableState? _durable;
    private int _boots;
    private DurableState? _atPowerFailure;
    private int _openFiles;

    /// <summary>A disk in memory.</summary>
    public FaultyFileSystem(TimeProvider clock)
    {
        _clock = clock;
        _disk = new InMemoryFileSystem(clock);
        _durable = new DurableState();
    }

    /// <summary>Another disk with faults. Its power can't be cut.</summary>
    public FaultyFileSystem(ILogFileSystem disk) => _disk = disk;

    /// <summary>Called for each call to an open file.</summary>
    public Action<FileCall>? Watch { get; set; }

    /// <summary>Raised before each write, which may still fail.</summary>
    public event Action<FileWrite>? Writing;

    /// <summary>Calls with the path for each read of a file.</summary>
    public void WatchReads(Action<string> onRead) => Watch = call =>
    {
        if (call.Kind == FileCallKind.Read) onRead(call.Path);
    };

    /// <summary>Called with the path before each call; the call fails with the exception that it returns.</summary>
    public Func<string, Exception?>? Fault { get; set; }

    /// <summary>Called with the path before each write; <c>true</c> fails the write after half of its bytes.</summary>
    public Func<string, bool>? FailWrite { get; set; }

    /// <summary>Called with the path before each flush of a file, which it may delay; <c>true</c> fails the flush. The unflushed
    /// bytes can still be read, but no later flush writes them: they are lost at the next power cut.</summary>
    public Func<string, bool>? FailFlush { get; set; }

    /// <summary>Like <see cref="FailFlush"/>, but for the names in a folder.</summary>
    public Func<string, bool>? FailDirectoryFlush { get; set; }

    /// <summary>Called with the old path before each rename; <c>true</c> fails it for lack of space.</summary>
    public Func<string, bool>? FailRename { get; set; }

    /// <summary>Gets the path of each file whose write-back is started, and may throw.</summary>
    public Action<string>? BeforeStartFlush { get; set; }

    /// <summary>Gets the folder of each query for free space.</summary>
    public Action<string>? BeforeSpaceQuery { get; set; }

    /// <summary>The free space; a write that grows its file by more is torn and fails.</summary>
    public long FreeBytes { get; set; } = long.MaxValue;

    /// <summary>Called before each change of the disk; <c>true</c>: the power fails now. The process does not notice, and runs on
    /// until <see cref="CutPower"/>, which restores the disk as it was at this moment.</summary>
    public Func<bool>? PowerFails { get; set; }

    /// <summary>How often files were flushed.</summary>
    public int Flushes { get; private set; }

    /// <summary>How many files were opened and not closed.</summary>
    public int OpenFiles => Volatile.Read(ref _openFiles);

    public string? BootId => _durable is null ? _disk.BootId : $"boot {_boots}";

    /// <summary>An error of the disk, as .NET reports it.</summary>
    public static IOException InputOutputError(string path) => new($"Input/output error : '{path}'", 5);

    /// <summary>Cuts the power and restores what the disk has kept. Files that were open are no longer part of the
    /// disk.</summary>
    /// <param name="random">
    /// Decides which of the unflushed changes survive, and where writes tear. <c>null</c>: none survives.
    /// </param>
    public void CutPower(Random? random = null)
    {
        lock (_gate)
        {
            _durable = _atPowerFailure ?? _durable?.Copy() ?? throw new InvalidOperationException("Only a disk in memory loses power.");
            _atPowerFailure = null;
            PowerFails = null;
            _durable.CutPower(random);
            _boots++;
            _disk = new InMemoryFileSystem(_clock);
            _durableFiles.Clear();
            _locks.Clear();
            foreach (var directory in _durable.Directories) _disk.CreateDirectory(directory);
            foreach (var (path, durable) in _durable.Files)
            {
                _disk.CreateDirectory(Path.GetDirectoryName(path)!);
                var file = _disk.Open(path, LogFileMode.OpenOrCreate);
                file.Write(durable.Bytes, 0);
                _durableFiles[file] = durable;
            }
        }
    }

    /// <summary>Releases the locks of a process that has ended. What it wrote stays.</summary>
    public void EndProcess()
    {
        lock (_gate)
        {
            foreach (var held in _locks) held.Dispose();
            _locks.Clear();
        }
    }

    /// <summary>Replaces the disk below a folder by an empty one. No process may use it.</summary>
    public void Replace(string directory)
    {
        lock (_gate)
        {
            _disk.DeleteDirectory(directory);
            _durable?.Replace(directory);
        }
    }

    /// <summary>Changes one bit of a file, on the disk and in the cache.</summary>
    public void FlipBit(string path, long bit)
    {
        using var file = Open(path, LogFileMode.OpenExisting);
        Span<byte> octet = stackalloc byte[1];
        file.Read(octet, bit / 8);
        octet[0] ^= (byte)(1 << (int)(bit % 8));
        file.Write(octet, bit / 8);
        file.Flush();
    }

    public byte[] ReadAll(string path) => WholeFile.Read(_disk, path);

    /// <summary>Writes a file and flushes it and its folder.</summary>
    public void WriteAll(string path, ReadOnlySpan<byte> bytes)
    {
        using var file = Open(path, LogFileMode.CreateEmpty);
        file.Write(bytes, 0);
        file.Flush();
        FlushDirectory(Path.GetDirectoryName(path)!);
    }

    public ILogFile Open(string path, LogFileMode mode)
    {
        BeforeChange(path);
        lock (_gate)
        {
            var isNew = !_disk.FileExists(path);
            var file = _disk.Open(path, mode);
            Interlocked.Increment(ref _openFiles);
            if (_durable is null) return new FaultyFile(this, path, file, null);
            if (!_durableFiles.TryGetValue(file, out var durable)) _durableFiles[file] = durable = new DurableFile([]);
            if (isNew) _durable.CreateFile(path, durable);
            else if (mode == LogFileMode.CreateEmpty) durable.SetLength(0);
            return new FaultyFile(this, path, file, durable);
        }
    }

    public bool FileExists(string path) => CanSee(path) && _disk.FileExists(path);

    public bool DirectoryExists(string path) => CanSee(path) && _disk.DirectoryExists(path);

    public void CreateDirectory(string path)
    {
        BeforeChange(path);
        lock (_gate)
        {
            for (var each = path; each.Length > 0 && !_disk.DirectoryExists(each); each = Path.GetDirectoryName(each) ?? "")
                _durable?.CreateDirectory(each);
            _disk.CreateDirectory(path);
        }
    }

    public IReadOnlyList<LogFileInfo> List(string directory)
    {
        ThrowFault(directory);
        return _disk.List(directory);
    }

    public void Rename(string from, string to)
    {
        BeforeRename(from);
        lock (_gate)
        {
            var replaced = FileAt(to);
            _disk.Rename(from, to);
            if (replaced != FileAt(to)) Forget(replaced);
            _durable?.Rename(from, to);
        }
    }

    public void RenameDirectory(string from, string to)
    {
        BeforeRename(from);
        lock (_gate)
        {
            _disk.RenameDirectory(from, to);
            _durable?.Rename(from, to);
        }
    }

    public void DeleteFile(string path)
    {
        BeforeChange(path);
        lock (_gate)
        {
            Forget(FileAt(path));
            _disk.DeleteFile(path);
            _durable?.Delete(path);
        }
    }

    public void DeleteDirectory(string path)
    {
        BeforeChange(path);
        lock (_gate)
        {
            _disk.DeleteDirectory(path);
            _durable?.Delete(path);
        }
    }

    public void FlushDirectory(string path)
    {
        BeforeChange(path);
        if (FailDirectoryFlush?.Invoke(path) == true)
        {
            lock (_gate) _durable?.FailDirectoryFlush(path);
            throw FailedFlush(path);
        }
        lock (_gate)
        {
            _disk.FlushDirectory(path);
            _durable?.FlushDirectory(path);
        }
    }

    public DiskSpace SpaceOf(string directory)
    {
        BeforeSpaceQuery?.Invoke(directory);
        var space = _disk.SpaceOf(directory);
        return FreeBytes == long.MaxValue ? space : space with { UsableBytes = FreeBytes };
    }

    public IDisposable? TryLock(string path)
    {
        ThrowFault(path);
        lock (_gate)
        {
            var held = _disk.TryLock(path);
            if (held is not null) _locks.Add(held);
            return held;
        }
    }

    private static FailedFlushException FailedFlush(string path) => new($"Failed to flush '{path}' to disk: Input/output error", 5);

    /// <returns>Null if there is no such file, or if this disk does not track what is durable.</returns>
    private ILogFile? FileAt(string path) =>
        _durable is not null && _disk.FileExists(path) ? _disk.Open(path, LogFileMode.OpenExisting) : null;

    /// <summary>Lets the garbage collector free a file that has lost its name. A simulation deletes thousands of them.</summary>
    private void Forget(ILogFile? file)
    {
        if (file is not null) _durableFiles.Remove(file);
    }

    /// <summary>A file that the process may not use or enlarge is still there; one on a failed disk is not.</summary>
    private bool CanSee(string path) =>
        Fault?.Invoke(path) is not { } fault || fault is UnauthorizedAccessException || LogStorageException.IsInUse(fault)
        || LogStorageException.IsFull(fault);

    private void ThrowFault(string path)
    {
        if (Fault?.Invoke(path) is { } fault) throw fault;
    }

    private void BeforeRename(string path)
    {
        BeforeChange(path);
        if (FailRename?.Invoke(path) == true) throw new IOException($"No space left on device : '{path}'", 28);
    }

    private void BeforeChange(string path)
    {
        ThrowFault(path);
        lock (_gate)
            if (_atPowerFailure is null && PowerFails?.Invoke() == true) _atPowerFailure = _durable?.Copy();
    }

    private sealed class FaultyFile(FaultyFileSystem disk, string path, ILogFile file, DurableFile? durable) : ILogFile
    {
        private bool _isClosed;

        public SafeFileHandle? Handle => file.Handle;

        public long LengthBytes => file.LengthBytes;

        public bool IsCached(long position, int count) => file.IsCached(position, count);

        public int Read(Span<byte> buffer, long position)
        {
            disk.ThrowFault(path);
            if (durable?.Unreadable is { } range && position < range.End.Value && position + buffer.Length > range.Start.Value)
                throw InputOutputError(path);
            var read = file.Read(buffer, position);
            disk.Watch?.Invoke(new(FileCallKind.Read, path, position, read));
            return read;
        }

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            disk.Watch?.Invoke(new(FileCallKind.Write, path, position, bytes.Length));
            disk.Writing?.Invoke(Describe(bytes.ToArray(), position));
            WritePart(bytes, position);
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position)
        {
            disk.Watch?.Invoke(new(FileCallKind.Write, path, position, buffers.Sum(buffer => (long)buffer.Length)));
            disk.Writing?.Invoke(Describe([.. buffers.SelectMany(buffer => buffer.ToArray())], position));
            foreach (var buffer in buffers)
            {
                WritePart(buffer.Span, position);
                position += buffer.Length;
            }
        }

        public void SetLength(long lengthBytes)
        {
            disk.BeforeChange(path);
            disk.Watch?.Invoke(new(FileCallKind.Truncate, path, lengthBytes, file.LengthBytes));
            file.SetLength(lengthBytes);
            lock (disk._gate) durable?.SetLength(lengthBytes);
        }

        public void SetLastWrite(long timeMs) => file.SetLastWrite(timeMs);

        public void StartFlush()
        {
            disk.BeforeStartFlush?.Invoke(path);
            file.StartFlush();
        }

        public void WriteBack(long position, long count)
        {
            disk.ThrowFault(path);
            disk.Watch?.Invoke(new(FileCallKind.WriteBack, path, position, count));
            file.WriteBack(position, count);
        }

        public void Flush()
        {
            disk.BeforeChange(path);
            disk.Flushes++;
            disk.Watch?.Invoke(new(FileCallKind.Flush, path, 0, 0));
            if (disk.FailFlush?.Invoke(path) == true)
            {
                lock (disk._gate) durable?.FailFlush();
                throw FailedFlush(path);
            }
            file.Flush();
            lock (disk._gate) durable?.Flush();
        }

        public void Dispose()
        {
            if (!Interlocked.Exchange(ref _isClosed, true)) Interlocked.Decrement(ref disk._openFiles);
            file.Dispose();
        }

        private FileWrite Describe(byte[] bytes, long position)
        {
            var replaced = new byte[bytes.Length];
            file.Read(replaced, position);
            return new(path, (int)position, bytes, replaced, durable?.Unreadable);
        }

        private void WritePart(ReadOnlySpan<byte> bytes, long position)
        {
            disk.BeforeChange(path);
            var fails = disk.FailWrite?.Invoke(path) == true;
            var overwritten = (int)Math.Clamp(file.LengthBytes - position, 0, bytes.Length);
            var written = fails ? bytes.Length / 2 : overwritten + (int)Math.Min(bytes.Length - overwritten, disk.FreeBytes);
            if (written > 0)
            {
                file.Write(bytes[..written], position);
                lock (disk._gate) durable?.Write(bytes[..written], position);
                if (disk.FreeBytes != long.MaxValue) disk.FreeBytes -= Math.Max(written - overwritten, 0);
            }
            if (fails) throw InputOutputError(path);
            if (written < bytes.Length) throw new IOException($"No space left on device : '{path}'", 28);
        }
    }
}
