namespace ActorBroker.Journal.Files;

/// <summary>Retries file operations that Windows rejects while another process, such as a virus scanner, has the file open.</summary>
internal static class SharingViolations
{
    private const int AccessDenied = 5;
    private const int DirectoryNotEmpty = 145;

    /// <summary>The delays double up to this one, so a call waits for about a quarter of a second in total. That outlasts a scanner;
    /// callers retry later if a backup keeps the file for longer.</summary>
    private const int MaxDelayMs = 128;

    /// <summary>Opens a file.</summary>
    /// <exception cref="LogStorageException">The file is still <see cref="LogStorageFailure.InUse"/>.</exception>
    public static T RetryOpen<T>(string path, Func<T> open) => Retry(path, open, LogStorageException.IsInUse);

    /// <summary>Renames or deletes a file or directory.</summary>
    /// <remarks>Windows reports an open rename target, or an open file in a renamed directory, as "access denied".</remarks>
    /// <exception cref="LogStorageException">The file is still <see cref="LogStorageFailure.InUse"/>.</exception>
    public static void RetryChange(string path, Action change) => Retry(
        path,
        () =>
        {
            change();
            return true;
        },
        static e => LogStorageException.IsInUse(e) || e.HResult == SystemErrors.HResultOfWin32(AccessDenied)
            || e.HResult == SystemErrors.HResultOfWin32(DirectoryNotEmpty));

    public static LogStorageException InUse(string path, Exception? cause = null) => new(
        LogStorageFailure.InUse,
        path,
        $"'{path}' is in use by another process or is write-protected. Exclude the data directory from virus scans and file backups.",
        cause);

    private static T Retry<T>(string path, Func<T> operation, Predicate<Exception> isInUse)
    {
        for (var delayMs = 1; ; delayMs *= 2)
        {
            try
            {
                return operation();
            }
            catch (Exception e) when (OperatingSystem.IsWindows() && isInUse(e))
            {
                if (delayMs > MaxDelayMs) throw InUse(path, e);
            }
#pragma warning disable RS0030 // The simulation replaces the physical file system, so it never runs this code.
            Thread.Sleep(delayMs);
#pragma warning restore RS0030
        }
    }
}
