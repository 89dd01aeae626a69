using ActorBroker.Core.Backups;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Tests.Simulation.Simulator.World;

namespace ActorBroker.Tests.Simulation.Simulator.Backups;

/// <summary>The directory to which all brokers back up. The checks read it without being affected by its faults.</summary>
internal sealed class BackupDisk
{
    public const string AllowedUrl = $"file://{Root}";
    public const string Url = $"file://{Target}";

    private const string Root = "/backups";
    private const string Target = $"{Root}/main";

    private readonly SimulatedWorld _world;
    private readonly ILogFileSystem _disk;

    public BackupDisk(SimulatedWorld world)
    {
        _world = world;
        _disk = new InMemoryFileSystem(new WorldTime(world));
        _disk.CreateDirectory(Root);
        Files = new(_disk);
    }

    /// <summary>The brokers' view.</summary>
    public FaultyFileSystem Files { get; }

    /// <summary>Makes some calls fail, or some writes, or fills the disk.</summary>
    public void InjectFault(Random random)
    {
        switch (random.Next(3))
        {
            case 0:
                Files.Fault = path => random.Next(100) == 0 ? FaultyFileSystem.InputOutputError(path) : null;
                break;
            case 1:
                Files.FailWrite = _ => random.Next(10) == 0;
                Files.FailFlush = _ => random.Next(20) == 0;
                break;
            default:
                Files.FreeBytes = random.Next(5000);
                break;
        }
    }

    public void Repair()
    {
        Files.Fault = null;
        Files.FailWrite = null;
        Files.FailFlush = null;
        Files.FreeBytes = long.MaxValue;
    }

    /// <summary>Returns a snapshot, which includes whatever interrupted uploads and cleanups have left behind.</summary>
    public BackupDisk Copy()
    {
        var copy = new BackupDisk(_world);
        CopyFolder(Root);
        return copy;

        void CopyFolder(string folder)
        {
            copy._disk.CreateDirectory(folder);
            foreach (var entry in _disk.List(folder))
            {
                var path = Path.Combine(folder, entry.Name);
                if (entry.IsDirectory) CopyFolder(path);
                else copy.Files.WriteAll(path, WholeFile.Read(_disk, path));
            }
        }
    }

    /// <summary>Returns the recovery points, oldest first.</summary>
    public List<PointName> Points() =>
        [.. NamesIn($"{Target}/points").Select(PointName.Parse).OfType<PointName>().OrderBy(name => (name.Round, name.TimeMs))];

    public RecoveryPoint Read(PointName name) => RecoveryPoint.FromBytes(name, WholeFile.Read(_disk, $"{Target}/points/{name}"));

    /// <summary>Returns the batches of a chain, or null if one of its segments is missing.</summary>
    public byte[]? BatchesOf(TopicIdPartition log, SegmentChain chain)
    {
        var folder = FormattableString.Invariant($"{Target}/logs/{log.Topic.Value:x32}-{log.Partition}");
        var segments = chain.Resolve(NamesIn(folder).Select(StoredSegment.Parse).OfType<StoredSegment>(), out var missingBefore);
        if (!missingBefore.IsNone) return null;
        using var batches = new MemoryStream();
        foreach (var segment in segments) batches.Write(WholeFile.Read(_disk, $"{folder}/{segment.Name}"));
        return batches.ToArray();
    }

    private IEnumerable<string> NamesIn(string folder) => _disk.DirectoryExists(folder) ? _disk.FileNames(folder) : [];
}
