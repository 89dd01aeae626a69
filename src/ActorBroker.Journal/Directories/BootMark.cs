using System.Text;
using ActorBroker.Journal.Files;

namespace ActorBroker.Journal.Directories;

/// <summary>Tells the crash of a process from that of the machine, by a file with the <see cref="ILogFileSystem.BootId"/> of the last
/// process that has used a data directory.</summary>
internal static class BootMark
{
    public const string FileName = ".boot-id";

    /// <summary>Records the present boot.</summary>
    /// <returns>True if the last process ran in the same boot, so the operating system has kept all of its writes.</returns>
    public static bool Renew(ILogFileSystem files, string directory)
    {
        if (files.BootId is not { } id) return false;
        var path = Path.Combine(directory, FileName);
        var bytes = Encoding.UTF8.GetBytes(id);
        if (files.FileExists(path) && WholeFile.ReadUnlessCorrupt(files, path).AsSpan().SequenceEqual(bytes)) return true;
        try
        {
            WholeFile.Write(files, path, bytes, durable: false);
        }
        catch (IOException e) when (LogStorageException.IsFull(e))
        {
            // The broker must start on a full disk. The next process then assumes a power cut.
        }
        return false;
    }
}
