using ActorBroker.Tests.Simulation.Simulator.Brokers;

namespace ActorBroker.Tests.Simulation.Simulator.Storage;

/// <summary>The past of a broker's disks, to which damage can return: the last backup, and the last writes to each file.</summary>
internal sealed class DiskHistory
{
    private const int WritesPerFile = 3;

    private readonly SimulatedBroker _broker;
    private readonly Dictionary<string, Queue<FileWrite>> _writes = [];

    public DiskHistory(SimulatedBroker broker)
    {
        _broker = broker;
        broker.Disk.Writing += Remember;
    }

    /// <summary>The contents of all files, by path. It is empty before the first <see cref="TakeBackup"/>.</summary>
    public SortedDictionary<string, byte[]> Backup { get; } = new(StringComparer.Ordinal);

    public void TakeBackup()
    {
        Backup.Clear();
        foreach (var path in _broker.Folders.SelectMany(_broker.Disk.FilesUnder)) Backup[path] = _broker.Disk.ReadableBytes(path);
    }

    /// <summary>Returns the recent writes whose bytes a file still holds.</summary>
    public List<FileWrite> WritesIn(string path)
    {
        var bytes = _broker.Disk.ReadAll(path);
        var writes = _writes.GetValueOrDefault(path)?.ToList() ?? [];
        // A file that got its name by a rename was written as a whole.
        if (writes.Count == 0) return [new(path, 0, bytes, new byte[bytes.Length], Unreadable: null)];
        return writes.FindAll(write => write.Position < bytes.Length && bytes.AsSpan(write.Position).StartsWith(write.Bytes));
    }

    private void Remember(FileWrite write)
    {
        if (!_writes.TryGetValue(write.Path, out var recent)) _writes[write.Path] = recent = new();
        recent.Enqueue(write);
        if (recent.Count > WritesPerFile) recent.Dequeue();
    }
}
