namespace ActorBroker.Journal.Files;

/// <summary>The kinds of storage errors.</summary>
public enum LogStorageFailure
{
    /// <summary>
    /// The disk is full or a disk quota was exceeded. The log remains readable and becomes writable again when space is available.
    /// </summary>
    DiskFull,

    /// <summary>Reading or writing failed. The caller may retry.</summary>
    InputOutput,

    /// <summary>A file or directory is missing or inaccessible. The disk is healthy, and only the affected log is offline.</summary>
    Inaccessible,

    /// <summary>The process or the machine has too many open files, or is out of memory. The caller may retry.</summary>
    OutOfHandles,

    /// <summary>A file is corrupt.</summary>
    Corrupt,

    /// <summary>
    /// A flush failed, or the torn bytes of a failed write could not be truncated: the log is offline until it is reopened.
    /// </summary>
    Offline,

    /// <summary>The data directory belongs to another broker or cluster, is in use, or has a corrupt <c>meta.properties</c>.</summary>
    Directory,

    /// <summary>Another process, such as a backup tool, has the file open (Windows only). The operation can be retried.</summary>
    InUse,
}

/// <summary>Thrown for all log storage errors. The message explains what an administrator can do.</summary>
public sealed class LogStorageException : IOException
{
    public LogStorageException(LogStorageFailure failure, string path, string message, Exception? cause = null)
        : base(message, cause)
    {
        Failure = failure;
        Path = path;
    }

    public LogStorageFailure Failure { get; }

    /// <summary>The file or directory.</summary>
    public string Path { get; }

    /// <summary>Wraps an error of the operating system.</summary>
    internal static LogStorageException From(Exception cause, string path, string doing)
    {
        if (cause is LogStorageException known) return known;
        var failure = KindOf(cause);
        var advice = failure switch
        {
            LogStorageFailure.DiskFull => ". Free up disk space or reduce retention.",
            LogStorageFailure.Inaccessible =>
                ". Restore the file or the broker's access to it, then restart the broker. Lost files will then be repaired from other "
                + "replicas.",
            LogStorageFailure.OutOfHandles => ". Raise ulimit -n.",
            _ => "",
        };
        return new(failure, path, $"{doing} {path}: {cause.Message.TrimEnd('.')}{advice}", cause);
    }

    /// <summary>The kind of an error; for a failed flush, the kind of its cause.</summary>
    internal static LogStorageFailure KindOf(Exception failure) => failure switch
    {
        LogStorageException { Failure: LogStorageFailure.Offline, InnerException: { } cause } => KindOf(cause),
        LogStorageException known => known.Failure,
        FileNotFoundException or DirectoryNotFoundException or PathTooLongException or UnauthorizedAccessException =>
            LogStorageFailure.Inaccessible,
        FailedFlushException => LogStorageFailure.InputOutput, // Even on a full disk, because callers retry after that failure.
        IOException => SystemErrors.KindOf(failure.HResult),
        _ => LogStorageFailure.InputOutput,
    };

    /// <summary>Returns whether the whole disk is unusable. A disk is unusable if it fails to read, write or flush, or is read-only. It is
    /// usable if it is full, a single file is missing or damaged, or the process has too many open files.</summary>
    internal static bool IsOfDisk(Exception failure) => IsStorageError(failure) && KindOf(failure) == LogStorageFailure.InputOutput;

    /// <summary>Returns whether an error with a file directly in a data directory makes the whole directory unusable. A directory is also
    /// unusable if it is missing or the broker has no access.</summary>
    internal static bool IsOfDirectory(Exception failure) =>
        IsOfDisk(failure) || KindOf(failure) == LogStorageFailure.Inaccessible;

    /// <summary>Returns whether an error of a scrub makes the log unusable. A single missing file is repaired instead.</summary>
    internal static bool IsOfLog(Exception failure) => IsOfDisk(failure) || failure.GetBaseException() is DirectoryNotFoundException;

    internal static bool IsFailedFlush(Exception failure) => failure.GetBaseException() is FailedFlushException;

    internal static bool IsFull(Exception failure) => KindOf(failure) == LogStorageFailure.DiskFull;

    internal static bool IsInUse(Exception failure) => KindOf(failure) == LogStorageFailure.InUse;

    /// <summary>Returns whether the error comes from the operating system, and not from the broker's own logic.</summary>
    internal static bool IsStorageError(Exception exception) => exception is IOException or UnauthorizedAccessException;
}
