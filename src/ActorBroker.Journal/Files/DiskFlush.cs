using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Journal.Files;

/// <summary>The only code that asks the operating system to make writes durable.</summary>
/// <remarks>.NET's own flush methods are banned, because they report success after <c>fsync</c> has failed.</remarks>
internal static partial class DiskFlush
{
    private const int NotPermitted = 1;
    private const int Interrupted = 4;
    private const int InvalidArgument = 22;
    private const int NotForThisDevice = 25;
    private const int NoSuchCallOfLinux = 38;
    private const int NotSupportedOfMacOS = 45;
    private const int NotSupportedOfLinux = 95;
    private const int FullSyncOfMacOS = 51;
    private const int DontNeed = 4;
    private const uint SyncFileRangeWrite = 2;
    private const uint SyncFileRangeWriteAndWait = 7;

    /// <summary>Returns when the file's content and length survive a power cut.</summary>
    /// <exception cref="FailedFlushException">The bytes written since the last flush may be lost.</exception>
    public static void FlushFile(SafeFileHandle file, string path)
    {
        if (OperatingSystem.IsWindows())
        {
            if (!FlushFileBuffers(file)) throw Failed(path, Marshal.GetLastPInvokeError());
            return;
        }
        var error = OperatingSystem.IsLinux() ? ErrorOf(file, FDataSync) : SyncWithMetadata(file);
        if (error == 0) return;
        EvictCleanPages(file);
        throw Failed(path, error);
    }

    /// <summary>Returns when the new, renamed and deleted names in a directory survive a power cut. On Windows, it does nothing if the file
    /// system can't flush directories, as on some network shares.</summary>
    /// <exception cref="FailedFlushException">The changes since the last flush may be lost.</exception>
    /// <exception cref="IOException">The directory can't be opened.</exception>
    public static void FlushDirectory(string path)
    {
        using var directory = OperatingSystem.IsWindows() ? WindowsCalls.OpenDirectory(path) : UnixCalls.OpenDirectory(path);
        if (OperatingSystem.IsWindows())
        {
            if (directory.IsInvalid || FlushFileBuffers(directory)) return;
            var win32Error = Marshal.GetLastPInvokeError();
            if (!WindowsCalls.IsUnsupported(win32Error)) throw Failed(path, win32Error);
        }
        else if (SyncWithMetadata(directory) is not 0 and var error) throw Failed(path, error);
    }

    /// <summary>Gives the kernel only a hint. It waits for no write, so it leaves their errors to the next flush.</summary>
    public static void StartWriteBack(SafeFileHandle file)
    {
        if (UnixCalls.IsLinux64) _ = SyncFileRange(file, 0, 0, SyncFileRangeWrite);
    }

    /// <summary>Returns when the disk has received the bytes. Does nothing if the system lacks the call.</summary>
    /// <exception cref="FailedFlushException">The kernel reports a failed write only once, so the next flush would succeed.</exception>
    public static void WriteBack(SafeFileHandle file, string path, long position, long count)
    {
        if (!UnixCalls.IsLinux64) return;
        var error = ErrorOf((file, position, count), static at => SyncFileRange(at.file, at.position, at.count, SyncFileRangeWriteAndWait));
        if (error is 0 or NoSuchCallOfLinux or NotSupportedOfLinux or NotPermitted) return;
        EvictCleanPages(file);
        throw Failed(path, error);
    }

    /// <summary>Linux keeps the pages that it has failed to write, and marks them as clean. Recovery, even in the next process, would read
    /// them from the cache and flush them without effect. After the eviction, it reads what the disk really holds.</summary>
    private static void EvictCleanPages(SafeFileHandle file)
    {
        if (UnixCalls.IsLinux64) _ = Advise(file, 0, 0, DontNeed); // The caller reports the flush's error in any case.
    }

    /// <summary>On macOS, <c>fsync</c> leaves the changes in the drive's cache. It replaces the stronger call only on a file system that
    /// lacks that call, and never after an I/O error.</summary>
    private static int SyncWithMetadata(SafeFileHandle file)
    {
        if (!OperatingSystem.IsMacOS()) return ErrorOf(file, FSync);
        var error = ErrorOf(file, static handle => FileControl(handle, FullSyncOfMacOS));
        return error is NotSupportedOfMacOS or InvalidArgument or NotForThisDevice ? ErrorOf(file, FSync) : error;
    }

    /// <summary>Repeats a call only if a signal has interrupted it. Such a call has not reported the outcome of any write.</summary>
    /// <returns>The call's <c>errno</c>, or 0 if it succeeded.</returns>
    private static int ErrorOf<T>(T argument, Func<T, int> call)
    {
        while (call(argument) < 0)
            if (Marshal.GetLastPInvokeError() is not Interrupted and var error) return error;
        return 0;
    }

    private static FailedFlushException Failed(string path, int error) => new(
        $"Failed to flush '{path}' to disk: {Marshal.GetPInvokeErrorMessage(error)}",
        OperatingSystem.IsWindows() ? SystemErrors.HResultOfWin32(error) : error);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int FDataSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int FSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int FileControl(SafeFileHandle file, int command);

    [LibraryImport("libc", EntryPoint = "sync_file_range", SetLastError = true)]
    private static partial int SyncFileRange(SafeFileHandle file, long offset, long count, uint flags);

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(SafeFileHandle file, long offset, long length, int advice);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool FlushFileBuffers(SafeFileHandle file);
}

/// <summary>The operating system has failed a flush. It may have discarded the writes, so a second flush would prove nothing: they count
/// as lost until they are written again.</summary>
internal sealed class FailedFlushException(string message, int hResult) : IOException(message, hResult);
