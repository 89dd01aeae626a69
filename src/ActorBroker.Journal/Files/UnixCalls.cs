using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Journal.Files;

/// <summary>System calls that .NET does not have: flush a folder, write a part of a file back, read only from the page cache, check what
/// the page cache has, and read the limit of open files.</summary>
internal static unsafe partial class UnixCalls
{
    private const int ReadOnlyCloseOnExec = 0x80000;
    private const uint SyncFileRangeWrite = 2;
    private const uint SyncFileRangeWriteAndWait = 7;
    private const int ReadWithoutWaiting = 8;
    private const int NotPermitted = 1;
    private const int WouldWait = 11;
    private const int NoSuchCall = 38;
    private const int NotSupported = 95;
    private const int SetStatusFlags = 4;
    private const int FullSyncOfMacOS = 51;
    private const int DirectOfX64 = 0x4000;
    private const int DirectOfArm64 = 0x10000;
    private const int OpenFilesOfLinux = 7;
    private const int OpenFilesOfMacOS = 8;

    /// <summary>The kernel reads ahead at least this many bytes by default, so gaps in the page cache are seldom smaller.</summary>
    private const int SampleDistance = 128 << 10;

    /// <summary>The calls with positions are declared for 64 bits.</summary>
    private static bool IsLinux64 => OperatingSystem.IsLinux() && Environment.Is64BitProcess;

    public static void FlushDirectory(string path)
    {
        var descriptor = Open(path, OperatingSystem.IsLinux() ? ReadOnlyCloseOnExec : 0);
        if (descriptor < 0) throw Failed("open", path);
        try
        {
            // On macOS, fsync leaves the changes in the drive's cache. Not every file system there supports the stronger call.
            if (OperatingSystem.IsMacOS() && FileControl(descriptor, FullSyncOfMacOS) == 0) return;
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

    /// <summary>Returns when the disk has received the bytes. Does nothing if the system lacks the call.</summary>
    /// <exception cref="IOException">The kernel reports a failed write only once, so the next flush may succeed nevertheless.</exception>
    public static void WriteBack(SafeFileHandle file, string path, long position, long count)
    {
        if (!IsLinux64 || SyncFileRange(file, position, count, SyncFileRangeWriteAndWait) == 0) return;
        if (Marshal.GetLastPInvokeError() is not (NoSuchCall or NotSupported or NotPermitted)) throw Failed("sync_file_range", path);
    }

    /// <summary>Reads the bytes from the position on that are in the page cache.</summary>
    /// <param name="count">The number of bytes. With 0, only an ordinary read can tell the file's end from an error.</param>
    public static CachedRead ReadCached(SafeFileHandle file, Span<byte> buffer, long position, out int count)
    {
        count = 0;
        if (!IsLinux64) return CachedRead.Unsupported;
        try
        {
            fixed (byte* into = buffer)
            {
                var vector = new Vector { Base = into, Length = (nuint)buffer.Length };
                var read = (int)PReadV2(file, &vector, 1, position, ReadWithoutWaiting);
                count = Math.Max(read, 0);
                if (read >= 0) return CachedRead.Done;
                return Marshal.GetLastPInvokeError() == WouldWait ? CachedRead.Missing : CachedRead.Unsupported;
            }
        }
        catch (EntryPointNotFoundException)
        {
            return CachedRead.Unsupported; // The C library lacks the call.
        }
    }

    /// <summary>Returns whether samples of the bytes are in the page cache, and also true if the system can't tell.</summary>
    /// <remarks><c>mincore</c> would answer for each page, but its mapping made warm fetches a third slower.</remarks>
    public static bool IsInMemory(SafeFileHandle file, long position, int count)
    {
        Span<byte> sample = stackalloc byte[1];
        for (var at = 0L; at < count + (long)SampleDistance - 1; at += SampleDistance)
            if (ReadCached(file, sample, position + Math.Min(at, count - 1), out _) is not CachedRead.Done and var outcome)
                return outcome == CachedRead.Unsupported;
        return true;
    }

    /// <summary>Makes reads of this handle bypass the page cache (<c>O_DIRECT</c>). They must then be aligned.</summary>
    /// <returns>False if the system or the file system can't do that.</returns>
    public static bool TryBypassCache(SafeFileHandle file)
    {
        var direct = RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 => DirectOfX64,
            Architecture.Arm64 => DirectOfArm64,
            _ => 0,
        };
        return IsLinux64 && direct != 0 && FileControl(file, SetStatusFlags, direct) == 0;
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

    [LibraryImport("libc", EntryPoint = "fcntl")]
    private static partial int FileControl(SafeFileHandle file, int command, int argument);

    [LibraryImport("libc", EntryPoint = "fcntl")]
    private static partial int FileControl(int descriptor, int command);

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

/// <summary>The outcome of <see cref="UnixCalls.ReadCached"/>.</summary>
internal enum CachedRead
{
    Done,

    /// <summary>The first byte is not in the page cache.</summary>
    Missing,

    /// <summary>The system or the file system has no such read, or the read has failed.</summary>
    Unsupported,
}
