using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Journal.Files;

/// <summary>System calls that .NET does not have: flush a folder, start to write a file back without waiting, check whether a
/// byte is in the page cache, and read the limit of open files.</summary>
internal static unsafe partial class UnixCalls
{
    private const int ReadOnlyCloseOnExec = 0x80000;
    private const uint SyncFileRangeWrite = 2;
    private const int ReadWithoutWaiting = 8;
    private const int WouldWait = 11;
    private const int OpenFilesOfLinux = 7;
    private const int OpenFilesOfMacOS = 8;

    /// <summary>Does nothing on Windows, where a flush of the file includes its name.</summary>
    public static void FlushDirectory(string path)
    {
        if (OperatingSystem.IsWindows()) return;
        var descriptor = Open(path, OperatingSystem.IsLinux() ? ReadOnlyCloseOnExec : 0);
        if (descriptor < 0) throw Failed("open", path);
        try
        {
            if (FSync(descriptor) != 0) throw Failed("fsync", path);
        }
        finally
        {
            _ = Close(descriptor);
        }
    }

    /// <summary>Gives the kernel only a hint. The next flush reports errors.</summary>
    public static void StartWriteback(SafeFileHandle file)
    {
        if (!OperatingSystem.IsLinux()) return;
        _ = SyncFileRange(file, 0, 0, SyncFileRangeWrite);
    }

    /// <summary>Returns whether the byte is in the page cache, and also true if the system does not support the call.</summary>
    public static bool IsInMemory(SafeFileHandle file, long position)
    {
        if (!OperatingSystem.IsLinux()) return true;
        byte into;
        var vector = new Vector { Base = &into, Length = 1 };
        try
        {
            return PReadV2(file, &vector, 1, position, ReadWithoutWaiting) >= 0 || Marshal.GetLastPInvokeError() != WouldWait;
        }
        catch (EntryPointNotFoundException)
        {
            return true; // The C library lacks the call.
        }
    }

    /// <summary>Returns the process's soft limit (<c>ulimit -n</c>), or <see cref="int.MaxValue"/> if there is none.</summary>
    public static int MaxOpenFiles()
    {
        if (OperatingSystem.IsWindows()) return int.MaxValue;
        var resource = OperatingSystem.IsMacOS() ? OpenFilesOfMacOS : OpenFilesOfLinux;
        return GetResourceLimit(resource, out var limit) == 0 ? (int)Math.Min(limit.Soft, int.MaxValue) : int.MaxValue;
    }

    private static IOException Failed(string call, string path)
    {
        var error = Marshal.GetLastPInvokeError();
        return new IOException($"{call} {path}: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int FSync(int descriptor);

    [LibraryImport("libc", EntryPoint = "close", SetLastError = true)]
    private static partial int Close(int descriptor);

    [LibraryImport("libc", EntryPoint = "sync_file_range", SetLastError = true)]
    private static partial int SyncFileRange(SafeFileHandle file, long offset, long count, uint flags);

    [LibraryImport("libc", EntryPoint = "preadv2", SetLastError = true)]
    private static partial nint PReadV2(SafeFileHandle file, Vector* vectors, int count, long offset, int flags);

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetResourceLimit(int resource, out ResourceLimit limit);

    [StructLayout(LayoutKind.Sequential)]
    private struct ResourceLimit
    {
        public nuint Soft;
        public nuint Hard;
    }

    [StructLayout(LayoutKind.Sequential)]
    private struct Vector
    {
        public void* Base;
        public nuint Length;
    }
}
