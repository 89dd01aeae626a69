namespace ActorBroker.Journal.Files;

internal static class BatchReads
{
    /// <summary>Reads from a segment or its indexes. A read error counts as corruption, not as a failure of the disk: a bad sector is
    /// repaired from another replica, and a disk that has failed also fails its next write.</summary>
    /// <exception cref="LogStorageException">The bytes can't be read.</exception>
    public static int ReadBatches(this ILogFile file, Span<byte> buffer, long position)
    {
        try
        {
            return file.Read(buffer, position);
        }
        catch (IOException e) when (LogStorageException.IsOfDisk(e))
        {
            throw new LogStorageException(
                LogStorageFailure.Corrupt, $"{file}", $"Failed to read a segment at position {position}: {e.Message}", e);
        }
    }
}
