using System.Text;
using ActorBroker.Journal.Files;

namespace ActorBroker.Journal.Directories;

/// <summary>
/// Distinguishes a process crash from a machine crash, using a file that holds the <see cref="ILogFileSystem.BootId"/> of the last process
/// that has recovered all logs of a data directory. The class is thread-safe.
/// </summary>
internal sealed class BootMark
{
    public const string FileName = ".boot-id";

    private readonly ILogFileSystem _files;
    private readonly string _path;

    /// <summary>The id of this boot until it is written. It is null if the file has it, or if the system has no such id.</summary>
    private byte[]? _unwritten;

    public BootMark(ILogFileSystem files, string directory)
    {
        _files = files;
        _path = Path.Combine(directory, FileName);
        if (files.BootId is not { } id) return;
        var bytes = Encoding.UTF8.GetBytes(id);
        IsSameBoot = files.FileExists(_path) && WholeFile.ReadUnlessCorrupt(files, _path).AsSpan().SequenceEqual(bytes);
        _unwritten = IsSameBoot ? null : bytes;
    }

    /// <summary>True if the operating system has kept all writes since the logs were last recovered.</summary>
    public bool IsSameBoot { get; }

    /// <summary>Records this boot. No log may have a torn write of an earlier boot any more.</summary>
    public void Renew()
    {
        if (Interlocked.Exchange(ref _unwritten, null) is not { } bytes) return;
        try
        {
            WholeFile.Write(_files, _path, bytes, durable: false);
        }
        catch (IOException e) when (LogStorageException.IsFull(e))
        {
            // The broker must start on a full disk. The next process then assumes a power cut.
        }
    }
}
