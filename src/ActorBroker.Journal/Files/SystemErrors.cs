namespace ActorBroker.Journal.Files;

/// <summary>Classifies the <see cref="Exception.HResult"/> of an <see cref="IOException"/>. .NET stores errno there on Linux and macOS,
/// and a Win32 error code wrapped in an HRESULT on Windows. The two ranges don't overlap.</summary>
internal static class SystemErrors
{
    private const int Win32Facility = unchecked((int)0x8007_0000);

    public static LogStorageFailure KindOf(int hResult) => KindOf(hResult, OperatingSystem.IsMacOS());

    public static LogStorageFailure KindOf(int hResult, bool isMacOS) =>
        (hResult & ~0xFFFF) == Win32Facility ? KindOfWin32(hResult & 0xFFFF) : KindOfErrno(hResult, isMacOS);

    public static int HResultOfWin32(int error) => Win32Facility | error;

    private static LogStorageFailure KindOfWin32(int error) => error switch
    {
        // HANDLE_DISK_FULL, DISK_FULL, FILE_TOO_LARGE, DISK_QUOTA_EXCEEDED
        39 or 112 or 223 or 1295 => LogStorageFailure.DiskFull,
        // SHARING_VIOLATION, LOCK_VIOLATION, DELETE_PENDING, USER_MAPPED_FILE
        32 or 33 or 303 or 1224 => LogStorageFailure.InUse,
        // TOO_MANY_OPEN_FILES, NOT_ENOUGH_MEMORY, OUTOFMEMORY, NO_SYSTEM_RESOURCES to COMMITMENT_LIMIT, NOT_ENOUGH_QUOTA
        4 or 8 or 14 or (>= 1450 and <= 1455) or 1816 => LogStorageFailure.OutOfHandles,
        // FILE_NOT_FOUND, PATH_NOT_FOUND, ACCESS_DENIED, FILE_EXISTS, INVALID_NAME, ALREADY_EXISTS, FILENAME_EXCED_RANGE, VIRUS_INFECTED,
        // VIRUS_DELETED, DIRECTORY
        2 or 3 or 5 or 80 or 123 or 183 or 206 or 225 or 226 or 267 => LogStorageFailure.Inaccessible,
        _ => LogStorageFailure.InputOutput,
    };

    /// <summary>Linux and macOS share these numbers only up to 34.</summary>
    private static LogStorageFailure KindOfErrno(int error, bool isMacOS) => (error, isMacOS) switch
    {
        // EFBIG, ENOSPC, EDQUOT
        (27 or 28, _) or (122, false) or (69, true) => LogStorageFailure.DiskFull,
        // ENOMEM, ENFILE, EMFILE
        (12 or 23 or 24, _) => LogStorageFailure.OutOfHandles,
        // EPERM, ENOENT, EACCES, EEXIST, ENOTDIR, EISDIR, ENAMETOOLONG
        (1 or 2 or 13 or 17 or 20 or 21, _) or (36, false) or (63, true) => LogStorageFailure.Inaccessible,
        _ => LogStorageFailure.InputOutput,
    };
}
