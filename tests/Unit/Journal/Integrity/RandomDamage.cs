using ActorBroker.Journal.Segments;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

/// <summary>Damages the files of a log in the ways that a disk or an operator can.</summary>
internal sealed class RandomDamage(TestDisk disk, Random random)
{
    private const int PageBytes = 4096;

    /// <summary>The lowest bytes of the fields that a batch's CRC doesn't cover.</summary>
    private static readonly int[] HeaderPlaces = [7, 11, 15, 16];

    private readonly HashSet<string> _flipped = [];
    private readonly HashSet<string> _misdirectedTo = [];
    private readonly HashSet<string> _hit = [];
    private Dictionary<string, byte[]> _backup = [];
    private bool _hasRolledBack;

    /// <summary>True once both copies of the manifest have been damaged.</summary>
    public bool HasHitManifest => _hit.IsSupersetOf(Manifests);

    public bool HasOldFrames { get; private set; }

    /// <summary>True if files may be from before a truncation, with no manifest left to show it.</summary>
    public bool MayHideTruncation => _hasRolledBack && HasHitManifest;

    /// <summary>True if a misdirected write may fit its new place, because the file was cut after it or its offset is corrupt.</summary>
    public bool MayHideGap { get; private set; }

    /// <summary>True if the aborted transactions or the producer state may be from before a truncation, and the batches from after it, or
    /// the reverse.</summary>
    public bool MayHideAbort { get; private set; }

    private FaultyFileSystem Files => disk.Files;

    private string[] Manifests => [disk.ManifestPath(1), disk.ManifestPath(2)];

    /// <summary>Returns the contents of all files.</summary>
    public Dictionary<string, byte[]> Copy() => AllPaths().ToDictionary(path => path, Files.ReadAll);

    public void TakeBackup() => _backup = Copy();

    /// <returns>What was done.</returns>
    public string Inflict(bool isOpen)
    {
        if (AnyFile() is not { } path) return "nothing";
        var bytes = Files.ReadAll(path);
        var (at, length) = AnyUnit(path, bytes);
        var name = Path.GetFileName(path);
        _hit.Add(path);
        switch (random.Next(10))
        {
            case 0:
                at += random.Next(2) == 0 ? random.Next(length) : Math.Min(random.GetItems(HeaderPlaces, 1)[0], length - 1);
                var bit = random.Next(8);
                _flipped.Add(path);
                Files.Overwrite(path, at, [(byte)(bytes[at] ^ (1 << bit))]);
                return $"bit {bit} of byte {at} of {name} flips";
            case 1:
                Files.Overwrite(path, at, new byte[length]);
                return $"{length} bytes at {at} of {name} are zeroed";
            case 2 or 3:
                var target = random.Next(3) > 0 ? path : AnyFile() ?? path;
                var old = Files.ReadAll(target);
                var to = AnyUnit(target, old).At;
                _misdirectedTo.Add(target);
                _hit.Add(target);
                MayHideGap |= _flipped.Contains(path);
                Files.Overwrite(path, at, new byte[length]);
                Files.Overwrite(target, to, bytes.AsSpan(at, Math.Min(length, old.Length - to)));
                return $"{length} bytes at {at} of {name} land at {to} of {Path.GetFileName(target)}";
            case 4:
                at += random.Next(2) * random.Next(length);
                Files.Truncate(path, at);
                MayHideGap |= _misdirectedTo.Contains(path);
                return $"{name} is truncated from {bytes.Length} to {at} bytes";
            case 5:
                Files.Lose(path);
                return $"{name} is lost";
            case 6:
                var stem = name.Split('.')[0];
                var group = AllPaths().FindAll(each => Path.GetFileName(each).Split('.')[0] == stem);
                group.ForEach(Files.Lose);
                _hit.UnionWith(group);
                return $"{stem}.* are lost";
            case 7 when _backup.TryGetValue(path, out var earlier):
                Files.Restore(path, earlier);
                HasOldFrames |= Path.GetExtension(path) is SegmentName.Frames;
                MayHideAbort |= Path.GetExtension(path) is SegmentName.Aborts or SegmentName.Producers;
                _hasRolledBack = true;
                return $"{name} is rolled back";
            case 8 when _backup.Count > 0:
                foreach (var each in AllPaths()) Files.Lose(each);
                foreach (var (each, saved) in _backup) Files.Restore(each, saved);
                MayHideAbort |= isOpen;
                if (isOpen) _hit.UnionWith(Manifests); // The log goes on writing, and doesn't know that its manifest is outdated.
                _hasRolledBack = true;
                return "the folder is rolled back";
            case 9:
                Files.MakeUnreadable(path, ..Math.Min(bytes.Length, PageBytes));
                return $"the first page of {name} is unreadable";
            default: return Inflict(isOpen);
        }
    }

    private static bool IsSegment(string path) => path.EndsWith(SegmentName.Log, StringComparison.Ordinal);

    private List<string> AllPaths() => [.. disk.Names("").Select(name => Path.Combine(TestDisk.Folder, name)).Where(Files.FileExists)];

    private string? AnyFile()
    {
        var all = AllPaths().FindAll(path => Files.ReadAll(path).Length > 0);
        var paths = random.Next(4) switch
        {
            0 => all.FindAll(IsSegment),
            1 => [.. all.Where(IsSegment).TakeLast(1)],
            2 => all.FindAll(path => Path.GetExtension(path) is ".1" or ".2" or SegmentName.Frames),
            _ => all,
        };
        return paths.Count == 0 ? null : paths[random.Next(paths.Count)];
    }

    /// <summary>Chooses a few whole batches or entries. Bytes that keep their alignment look most like a part of the file.</summary>
    private (int At, int Length) AnyUnit(string path, byte[] bytes)
    {
        List<int> bounds = [0];
        if (IsSegment(path))
            foreach (var (_, batch) in TestBatch.Split(bytes)) bounds.Add(bounds[^1] + batch.Length);
        while (bounds[^1] < bytes.Length) bounds.Add(Math.Min(bounds[^1] + 128, bytes.Length));
        var first = random.Next(bounds.Count - 1);
        return (bounds[first], bounds[Math.Min(first + 1 + random.Next(2), bounds.Count - 1)] - bounds[first]);
    }
}
