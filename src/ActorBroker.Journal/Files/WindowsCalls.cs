using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Journal.Files;

/// <summary>The Win32 file operations that .NET does not expose.</summary>
[SupportedOSPlatform("windows")]
internal static partial class WindowsCalls
{
    private const uint GenericRead = 0x8000_0000;
    private const uint GenericWrite = 0x4000_0000;
    private const uint BackupSemantics = 0x0200_0000;
    private const int InvalidFunction = 1;
    private const int AccessDenied = 5;
    private const int NotSupported = 50;

    /// <summary>Opens a directory in order to flush it.</summary>
    /// <returns>An invalid handle if the file system does not support that.</returns>
    public static SafeFileHandle OpenDirectory(string path) => SharingViolations.RetryOpen(path, () => OpenDirectoryOnce(path));

    /// <summary>Returns whether the error means that the file system can't flush directories.</summary>
    public static bool IsUnsupported(int error) => error is InvalidFunction or AccessDenied or NotSupported;

    /// <summary>Unlike <see cref="DriveInfo"/>, this supports network shares and volumes that are mounted in a directory.</summary>
    public static DiskSpace SpaceOf(string directory) => GetDiskFreeSpace($@"{LongPath(directory)}\", out var usable, out var total, out _)
        ? new(total, usable)
        : throw Failed(directory, Marshal.GetLastPInvokeError());

    /// <summary>Opens a second, independent handle for reading and writing.</summary>
    /// <returns>Null if that fails. The first handle can do the same work.</returns>
    public static SafeFileHandle? TryReopen(SafeFileHandle file) =>
        ReOpenFile(file, GenericRead | GenericWrite, FileShare.ReadWrite | FileShare.Delete, 0) is { IsInvalid: false } second
            ? second
            : null;

    private static SafeFileHandle OpenDirectoryOnce(string path)
    {
        var handle = CreateFile(
            $@"{LongPath(path)}\", GenericWrite, FileShare.ReadWrite | FileShare.Delete, 0, FileMode.Open, BackupSemantics, 0);
        var error = Marshal.GetLastPInvokeError();
        return handle.IsInvalid && !IsUnsupported(error) ? throw Failed(path, error) : handle;
    }

    /// <summary>Adds the prefix that lifts the limit of 260 characters, which a topic name alone can nearly reach.</summary>
    private static string LongPath(string path) => Path.GetFullPath(path).TrimEnd('\\') switch
    {
        ['\\', '\\', '?' or '.', '\\', ..] and var device => device,
        ['\\', '\\', .. var share] => $@"\\?\UNC\{share}",
        var local => $@"\\?\{local}",
    };

    private static IOException Failed(string path, int error) =>
        new($"{Marshal.GetPInvokeErrorMessage(error)} : '{path}'", SystemErrors.HResultOfWin32(error));

    [LibraryImport("kernel32", EntryPoint = "CreateFileW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    private static partial SafeFileHandle CreateFile(
        string path, uint access, FileShare share, nint security, FileMode mode, uint flags, nint template);

    [LibraryImport("kernel32")]
    private static partial SafeFileHandle ReOpenFile(SafeFileHandle file, uint access, FileShare share, uint flags);

    [LibraryImport("kernel32", EntryPoint = "GetDiskFreeSpaceExW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool GetDiskFreeSpace(string directory, out long usableBytes, out long totalBytes, out long freeBytes);
}
