using ActorBroker.Journal.Files;

namespace ActorBroker.ObjectStorage;

/// <summary>Maps keys to folders below the operator's directory, without ever leaving it. Thread-safe.</summary>
/// <param name="setting">The setting that contains the root, for error messages.</param>
internal sealed class StoreDirectory(ILogFileSystem files, string root, string setting)
{
    /// <summary>The last name that <see cref="HasExactName"/> found, which saves listing the root for every call.</summary>
    private volatile string? _verifiedName;

    public ILogFileSystem Files => files;

    /// <exception cref="IOException">The path is a link, which could lead out of the operator's directory.</exception>
    public static void RejectLink(string path)
    {
        if (new DirectoryInfo(path).LinkTarget is not null)
            throw new IOException($"{path} is a symbolic link, which the broker does not follow");
    }

    /// <summary>Creates the missing folders of a key, and makes their names durable.</summary>
    /// <exception cref="UnavailableNameException">The file system can't provide the first folder under its exact name.</exception>
    public string CreateFolderOf(string key)
    {
        var parent = ExistingRoot();
        foreach (var name in FoldersOf(key))
        {
            var path = Path.Combine(parent, name);
            RejectLink(path);
            CreateDurably(path, parent);
            if (parent == root && !HasExactName(name)) throw new UnavailableNameException(name, root);
            parent = path;
        }
        return parent;
    }

    /// <returns>The folder of a key, which may not exist, or null if it is known not to.</returns>
    public string? FindFolderOf(string key)
    {
        var parent = ExistingRoot();
        foreach (var name in FoldersOf(key))
        {
            if (parent == root && !HasExactName(name)) return null;
            parent = Path.Combine(parent, name);
            RejectLink(parent);
        }
        return parent;
    }

    private static string[] FoldersOf(string key) => key.Split('/')[..^1];

    private void CreateDurably(string folder, string parent)
    {
        var isNew = !files.DirectoryExists(folder);
        files.CreateDirectory(folder);
        try
        {
            files.FlushDirectory(parent); // Another writer may have created the folder without having flushed its name yet.
        }
        catch (FailedFlushException failure) when (isNew)
        {
            try
            {
                files.DeleteEmptyDirectory(folder); // A second flush would prove nothing, so the next attempt must create the folder again.
            }
            catch (Exception e) when (LogStorageException.IsStorageError(e))
            {
                throw new FailedFlushException($"{failure.Message}. Also failed to remove '{folder}': {e.Message}", failure.HResult);
            }
            throw;
        }
    }

    /// <summary>A missing root may be a disk that is not mounted, so the broker does not create it.</summary>
    private string ExistingRoot() =>
        files.DirectoryExists(root) ? root : throw new DirectoryNotFoundException($"{setting} {root} does not exist");

    /// <summary>The root may contain unrelated directories. On a case-insensitive file system, "audit" would resolve to "Audit".</summary>
    private bool HasExactName(string name)
    {
        if (name == _verifiedName) return true;
        if (!files.List(root).Any(entry => entry.Name == name)) return false;
        _verifiedName = name;
        return true;
    }
}

internal sealed class UnavailableNameException(string name, string root)
    : IOException($"Can't create directory '{name}' in '{root}': the file system reserves that name or treats it as an existing one.");
