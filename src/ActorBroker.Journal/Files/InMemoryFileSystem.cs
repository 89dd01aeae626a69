using System.Runtime.CompilerServices;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Journal.Files;

/// <summary>A thread-safe disk in this process's memory, for an embedded broker without a data directory.</summary>
internal sealed class InMemoryFileSystem(TimeProvider clock) : ILogFileSystem
{
    private readonly Lock _names = new();
    private readonly Dictionary<string, MemoryFile> _files = new(StringComparer.Ordinal);
    private readonly HashSet<string> _directories = new(StringComparer.Ordinal);
    private readonly HashSet<string> _locks = new(StringComparer.Ordinal);

    /// <summary>The paths of the files and folders in each folder.</summary>
    private readonly Dictionary<string, HashSet<string>> _contents = new(StringComparer.Ordinal);

    public ILogFile Open(string path, LogFileMode mode)
    {
        path = Normalize(path);
        lock (_names)
        {
            if (_files.TryGetValue(path, out var file))
            {
                if (mode == LogFileMode.CreateEmpty) file.SetLength(0);
                return file;
            }
            if (Parent(path) is { Length: > 0 } parent && !_directories.Contains(parent))
                throw new DirectoryNotFoundException($"Could not find a part of the path '{path}'.");
            if (mode is LogFileMode.OpenExisting or LogFileMode.ReadExisting or LogFileMode.ReadUncached)
                throw new FileNotFoundException($"Could not find file '{path}'.", path);
            AddFile(path, file = new MemoryFile(clock));
            return file;
        }
    }

    public bool FileExists(string path)
    {
        path = Normalize(path);
        lock (_names) return _files.ContainsKey(path);
    }

    public bool DirectoryExists(string path)
    {
        path = Normalize(path);
        lock (_names) return _directories.Contains(path);
    }

    public void CreateDirectory(string path)
    {
        path = Normalize(path);
        lock (_names)
            for (var each = path; each.Length > 0 && _directories.Add(each); each = Parent(each)) ContentsOf(Parent(each)).Add(each);
    }

    public IReadOnlyList<LogFileInfo> List(string directory)
    {
        directory = Normalize(directory);
        lock (_names)
        {
            if (!_directories.Contains(directory)) throw new DirectoryNotFoundException($"Could not find '{directory}'.");
            var found = new List<LogFileInfo>();
            foreach (var path in ContentsOf(directory))
                found.Add(_files.TryGetValue(path, out var file)
                    ? new(Path.GetFileName(path), false, file.LengthBytes, file.LastWriteMs)
                    : new(Path.GetFileName(path), true, 0, 0));
            return found;
        }
    }

    public void Rename(string from, string to)
    {
        from = Normalize(from);
        to = Normalize(to);
        lock (_names)
        {
            AddFile(to, RemoveFile(from) ?? throw new FileNotFoundException($"Could not find file '{from}'.", from));
        }
    }

    public void RenameDirectory(string from, string to)
    {
        from = Normalize(from);
        to = Normalize(to);
        lock (_names)
        {
            if (!_directories.Contains(from)) throw new DirectoryNotFoundException($"Could not find '{from}'.");
            if (_directories.Contains(to)) throw new IOException($"'{to}' already exists.");
            MoveDirectory(from, to);
        }
    }

    public void DeleteFile(string path)
    {
        path = Normalize(path);
        lock (_names) RemoveFile(path);
    }

    public void DeleteDirectory(string path)
    {
        path = Normalize(path);
        lock (_names)
        {
            if (_directories.Contains(path)) MoveDirectory(path, null);
        }
    }

    public void FlushDirectory(string path)
    {
    }

    public IDisposable? TryLock(string path)
    {
        path = Normalize(path);
        lock (_names) return _locks.Add(path) ? new Held(this, path) : null;
    }

    /// <summary>Windows accepts both separators.</summary>
    private static string Normalize(string path) => path.Replace(Path.AltDirectorySeparatorChar, Path.DirectorySeparatorChar);

    private static string Parent(string path) => Path.GetDirectoryName(path) ?? "";

    private HashSet<string> ContentsOf(string directory) =>
        _contents.TryGetValue(directory, out var contents) ? contents : _contents[directory] = new(StringComparer.Ordinal);

    private void AddFile(string path, MemoryFile file)
    {
        _files[path] = file;
        ContentsOf(Parent(path)).Add(path);
    }

    private MemoryFile? RemoveFile(string path)
    {
        if (!_files.Remove(path, out var file)) return null;
        ContentsOf(Parent(path)).Remove(path);
        return file;
    }

    /// <param name="from">The folder, which exists.</param>
    /// <param name="to">Null deletes the folder.</param>
    private void MoveDirectory(string from, string? to)
    {
        _directories.Remove(from);
        ContentsOf(Parent(from)).Remove(from);
        if (to is not null)
        {
            _directories.Add(to);
            ContentsOf(Parent(to)).Add(to);
        }
        foreach (var path in ContentsOf(from).ToArray())
        {
            var target = to is null ? null : to + path[from.Length..];
            if (RemoveFile(path) is not { } file) MoveDirectory(path, target);
            else if (target is not null) AddFile(target, file);
        }
        _contents.Remove(from);
    }

    private sealed class Held(InMemoryFileSystem disk, string path) : IDisposable
    {
        public void Dispose()
        {
            lock (disk._names) disk._locks.Remove(path);
        }
    }
}

/// <summary>A file's bytes in memory, in blocks, so that the file grows without copying. It has one writer, and readers need no
/// lock.</summary>
internal sealed class MemoryFile(TimeProvider clock) : ILogFile
{
    private const int BlockBytes = 16 * 1024;

    private byte[]?[] _blocks = [];
    private long _lengthBytes;

    public SafeFileHandle? Handle => null;

    public long LengthBytes => Volatile.Read(ref _lengthBytes);

    public long LastWriteMs { get; private set; } = clock.GetUtcNow().ToUnixTimeMilliseconds();

    public int Read(Span<byte> buffer, long position)
    {
        var length = (int)Math.Clamp(LengthBytes - position, 0, buffer.Length);
        var blocks = Volatile.Read(ref _blocks);
        for (var done = 0; done < length;)
        {
            var (index, within) = Place(position + done);
            var part = buffer[done..length];
            if (part.Length > BlockBytes - within) part = part[..(BlockBytes - within)];
            if (blocks[index] is { } block) block.AsSpan(within, part.Length).CopyTo(part);
            else part.Clear();
            done += part.Length;
        }
        return length;
    }

    public void Write(ReadOnlySpan<byte> bytes, long position)
    {
        Reserve(position + bytes.Length);
        var next = position;
        for (var rest = bytes; !rest.IsEmpty;)
        {
            var (index, within) = Place(next);
            var block = _blocks[index] ??= new byte[BlockBytes];
            var count = Math.Min(rest.Length, BlockBytes - within);
            rest[..count].CopyTo(block.AsSpan(within));
            rest = rest[count..];
            next += count;
        }
        LastWriteMs = clock.GetUtcNow().ToUnixTimeMilliseconds();
        if (next > _lengthBytes) Volatile.Write(ref _lengthBytes, next);
    }

    public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position)
    {
        for (var i = 0; i < buffers.Count; i++)
        {
            Write(buffers[i].Span, position);
            position += buffers[i].Length;
        }
    }

    public void SetLength(long lengthBytes)
    {
        if (lengthBytes < _lengthBytes)
        {
            // Truncated bytes must read as zeros if the file grows over them again.
            var (index, within) = Place(lengthBytes);
            if (_blocks[index] is { } block) block.AsSpan(within).Clear();
            for (var i = index + 1; i < _blocks.Length; i++) _blocks[i] = null;
        }
        Reserve(lengthBytes);
        Volatile.Write(ref _lengthBytes, lengthBytes);
    }

    public void SetLastWrite(long timeMs) => LastWriteMs = timeMs;

    public void StartFlush()
    {
    }

    public void Flush()
    {
    }

    /// <summary>Does nothing: the file lives until the garbage collector finds no reference to it.</summary>
    public void Dispose()
    {
    }

    private void Reserve(long lengthBytes)
    {
        var needed = (int)((lengthBytes + BlockBytes - 1) / BlockBytes);
        if (needed <= _blocks.Length) return;
        var larger = new byte[]?[Math.Max(needed, Math.Min(_blocks.Length * 2, _blocks.Length + 4096))];
        _blocks.CopyTo(larger, 0);
        Volatile.Write(ref _blocks, larger);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static (int Index, int Within) Place(long position) => ((int)(position / BlockBytes), (int)(position % BlockBytes));
}
