using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Journal.Files;

/// <summary>System calls that .NET does not have: open a folder, read only from the page cache, check what the page cache has, and read
/// the limit of open files.</summary>
internal static unsafe partial class UnixCalls
{
    private const int ReadOnlyCloseOnExec = 0x80000;
    private const int ReadWithoutWaiting = 8;
    private const int WouldWait = 11;
    private const int SetStatusFlags = 4;
    private const int DirectOfX64 = 0x4000;
    private const int DirectOfArm64 = 0x10000;
    private const int OpenFilesOfLinux = 7;
    private const int OpenFilesOfMacOS = 8;

    /// <summary>The kernel reads ahead at least this many bytes by default, so gaps in the page cache are seldom smaller.</summary>
    private const int SampleDistance = 128 << 10;

    /// <summary>The calls with positions are declared for 64 bits.</summary>
    public static bool IsLinux64 => OperatingSystem.IsLinux() && Environment.Is64BitProcess;

    public static SafeFileHandle OpenDirectory(string path)
    {
        var descriptor = Open(path, OperatingSystem.IsLinux() ? ReadOnlyCloseOnExec : 0);
        return descriptor < 0 ? throw Failed("open", path) : new(descriptor, ownsHandle: true);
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

    [LibraryImport("libc", EntryPoint = "preadv2", SetLastError = true)]
    private static partial nint PReadV2(SafeFileHandle file, Vector* vectors, int count, long offset, int flags);

    [LibraryImport("libc", EntryPoint = "fcntl")]
    private static partial int FileControl(SafeFileHandle file, int command, int argument);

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
