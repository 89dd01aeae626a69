using ActorBroker.Journal.Files;

namespace ActorBroker.Tests.Support;

/// <summary>Changes that happen to a disk without any call from the process that uses it.</summary>
internal sealed partial class FaultyFileSystem
{
    /// <summary>Makes all cached changes durable, as the operating system may do at any time.</summary>
    public void Sync()
    {
        lock (_gate) _durable?.Sync();
    }

    /// <summary>Replaces bytes within a file, in the cache and on the disk. Unflushed bytes stay unflushed.</summary>
    public void Overwrite(string path, int position, ReadOnlySpan<byte> bytes)
    {
        lock (_gate)
        {
            var file = _disk.Open(path, LogFileMode.OpenExisting);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(position + bytes.Length, file.LengthBytes);
            file.Write(bytes, position);
            _durableFiles[file].Overwrite(position, bytes);
        }
    }

    /// <summary>Shortens a file, in the cache and on the disk. Unflushed bytes stay unflushed.</summary>
    public void Truncate(string path, int lengthBytes)
    {
        lock (_gate)
        {
            var file = _disk.Open(path, LogFileMode.OpenExisting);
            file.SetLength(lengthBytes);
            _durableFiles[file].Truncate(lengthBytes);
        }
    }

    /// <summary>Removes a file as if it had never been there.</summary>
    public void Lose(string path)
    {
        lock (_gate)
        {
            Forget(FileAt(path));
            _disk.DeleteFile(path);
            _durable?.Replace(path);
        }
    }

    /// <summary>Puts a durable file and its folders on the disk. That needs no free space, and flushes nothing else.</summary>
    public void Restore(string path, ReadOnlySpan<byte> bytes)
    {
        lock (_gate)
        {
            Lose(path);
            _disk.CreateDirectory(Path.GetDirectoryName(path)!); // A file is in a folder.
            var file = _disk.Open(path, LogFileMode.OpenOrCreate);
            file.Write(bytes, 0);
            var durable = new DurableFile(bytes);
            _durableFiles[file] = durable;
            _durable?.Restore(path, durable);
        }
    }

    /// <summary>Returns the files that the next power cut is certain to leave, with their flushed bytes.</summary>
    public Dictionary<string, byte[]> FlushedFiles()
    {
        lock (_gate)
        {
            var durable = _atPowerFailure ?? _durable ?? throw new InvalidOperationException("Only a disk in memory loses power.");
            return durable.Files.ToDictionary(file => file.Key, file => file.Value.Bytes.ToArray());
        }
    }

    /// <summary>Makes each read that touches a range of a file fail with EIO, also after a power cut or a rename. The error ends when
    /// the file is replaced, or truncated before the range.</summary>
    public void MakeUnreadable(string path, Range range)
    {
        lock (_gate) DurableFileAt(path).Unreadable = range;
    }

    /// <returns>Null if the whole file is readable.</returns>
    public Range? UnreadableRangeOf(string path)
    {
        lock (_gate) return _durable is null ? null : DurableFileAt(path).Unreadable;
    }

    private DurableFile DurableFileAt(string path) => _durableFiles[_disk.Open(path, LogFileMode.OpenExisting)];
}
