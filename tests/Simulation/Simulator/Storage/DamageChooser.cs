using System.Diagnostics;
using System.Globalization;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using static System.FormattableString;

namespace ActorBroker.Tests.Simulation.Simulator.Storage;

/// <summary>Chooses the file and the position for a kind of damage.</summary>
/// <param name="image">The broker's files now.</param>
/// <param name="backup">An earlier copy of them, or null if there is none.</param>
/// <param name="folder">The folder of the affected partition, or of the controller's journal.</param>
internal sealed class DamageChooser(DiskImage image, DiskImage? backup, string folder, Random random)
{
    private const int MaxUnreadableBytes = 512;

    private string DataDirectory => folder[..folder.IndexOf(Path.DirectorySeparatorChar, StringComparison.Ordinal)];

    /// <summary>The journal keeps its files in subfolders, while those of a partition only hold discarded segments.</summary>
    private IEnumerable<string> Files => (JournalGuard.IsInJournal(folder) ? image.Under(folder) : image.In(folder))
        .Where(path => image.Files[path].Length > 0 && !path.EndsWith(SegmentName.Deleted, StringComparison.Ordinal));

    private string[] Segments => [.. Files.Where(DiskImage.IsSegment)];

    private string[] SideFiles => [.. Files.Where(path => !DiskImage.IsSegment(path) && !IsIdentity(path))];

    private string[] Checkpoints =>
        [.. image.In(DataDirectory).Where(path => path.EndsWith("-checkpoint", StringComparison.Ordinal) && image.Files[path].Length > 0)];

    /// <returns>Null if there is no suitable file.</returns>
    public DiskEdit? Choose(DamageKind kind) => kind switch
    {
        DamageKind.WipedDirectory => Wipe(DataDirectory),
        DamageKind.WipedPartition => Wipe(folder),
        DamageKind.RolledBackDirectory => RollBack(DataDirectory),
        DamageKind.RolledBackPartition => RollBack(folder),
        DamageKind.RottenSegment => OneOf(Segments, Rot),
        DamageKind.RottenHeader => OneOf(Segments, RotHeader),
        DamageKind.RottenSideFile => OneOf(SideFiles, Rot),
        DamageKind.RottenCheckpoint => OneOf(Checkpoints, Rot),
        DamageKind.TruncatedSegment => OneOf(random.Next(2) == 0 ? Segments : [.. Segments.TakeLast(1)], Truncate),
        DamageKind.LostFirstSegment => OneOf([.. Segments.Take(1)], LoseSegment),
        DamageKind.LostMiddleSegment => OneOf([.. Segments.Skip(1).SkipLast(1)], LoseSegment),
        DamageKind.LostLastSegment => OneOf([.. Segments.TakeLast(1)], LoseSegment),
        DamageKind.LostSideFile => OneOf(SideFiles, Lose),
        DamageKind.LostCheckpoint => OneOf(Checkpoints, Lose),
        DamageKind.UnreadableSegment => OneOf(Segments, MakeUnreadable),
        DamageKind.UnreadableSideFile => OneOf(SideFiles, MakeUnreadable),
        _ => throw new UnreachableException($"{kind}"),
    };

    private static bool IsIdentity(string path) => Path.GetFileName(path) == "meta.properties";

    private static DiskEdit Wipe(string wiped) => new($"{wiped} is wiped") { DeletedFolder = wiped };

    private static DiskEdit Lose(string path) => new($"{path} is lost") { DeletedFiles = [path] };

    private DiskEdit? OneOf(string[] paths, Func<string, DiskEdit?> damage) =>
        paths.Length == 0 ? null : damage(paths[random.Next(paths.Length)]);

    private DiskEdit? RollBack(string restored) => backup is null || !backup.Under(restored).Any()
        ? null
        : new($"{restored} is rolled back")
        {
            DeletedFolder = restored,
            Written = [.. backup.Under(restored).Select(path => (path, backup.Files[path]))],
        };

    private DiskEdit Rot(string path) => Flip(path, random.Next(image.Files[path].Length), random.Next(8));

    /// <summary>Prefers the low bytes of the fields, because a small change is the hardest to detect.</summary>
    private DiskEdit? RotHeader(string path)
    {
        var batches = DiskImage.IntactBatchesOf(image.Files[path]);
        if (batches.Count == 0) return null;
        int[] places =
        [
            RecordBatchHeader.LengthAt - 1, RecordBatchHeader.LeaderEpochAt - 1, RecordBatchHeader.MagicAt - 1,
            random.Next(RecordBatchHeader.CrcAt),
        ];
        return Flip(path, batches[random.Next(batches.Count)].Position + places[random.Next(places.Length)], random.Next(8));
    }

    private DiskEdit Flip(string path, int position, int bit)
    {
        byte[] bytes = [.. image.Files[path]];
        bytes[position] ^= (byte)(1 << bit);
        var batches = DiskImage.IsSegment(path) ? DiskImage.IntactBatchesOf(image.Files[path]) : [];
        return new(Invariant($"bit {bit} of byte {position} of {path} flips"))
        {
            Written = [(path, bytes)],
            MovesBatchWithinGap = batches.Count > 0 && MovesWithinGap(path, bytes),
            RottenBatch = batches.Where(batch => position >= batch.Position && position < batch.Position + RecordBatchHeader.CrcAt)
                .Select(batch => bytes.AsSpan(batch.Position, (int)batch.Header.TotalBytes).ToArray()).FirstOrDefault(),
        };
    }

    private bool MovesWithinGap(string path, byte[] rotten)
    {
        var before = DiskImage.IntactBatchesOf(image.Files[path]);
        var after = DiskImage.IntactBatchesOf(rotten);
        if (after.Count != before.Count) return false;
        var moved = Enumerable.Range(0, after.Count).FirstOrDefault(i => after[i].Header.BaseOffset != before[i].Header.BaseOffset, -1);
        if (moved < 0 || moved == after.Count - 1) return false; // The end of the segment confirms the last batch.
        var header = after[moved].Header;
        var baseOffset = new Offset(long.Parse(Path.GetFileNameWithoutExtension(path), CultureInfo.InvariantCulture));
        var gapStart = moved > 0 ? after[moved - 1].Header.NextOffset : baseOffset;
        return header.BaseOffset >= gapStart && header.NextOffset <= after[moved + 1].Header.BaseOffset;
    }

    /// <summary>Half of the truncations end between two batches, which leaves no torn batch as evidence.</summary>
    private DiskEdit Truncate(string path)
    {
        var bytes = image.Files[path];
        var batches = DiskImage.IntactBatchesOf(bytes);
        var length = batches.Count > 0 && random.Next(2) == 0 ? batches[random.Next(batches.Count)].Position : random.Next(bytes.Length);
        return new(Invariant($"{path} is truncated from {bytes.Length} to {length} bytes")) { Written = [(path, bytes[..length])] };
    }

    private DiskEdit LoseSegment(string path) => random.Next(2) == 0
        ? Lose(path)
        : new($"{path} is lost with its side files")
        {
            DeletedFiles =
            [
                .. SegmentName.OfSegment.Append(SegmentName.ProducerSnapshot).Select(suffix => Path.ChangeExtension(path, suffix))
                    .Where(image.Files.ContainsKey),
            ],
        };

    private DiskEdit MakeUnreadable(string path)
    {
        var length = image.Files[path].Length;
        var start = random.Next(length);
        var end = Math.Min(length, start + 1 + random.Next(MaxUnreadableBytes));
        return new(Invariant($"bytes {start} to {end} of {path} are unreadable")) { Unreadable = (path, start..end) };
    }
}
