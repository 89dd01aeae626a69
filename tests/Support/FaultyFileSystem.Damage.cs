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

    /// <summary>Changes files durably. The changes need no free space, and don't trigger a pending power failure.</summary>
    public void Tamper(Action<ILogFileSystem> change)
    {
        var freeBytes = FreeBytes;
        var powerFails = PowerFails;
        FreeBytes = long.MaxValue;
        PowerFails = null;
        change(this);
        Sync();
        FreeBytes = freeBytes;
        PowerFails = powerFails;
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
        lock (_gate) return DurableFileAt(path).Unreadable;
    }

    private DurableFile DurableFileAt(string path) => _durableFiles[_disk.Open(path, LogFileMode.OpenExisting)];
}
