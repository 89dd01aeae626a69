using ActorBroker.Journal.Files;

namespace ActorBroker.Journal.Directories;

/// <summary>
/// Detects when a data directory is full, and maintains a file that reserves space for that situation. Freeing space itself takes space:
/// the controller journal must record the topic deletion or retention change, and retention writes checkpoints.
/// </summary>
/// <remarks>When the disk is full, the file is deleted. Replicas write no records while <see cref="IsFull"/>, so the room stays for the
/// other files. The directory is full until twice the reserve could be written. Any thread may use this class, but only one at a time may
/// call the methods that use the disk.</remarks>
internal sealed class DiskReserve(ILogFileSystem files, string directory)
{
    public const string FileName = ".reserve";

    private const int MaxBytes = 4 << 20;

    /// <summary>The reserve on a disk of unknown size, where it only shows whether a write succeeds.</summary>
    private const int MinBytes = 4 << 10;

    /// <summary>The reserve is at most this fraction of the disk. The disk is full if it has less than this fraction of the reserve,
    /// because some file systems refuse writes before their last block.</summary>
    private const int Fraction = 16;

    private readonly string _path = Path.Combine(directory, FileName);
    private int _changes;
    private bool _isWritten;

    public bool IsFull => Changes % 2 == 1;

    /// <summary>How often <see cref="IsFull"/> has changed.</summary>
    public int Changes => Volatile.Read(ref _changes);

    /// <summary>A write has failed for lack of space. This does not use the disk; the next <see cref="Check"/> deletes the file.</summary>
    public void SetFull() => Interlocked.Or(ref _changes, 1);

    /// <summary>Deletes the file if the disk is full.</summary>
    public void ReleaseIfFull() => ReleaseIfFull(Space());

    /// <summary>Deletes the file if the disk is full, and writes it when there is room.</summary>
    public void Check()
    {
        var space = Space();
        ReleaseIfFull(space);
        if (_isWritten) return;
        var bytes = BytesOf(space);
        if ((space.TotalBytes > 0 && space.UsableBytes < 2 * bytes) || !TryWrite(bytes))
        {
            SetFull();
            Release();
            return;
        }
        _isWritten = true;
        if (IsFull) Interlocked.Increment(ref _changes);
    }

    private static int BytesOf(DiskSpace space) => (int)Math.Clamp(space.TotalBytes / Fraction, MinBytes, MaxBytes);

    private void ReleaseIfFull(DiskSpace space)
    {
        if (space.TotalBytes > 0 && space.UsableBytes < BytesOf(space) / Fraction) SetFull();
        if (IsFull) Release();
    }

    private void Release()
    {
        _isWritten = false;
        files.DeleteFile(_path);
    }

    /// <summary>The free space of a disk does not show a quota, so only a write proves that there is room.</summary>
    private bool TryWrite(int bytes)
    {
        try
        {
            using var file = files.Open(_path, LogFileMode.OpenOrCreate);
            if (file.LengthBytes == bytes) return true; // An earlier process has written the file.
            var content = new byte[bytes];
            new Random(0).NextBytes(content); // A file system that compresses would need no room for zeros.
            file.Write(content, 0);
            file.Write(content, bytes);
            file.SetLength(bytes);
            return true;
        }
        catch (Exception e) when (LogStorageException.IsFull(e))
        {
            return false;
        }
    }

    private DiskSpace Space() => DiskSpace.Of(files, directory);
}
