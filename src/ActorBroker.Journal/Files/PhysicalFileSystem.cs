using ActorBroker.Protocol.Files;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Journal.Files;

/// <summary>The operating system's files.</summary>
internal sealed class PhysicalFileSystem : ILogFileSystem
{
    // These errno values are the same on Linux and macOS.
    private const int InputOutputError = 5;
    private const int NoSuchDevice = 19;
    private const int ReadOnlyDisk = 30;

    private const long LargeFileBytes = 16 << 20;

    private const string BootIdOfLinux = "/proc/sys/kernel/random/boot_id";

    public static readonly PhysicalFileSystem Instance = new();

    private static readonly Lazy<string?> CurrentBoot = new(static () =>
    {
        try
        {
            return OperatingSystem.IsLinux() ? TextInput.ReadFile(BootIdOfLinux) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null; // A sandbox hides the file.
        }
    });

    public string? BootId => CurrentBoot.Value;

    /// <summary>True if only the owner may use new files and folders.</summary>
    private bool IsPrivate { get; init; } = true;

    public ILogFileSystem Shared => new PhysicalFileSystem { IsPrivate = false };

    public ILogFileSystem MakePrivate(string folder)
    {
        if (new DirectoryInfo(folder) is { Exists: true } found)
            foreach (var entry in found.EnumerateFileSystemInfos("*", SearchOption.AllDirectories).Prepend(found))
                OwnerOnly.TryRestrict(entry.FullName); // A disk without permissions must still work.
        return Instance;
    }

    public bool TryRestrict(string folder) => !IsPrivate || OwnerOnly.TryRestrict(folder);

    public ILogFile Open(string path, LogFileMode mode)
    {
        if (IsPrivate && mode is LogFileMode.OpenOrCreate or LogFileMode.CreateEmpty) CreatePrivate(path);
        return OpenFile(path, mode);
    }

    private static void CreatePrivate(string path)
    {
        if (!OperatingSystem.IsWindows() && !File.Exists(path)) OwnerOnly.OpenForWriting(path, FileMode.OpenOrCreate).Dispose();
    }

    private static ILogFile OpenFile(string path, LogFileMode mode)
    {
        var handle = SharingViolations.RetryOpen(path, () => OpenHandle(path, mode));
        if (OperatingSystem.IsWindows() && mode == LogFileMode.OpenExisting)
            return new PhysicalFile(path, handle, new(), WindowsCalls.TryReopen(handle));
        var isUncached = mode == LogFileMode.ReadUncached && UnixCalls.TryBypassCache(handle);
        return isUncached ? new UncachedFile(path, handle) : new PhysicalFile(path, handle, OperatingSystem.IsLinux() ? null : new());
    }

    private static SafeFileHandle OpenHandle(string path, LogFileMode mode) => File.OpenHandle(
        path,
        mode switch
        {
            LogFileMode.OpenOrCreate => FileMode.OpenOrCreate,
            LogFileMode.CreateEmpty => FileMode.Create,
            _ => FileMode.Open,
        },
        mode is LogFileMode.ReadExisting or LogFileMode.ReadUncached ? FileAccess.Read : FileAccess.ReadWrite,
        FileShare.ReadWrite | FileShare.Delete);

    public bool FileExists(string path) => File.Exists(path);

    public bool DirectoryExists(string path) => Directory.Exists(path);

    public void CreateDirectory(string path)
    {
        if (IsPrivate) OwnerOnly.CreateDirectory(path);
        else Directory.CreateDirectory(path);
    }

    public IReadOnlyList<LogFileInfo> List(string directory)
    {
        var found = new List<LogFileInfo>();
        foreach (var entry in new DirectoryInfo(directory).EnumerateFileSystemInfos())
            if (InfoOf(entry) is { } info) found.Add(info);
        return found;
    }

    public IEnumerable<string> FileNames(string directory) => Directory.EnumerateFiles(directory).Select(path => Path.GetFileName(path));

    /// <returns>Null if another thread has renamed or removed the file since the folder was read.</returns>
    private static LogFileInfo? InfoOf(FileSystemInfo entry)
    {
        try
        {
            // NTFS updates the directory entry of a file that is being written only when the file is closed.
            if (OperatingSystem.IsWindows()) entry.Refresh();
            var lengthBytes = entry is FileInfo file ? file.Length : 0;
            var lastWriteMs = new DateTimeOffset(entry.LastWriteTimeUtc).ToUnixTimeMilliseconds();
            return new(entry.Name, entry is DirectoryInfo, lengthBytes, lastWriteMs);
        }
        catch (FileNotFoundException) // FileInfo.Exists would also hide a file that the disk fails to read.
        {
            return null;
        }
    }

    public void Rename(string from, string to) => SharingViolations.RetryChange(to, () => File.Move(from, to, overwrite: true));

    public void RenameDirectory(string from, string to) => SharingViolations.RetryChange(from, () => Directory.Move(from, to));

    /// <summary>Removes the file's name. Freeing the blocks of a segment of 1 GB takes up to half a second, in which its partition could
    /// not append. So another thread closes the file last, and then they are freed.</summary>
    public void DeleteFile(string path)
    {
        var file = new FileInfo(path);
        // Some Windows file systems keep the name until the last handle is closed.
        if (OperatingSystem.IsWindows() || !file.Exists || file.Length < LargeFileBytes)
        {
            SharingViolations.RetryChange(path, file.Delete);
            return;
        }
        var handle = TryOpen(path);
        File.Delete(path);
        if (handle is not null) new Thread(handle.Dispose) { IsBackground = true, Name = "file deletion" }.Start();
    }

    /// <returns>Null if the process has no file handle left. Deleting works nevertheless.</returns>
    private static SafeFileHandle? TryOpen(string path)
    {
        try
        {
            return File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
        }
        catch (IOException)
        {
            return null;
        }
    }

    public void DeleteDirectory(string path) => SharingViolations.RetryChange(path, () => Directory.Delete(path, recursive: true));

    public void DeleteEmptyDirectory(string path)
    {
        if (!Directory.EnumerateFileSystemEntries(path).Any()) SharingViolations.RetryChange(path, () => Directory.Delete(path));
    }

    public void FlushDirectory(string path) => DiskFlush.FlushDirectory(path);

    public DiskSpace SpaceOf(string directory)
    {
        if (OperatingSystem.IsWindows()) return WindowsCalls.SpaceOf(directory);
        var drive = new DriveInfo(Path.GetFullPath(directory));
        return new DiskSpace(drive.TotalSize, drive.AvailableFreeSpace);
    }

    public IDisposable? TryLock(string path) => SharingViolations.RetryOpen(path, () => TryLockOnce(path));

    private FileStream? TryLockOnce(string path)
    {
        try
        {
            if (IsPrivate) CreatePrivate(path);
            // On Unix FileShare.None is an advisory flock, which ends with the process.
            return new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None, bufferSize: 0);
        }
        catch (IOException e) when (e is not (FileNotFoundException or DirectoryNotFoundException or PathTooLongException)
            && IsLockConflict(path, e))
        {
            return null;
        }
    }

    private static bool IsLockConflict(string path, IOException failure) => OperatingSystem.IsWindows()
        ? LogStorageException.IsInUse(failure) && IsOpenExclusively(path)
        : failure.HResult is not (InputOutputError or NoSuchDevice or ReadOnlyDisk);

    /// <summary>Distinguishes the owner of a lock from a virus scanner or backup tool, which lets other processes read the file.</summary>
    private static bool IsOpenExclusively(string path)
    {
        try
        {
            using var probe = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            return false;
        }
        catch (IOException e)
        {
            return LogStorageException.IsInUse(e);
        }
    }
}
