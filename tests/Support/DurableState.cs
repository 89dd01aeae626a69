namespace ActorBroker.Tests.Support;

/// <summary>
/// What a disk keeps at a power cut, and the changes that are only in the cache. As strict as POSIX allows: a name that its
/// folder's flush did not cover may be lost too.
/// </summary>
internal sealed class DurableState
{
    private readonly Dictionary<string, DurableFile> _files = new(StringComparer.Ordinal);
    private readonly HashSet<string> _directories = new(StringComparer.Ordinal);
    private readonly List<NameChange> _unflushed = [];

    /// <summary>Folders whose names a failed flush has discarded. A power cut takes even their flushed content.</summary>
    private readonly HashSet<string> _unnamed = new(StringComparer.Ordinal);

    public IReadOnlyDictionary<string, DurableFile> Files => _files;

    public IReadOnlyCollection<string> Directories => _directories;

    public void CreateFile(string path, DurableFile file) => _unflushed.Add(new(NameChangeKind.CreateFile, Paths.Native(path), File: file));

    public void CreateDirectory(string path) => _unflushed.Add(new(NameChangeKind.CreateDirectory, Paths.Native(path)));

    public void Rename(string from, string to) => _unflushed.Add(new(NameChangeKind.Rename, Paths.Native(from), Paths.Native(to)));

    public void Delete(string path) => _unflushed.Add(new(NameChangeKind.Delete, Paths.Native(path)));

    public void FlushDirectory(string path)
    {
        path = Paths.Native(path);
        var rest = new List<NameChange>();
        foreach (var change in _unflushed)
        {
            // An earlier folder of this name must go first, or it would later take the new folder's files with it.
            var freesName = change.Kind is NameChangeKind.Delete or NameChangeKind.Rename && IsUnder(change.Path, path);
            if (!freesName && !IsIn(path, change.Path) && (change.To is null || !IsIn(path, change.To)))
            {
                rest.Add(change);
                continue;
            }
            Apply(change);
            // Earlier changes below a folder that is deleted or renamed here go with it.
            if (change.Kind == NameChangeKind.Delete) rest.RemoveAll(before => IsUnder(change.Path, before.Path));
            if (change.Kind == NameChangeKind.Rename) rest = rest.ConvertAll(before => before.Moved(change.Path, change.To!));
        }
        _unflushed.Clear();
        _unflushed.AddRange(rest);
    }

    /// <summary>Discards the unflushed changes of a folder's names, so that no later flush writes them.</summary>
    public void FailDirectoryFlush(string path)
    {
        var lost = _unflushed.FindAll(change => IsIn(Paths.Native(path), change.Path));
        _unflushed.RemoveAll(lost.Contains);
        _unnamed.UnionWith(lost.Where(change => change.Kind == NameChangeKind.CreateDirectory).Select(change => change.Path));
    }

    /// <summary>Makes all names and all bytes durable.</summary>
    public void Sync()
    {
        foreach (var change in _unflushed) Apply(change);
        _unflushed.Clear();
        foreach (var file in _files.Values) file.Flush();
    }

    /// <summary>Removes a folder as if it had never been there.</summary>
    public void Replace(string directory)
    {
        directory = Paths.Native(directory);
        _unflushed.RemoveAll(change => IsUnder(directory, change.Path) || (change.To is { } to && IsUnder(directory, to)));
        Apply(new(NameChangeKind.Delete, directory));
    }

    /// <summary>Adds a file and its folders as if they had been flushed.</summary>
    public void Restore(string path, DurableFile file)
    {
        path = Paths.Native(path);
        _files[path] = file;
        for (var folder = Path.GetDirectoryName(path); !string.IsNullOrEmpty(folder); folder = Path.GetDirectoryName(folder))
            _directories.Add(folder);
    }

    public DurableState Copy()
    {
        var copies = new Dictionary<DurableFile, DurableFile>();
        DurableFile CopyOf(DurableFile file) => copies.TryGetValue(file, out var copy) ? copy : copies[file] = file.Copy();
        var state = new DurableState();
        foreach (var (path, file) in _files) state._files.Add(path, CopyOf(file));
        state._directories.UnionWith(_directories);
        state._unnamed.UnionWith(_unnamed);
        state._unflushed.AddRange(_unflushed.Select(change => change.File is { } file ? change with { File = CopyOf(file) } : change));
        return state;
    }

    /// <param name="random">Decides which of the unflushed changes survive; <c>null</c>: none.</param>
    public void CutPower(Random? random)
    {
        // A file system journals names in order, but not data.
        var surviving = random?.Next(_unflushed.Count + 1) ?? 0;
        foreach (var change in _unflushed.Take(surviving)) Apply(change);
        _unflushed.Clear();
        foreach (var directory in _unnamed) Apply(new(NameChangeKind.Delete, directory));
        _unnamed.Clear();
        foreach (var file in _files.Values) file.CutPower(random);
    }

    private void Apply(NameChange change)
    {
        switch (change.Kind)
        {
            case NameChangeKind.CreateFile:
                _files[change.Path] = change.File!;
                break;
            case NameChangeKind.CreateDirectory:
                _directories.Add(change.Path);
                _unnamed.Remove(change.Path);
                break;
            case NameChangeKind.Rename when _files.Remove(change.Path, out var renamed): // A file has nothing below it.
                _files[change.To!] = renamed;
                break;
            case NameChangeKind.Rename:
                foreach (var path in Under(_files.Keys, change.Path))
                {
                    _files.Remove(path, out var file);
                    _files[change.To + path[change.Path.Length..]] = file!;
                }
                foreach (var path in Under(_directories, change.Path))
                {
                    _directories.Remove(path);
                    _directories.Add(change.To + path[change.Path.Length..]);
                }
                break;
            case NameChangeKind.Delete:
                if (_files.Remove(change.Path)) break;
                foreach (var path in Under(_files.Keys, change.Path)) _files.Remove(path);
                foreach (var path in Under(_directories, change.Path)) _directories.Remove(path);
                break;
        }
    }

    private static List<string> Under(IEnumerable<string> paths, string directory) => [.. paths.Where(path => IsUnder(directory, path))];

    private static bool IsIn(string directory, string path) => Path.GetDirectoryName(path.AsSpan()).SequenceEqual(directory);

    private static bool IsUnder(string directory, string path) =>
        path.StartsWith(directory, StringComparison.Ordinal)
        && (path.Length == directory.Length || path[directory.Length] == Path.DirectorySeparatorChar);

    private enum NameChangeKind
    {
        CreateFile,
        CreateDirectory,
        Rename,
        Delete,
    }

    private sealed record NameChange(NameChangeKind Kind, string Path, string? To = null, DurableFile? File = null)
    {
        public NameChange Moved(string from, string to) => this with
        {
            Path = IsUnder(from, Path) ? to + Path[from.Length..] : Path,
            To = To is { } target && IsUnder(from, target) ? to + target[from.Length..] : To,
        };
    }
}

/// <summary>The flushed bytes of one file, and the changes that are only in the cache.</summary>
internal sealed class DurableFile
{
    private readonly List<Change> _unflushed = [];
    private byte[] _bytes;
    private int _length;

    public DurableFile(ReadOnlySpan<byte> bytes)
    {
        _bytes = bytes.ToArray();
        _length = bytes.Length;
    }

    public ReadOnlySpan<byte> Bytes => _bytes.AsSpan(0, _length);

    /// <summary>The bytes in bad sectors, or null if there are none.</summary>
    public Range? Unreadable { get; set; }

    public DurableFile Copy()
    {
        var copy = new DurableFile(Bytes) { Unreadable = Unreadable };
        copy._unflushed.AddRange(_unflushed);
        return copy;
    }

    public void Write(ReadOnlySpan<byte> bytes, long position) => _unflushed.Add(new(position, bytes.ToArray()));

    public void SetLength(long lengthBytes)
    {
        if (lengthBytes <= Unreadable?.Start.Value) Unreadable = null;
        _unflushed.Add(new(lengthBytes, null));
    }

    /// <summary>Changes a range of the flushed bytes and of each unflushed write.</summary>
    public void Overwrite(int position, ReadOnlySpan<byte> bytes)
    {
        Patch(_bytes.AsSpan(0, _length), position, bytes);
        for (var i = 0; i < _unflushed.Count; i++)
        {
            // A copy of this file may share the array.
            if (_unflushed[i].Bytes?.ToArray() is not { } written) continue;
            Patch(written, position - (int)_unflushed[i].Position, bytes);
            _unflushed[i] = _unflushed[i] with { Bytes = written };
        }
    }

    /// <summary>Removes everything from a position on, flushed or not.</summary>
    public void Truncate(int lengthBytes)
    {
        if (lengthBytes <= Unreadable?.Start.Value) Unreadable = null;
        if (lengthBytes < _length) Apply(new(lengthBytes, null), 0);
        for (var i = 0; i < _unflushed.Count; i++)
        {
            var (position, bytes) = _unflushed[i];
            var start = Math.Min(position, lengthBytes);
            _unflushed[i] = new(start, bytes?[..(int)Math.Min(bytes.Length, lengthBytes - start)]);
        }
    }

    public void Flush()
    {
        foreach (var change in _unflushed) Apply(change, change.Bytes?.Length ?? 0);
        _unflushed.Clear();
    }

    /// <summary>When Linux can't write pages back, it marks them as clean, so no later flush writes them.</summary>
    public void FailFlush() => _unflushed.Clear();

    /// <summary>Each unflushed write survives whole, torn, or not at all, in any mixture: the cache is written in no
    /// order.</summary>
    public void CutPower(Random? random)
    {
        foreach (var change in _unflushed)
        {
            if (random is null) break;
            var fate = random.Next(3);
            if (fate == 0) continue;
            Apply(change, fate == 1 ? change.Bytes?.Length ?? 0 : random.Next((change.Bytes?.Length ?? 0) + 1));
        }
        _unflushed.Clear();
    }

    /// <param name="position">Where the bytes begin, relative to the target. They may reach past both of its ends.</param>
    private static void Patch(Span<byte> target, int position, ReadOnlySpan<byte> bytes)
    {
        var start = Math.Max(position, 0);
        var end = Math.Min(position + bytes.Length, target.Length);
        if (start < end) bytes[(start - position)..(end - position)].CopyTo(target[start..]);
    }

    private void Apply(Change change, int count)
    {
        var end = (int)change.Position + count;
        if (change.Bytes is null)
        {
            if (end < _length) _bytes.AsSpan(end).Clear();
            Resize(end);
            return;
        }
        if (end > _length) Resize(end);
        change.Bytes.AsSpan(0, count).CopyTo(_bytes.AsSpan((int)change.Position));
    }

    private void Resize(int length)
    {
        if (length > _bytes.Length) Array.Resize(ref _bytes, Math.Max(length, 2 * _bytes.Length));
        _length = length;
    }

    /// <param name="Bytes"><c>null</c>: the file was truncated or extended to <paramref name="Position"/>.</param>
    private readonly record struct Change(long Position, byte[]? Bytes);
}
