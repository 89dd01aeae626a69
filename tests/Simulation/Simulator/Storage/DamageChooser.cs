using System.Diagnostics;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using static System.FormattableString;

namespace ActorBroker.Tests.Simulation.Simulator.Storage;

/// <summary>Chooses the file and the position for planned damage, without regard to its consequences.</summary>
/// <param name="folder">The folder of the affected partition, or of the controller's journal.</param>
/// <param name="aim">The offset of the batch to hit, or null for a random position.</param>
internal sealed class DamageChooser(SimulatedBroker victim, DiskHistory history, string folder, Offset? aim, Random random)
{
    private const int SectorBytes = 512;

    private FaultyFileSystem Disk => victim.Disk;

    private string DataDirectory => folder[..folder.IndexOf(Path.DirectorySeparatorChar, StringComparison.Ordinal)];

    /// <summary>The journal keeps its files in subfolders.</summary>
    private IEnumerable<string> FolderFiles => DiskFiles.IsInJournal(folder) ? Disk.FilesUnder(folder) : Disk.FilesIn(folder);

    /// <returns>Null if the broker has no such file.</returns>
    public DiskEdit? Choose(DiskDamage damage) => damage.Kind switch
    {
        DamageKind.WipedDirectory => DiskEdit.Wipe(Disk, DataDirectory),
        DamageKind.WipedPartition => DiskEdit.Wipe(Disk, folder),
        DamageKind.RolledBackDirectory => RollBackFolder(DataDirectory),
        DamageKind.RolledBackPartition => RollBackFolder(folder),
        _ => ChooseSpot(damage.Files) is { } spot ? Damage(damage.Kind, spot) : null,
    };

    private static DiskEdit Overwrite(string description, string path, int position, byte[] bytes) =>
        new(description, EditEffect.Corrupts, [path], disk => disk.Overwrite(path, position, bytes));

    private static DiskEdit Lose(string[] paths) => new($"{string.Join(" and ", paths)} is lost", EditEffect.Corrupts, paths, disk =>
    {
        foreach (var path in paths) disk.Lose(path);
    });

    private static string StemOf(string path) => Path.GetFileName(path).Split('.')[0];

    private DiskEdit? Damage(DamageKind kind, Spot spot) => kind switch
    {
        DamageKind.FlippedBit => Flip(spot, spot.Position),
        DamageKind.FlippedHeaderBit => Flip(spot, spot.Batch is { } batch ? batch.Position + PlaceInHeader() : spot.Position),
        DamageKind.OverwrittenRange => OverwriteRange(spot),
        DamageKind.ZeroedPage => ZeroPage(spot),
        DamageKind.LostWrite => AnyOf(history.WritesIn(spot.Path)) is { } write ? LoseWrite(write) : null,
        DamageKind.MisdirectedWrite => AnyOf(history.WritesIn(spot.Path)) is { } write ? Misdirect(write, spot) : null,
        DamageKind.UnreadableRange => MakeUnreadable(spot),
        DamageKind.TruncatedFile => Truncate(spot),
        DamageKind.LostFile => Lose([spot.Path]),
        DamageKind.LostFileGroup =>
            Lose([.. Disk.FilesIn(Path.GetDirectoryName(spot.Path)!).Where(path => StemOf(path) == StemOf(spot.Path))]),
        DamageKind.RolledBackFile => RollBackFile(spot),
        _ => throw new UnreachableException($"{kind}"),
    };

    private Spot? ChooseSpot(DamagedFiles files)
    {
        var segments = FolderFiles.Where(DiskFiles.IsSegment).Where(HasBytes).ToList();
        if (files == DamagedFiles.Segments && segments.Select(AimedSpotIn).FirstOrDefault(spot => spot is not null) is { } aimed)
            return aimed;
        var paths = files switch
        {
            DamagedFiles.Segments => segments,
            DamagedFiles.FirstSegment => segments.Take(1),
            DamagedFiles.LastSegment => segments.TakeLast(1),
            DamagedFiles.SideFiles => FolderFiles.Where(path => !DiskFiles.IsSegment(path)),
            DamagedFiles.DirectoryFiles => Disk.FilesIn(DataDirectory),
            _ => victim.Folders.SelectMany(Disk.FilesUnder),
        };
        if (AnyOf([.. paths.Where(HasBytes)]) is not { } path) return null;
        var bytes = Disk.ReadAll(path);
        var position = random.Next(bytes.Length);
        return new(path, bytes, position, RawBatch.AllIn(bytes).Find(batch => batch.Position <= position && position < batch.End));
    }

    private Spot? AimedSpotIn(string path)
    {
        var bytes = Disk.ReadAll(path);
        return RawBatch.AllIn(bytes).Find(batch => batch.Header.BaseOffset == aim) is { } aimed
            ? new(path, bytes, random.Next(aimed.Position, aimed.End), aimed)
            : null;
    }

    private bool HasBytes(string path) => Disk.ReadAll(path).Length > 0;

    private T? AnyOf<T>(List<T> items)
        where T : class => items.Count == 0 ? null : items[random.Next(items.Count)];

    /// <summary>Prefers the low bytes of the fields, because a small change is the hardest to detect.</summary>
    private int PlaceInHeader() => random.Next(4) switch
    {
        0 => RecordBatchHeader.LengthAt - 1,
        1 => RecordBatchHeader.LeaderEpochAt - 1,
        2 => RecordBatchHeader.MagicAt - 1,
        _ => random.Next(RecordBatchHeader.CrcAt),
    };

    private DiskEdit Flip(Spot spot, int position)
    {
        var bit = random.Next(8);
        byte[] flipped = [(byte)(spot.Bytes[position] ^ (1 << bit))];
        return Overwrite(Invariant($"bit {bit} of byte {position} of {spot.Path} flips"), spot.Path, position, flipped);
    }

    private DiskEdit OverwriteRange(Spot spot)
    {
        var bytes = new byte[Math.Min(spot.Bytes.Length - spot.Position, 2 + random.Next(random.Next(2) == 0 ? 16 : 2 * SectorBytes))];
        if (random.Next(2) == 0) random.NextBytes(bytes);
        else spot.Bytes.AsSpan(random.Next(spot.Bytes.Length - bytes.Length + 1), bytes.Length).CopyTo(bytes);
        var description = Invariant($"{bytes.Length} bytes at {spot.Position} of {spot.Path} are overwritten");
        return Overwrite(description, spot.Path, spot.Position, bytes) with { Misplaced = bytes };
    }

    private DiskEdit ZeroPage(Spot spot)
    {
        var size = random.Next(2) == 0 ? SectorBytes : DiskFiles.PageBytes;
        var start = spot.Position / size * size;
        var zeros = new byte[Math.Min(size, spot.Bytes.Length - start)];
        return Overwrite(Invariant($"{zeros.Length} bytes at {start} of {spot.Path} are zeroed"), spot.Path, start, zeros);
    }

    private static DiskEdit LoseWrite(FileWrite write) => Overwrite(
        Invariant($"the write of {write.Bytes.Length} bytes at {write.Position} of {write.Path} is lost"), write.Path, write.Position,
        write.Replaced);

    /// <summary>The write often lands on a batch boundary, where its bytes look most like a part of the log.</summary>
    private DiskEdit Misdirect(FileWrite write, Spot origin)
    {
        DamagedFiles[] targets = [DamagedFiles.Segments, DamagedFiles.SideFiles, DamagedFiles.AllFiles];
        var target = random.Next(3) == 0 ? origin : ChooseSpot(targets[random.Next(targets.Length)]) ?? origin;
        var position = random.Next(2) == 0 ? target.Batch?.Position ?? 0 : target.Position;
        var bytes = write.Bytes[..Math.Min(write.Bytes.Length, target.Bytes.Length - position)];
        var lost = LoseWrite(write);
        var description = Invariant($"{lost.Description}, and lands at {position} of {target.Path}");
        return new(description, EditEffect.Corrupts, [write.Path, target.Path], disk =>
        {
            lost.Apply(disk);
            disk.Overwrite(target.Path, position, bytes);
        })
        {
            Misplaced = bytes,
        };
    }

    /// <summary>A file has only one bad range, so an earlier one grows.</summary>
    private DiskEdit MakeUnreadable(Spot spot)
    {
        var start = spot.Position;
        var end = Math.Min(spot.Bytes.Length, start + 1 + random.Next(SectorBytes));
        if (Disk.UnreadableRangeOf(spot.Path) is { } earlier)
        {
            start = Math.Min(start, earlier.Start.Value);
            end = Math.Max(end, earlier.End.Value);
        }
        var description = Invariant($"bytes {start} to {end} of {spot.Path} are unreadable");
        return new(description, EditEffect.Corrupts, [spot.Path], disk => disk.MakeUnreadable(spot.Path, start..end));
    }

    /// <summary>Half of the truncations end between two batches, which leaves no torn batch as evidence.</summary>
    private DiskEdit Truncate(Spot spot)
    {
        var length = random.Next(2) == 0 ? spot.Batch?.Position ?? spot.Position : spot.Position;
        var description = Invariant($"{spot.Path} is truncated from {spot.Bytes.Length} to {length} bytes");
        return new(description, EditEffect.Corrupts, [spot.Path], disk => disk.Truncate(spot.Path, length));
    }

    private DiskEdit? RollBackFile(Spot spot) => history.Backup.TryGetValue(spot.Path, out var earlier)
        ? new($"{spot.Path} is rolled back", EditEffect.Corrupts, [spot.Path], disk => disk.Restore(spot.Path, earlier))
        : null;

    private DiskEdit? RollBackFolder(string restored)
    {
        var files = history.Backup.Where(file => DiskFiles.IsUnder(restored, file.Key)).ToList();
        if (files.Count == 0) return null;
        string[] paths = [restored, .. Disk.FilesUnder(restored).Union(files.Select(file => file.Key))];
        return new($"{restored} is rolled back", EditEffect.RollsBack, paths, disk =>
        {
            disk.Replace(restored);
            foreach (var (path, bytes) in files) disk.Restore(path, bytes);
        });
    }

    /// <summary>A byte of a file.</summary>
    /// <param name="Batch">The batch that contains the byte, or null.</param>
    private sealed record Spot(string Path, byte[] Bytes, int Position, RawBatch? Batch);
}
