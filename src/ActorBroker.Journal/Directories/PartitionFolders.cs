using System.Globalization;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Directories;

/// <summary>Assigns each partition its own subdirectory of a data directory. Thread-safe.</summary>
/// <remarks>The name is <c>topic-3</c> wherever possible. Topic names are case-sensitive, but the file systems of Windows and macOS usually
/// are not, so a name that is taken or reserved there gets a numeric prefix: <c>1+Topic-3</c>.</remarks>
internal sealed class PartitionFolders
{
    private readonly ILogFileSystem _files;
    private readonly string _directory;
    private readonly bool _ignoresCase;
    private readonly Lock _gate = new();
    private readonly Dictionary<TopicPartition, string> _names = [];

    /// <summary>The values of <see cref="_names"/>, compared as the file system does.</summary>
    private readonly HashSet<string> _taken;

    /// <param name="directory">It must have a superblock or a <c>meta.properties</c>, which shows how the disk compares names.</param>
    public PartitionFolders(ILogFileSystem files, string directory)
    {
        _files = files;
        _directory = directory;
        _ignoresCase = Array.Exists(
            [MetaProperties.FileName, Superblock.FileName + ".1"],
            name => files.FileExists(Path.Combine(directory, name.ToUpperInvariant())));
        _taken = new(_ignoresCase ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal);
    }

    /// <summary>Records a subdirectory that was found on disk.</summary>
    /// <exception cref="LogStorageException">The partition already has another one.</exception>
    public void Add(TopicPartition partition, string name)
    {
        lock (_gate)
        {
            if (!_names.TryAdd(partition, name))
                throw new LogStorageException(LogStorageFailure.Directory, _directory,
                    $"'{_directory}' contains partition {partition} twice, as '{_names[partition]}' and '{name}'. Move one of them "
                    + "elsewhere.");
            _taken.Add(name);
        }
    }

    /// <summary>Returns the path for a partition, and reserves it until <see cref="Remove"/>.</summary>
    public string PathOf(TopicPartition partition)
    {
        lock (_gate)
        {
            if (_names.TryGetValue(partition, out var name)) return Path.Combine(_directory, name);
            name = Unreserved(partition.ToString());
            for (var number = 1; !_taken.Add(name); number++) name = PartitionFolderName.WithPrefix(number, partition.ToString());
            _names.Add(partition, name);
            return Path.Combine(_directory, name);
        }
    }

    public void Remove(TopicPartition partition)
    {
        lock (_gate)
            if (_names.Remove(partition, out var name)) _taken.Remove(name);
    }

    /// <summary>Returns an unused path for a deleted, stray or future folder. If a replica moves away, back and away again, its first
    /// folder may still have the name.</summary>
    public string FreePath(Func<string, string> nameOf, string uniqueId)
    {
        var path = PathFor(uniqueId);
        for (var count = 2; _files.DirectoryExists(path); count++)
            path = PathFor(string.Create(CultureInfo.InvariantCulture, $"{uniqueId}-{count}"));
        return path;

        string PathFor(string id) => Path.Combine(_directory, Unreserved(nameOf(id)));
    }

    /// <summary>Prefixes a name that Windows would take for a device. Any case-insensitive file system may be a Windows share.</summary>
    private string Unreserved(string name) =>
        _ignoresCase && PartitionFolderName.IsDevice(name) ? PartitionFolderName.WithPrefix(1, name) : name;
}
