namespace ActorBroker.Journal.Files;

/// <summary>Small files that are replaced as a whole: a reader finds either the old or the new content, also after a
/// crash.</summary>
internal static class WholeFile
{
    internal const string Temporary = ".tmp";

    /// <param name="durable">The method flushes the file and the folder before it returns.</param>
    public static void Write(ILogFileSystem files, string path, ReadOnlySpan<byte> content, bool durable)
    {
        using (var file = files.Open(path + Temporary, LogFileMode.CreateEmpty))
        {
            file.Write(content, 0);
            if (durable) FlushTemporary(file);
        }
        files.Rename(path + Temporary, path);
        if (durable) files.FlushDirectory(Path.GetDirectoryName(path)!);
    }

    /// <summary>Reads a file that can be rebuilt. A bad sector makes it empty, like any other corruption, instead of failing the
    /// disk.</summary>
    public static byte[] ReadUnlessCorrupt(ILogFileSystem files, string path)
    {
        using var file = files.Open(path, LogFileMode.ReadExisting);
        try
        {
            return ReadAll(file);
        }
        catch (IOException e) when (LogStorageException.IsOfDisk(e))
        {
            return [];
        }
    }

    public static byte[] Read(ILogFileSystem files, string path)
    {
        using var file = files.Open(path, LogFileMode.ReadExisting);
        return ReadAll(file);
    }

    /// <summary>A retry writes a new file, so here a flush that finds no space loses nothing and counts as an ordinary full disk.</summary>
    private static void FlushTemporary(ILogFile file)
    {
        try
        {
            file.Flush();
        }
        catch (FailedFlushException e) when (SystemErrors.KindOf(e.HResult) == LogStorageFailure.DiskFull)
        {
            throw new IOException(e.Message, e.HResult);
        }
    }

    private static byte[] ReadAll(ILogFile file)
    {
        var bytes = new byte[file.LengthBytes];
        return bytes.AsSpan(0, file.Read(bytes, 0)).ToArray();
    }
}
