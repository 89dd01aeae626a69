using ActorBroker.Journal.Files;

namespace ActorBroker.Tests.Simulation.Simulator.Storage;

/// <summary>Concrete damage to files. It can be tried on a <see cref="DiskImage"/> before it is applied to the disk.</summary>
internal sealed record DiskEdit(string Description)
{
    /// <summary>A folder that is deleted before <see cref="Written"/> is applied.</summary>
    public string? DeletedFolder { get; init; }

    public IReadOnlyList<string> DeletedFiles { get; init; } = [];

    /// <summary>The new contents of files. An existing file is changed in place, so a process that has it open sees the change.</summary>
    public IReadOnlyList<(string Path, byte[] Bytes)> Written { get; init; } = [];

    public (string Path, Range Range)? Unreadable { get; init; }

    /// <summary>The batch whose header is changed, as it is afterwards.</summary>
    public byte[]? RottenBatch { get; init; }

    /// <summary>True if a batch gets another offset within the compaction gap around it. Nothing in the log contradicts that.</summary>
    public bool MovesBatchWithinGap { get; init; }

    public bool IsRollback => DeletedFolder is not null && Written.Count > 0;

    public DiskImage AppliedTo(DiskImage image)
    {
        var files = image.Files.RemoveRange(DeletedFolder is null ? DeletedFiles : image.Under(DeletedFolder));
        foreach (var (path, bytes) in Written) files = files.SetItem(path, bytes);
        if (Unreadable is var (unreadable, range)) files = files.SetItem(unreadable, DiskImage.Inverted(files[unreadable], range));
        return new(files);
    }

    public void ApplyTo(FaultyFileSystem disk)
    {
        disk.Tamper(files =>
        {
            if (DeletedFolder is not null) files.DeleteDirectory(DeletedFolder);
            foreach (var path in DeletedFiles) files.DeleteFile(path);
            foreach (var (path, bytes) in Written)
            {
                files.CreateDirectory(Path.GetDirectoryName(path)!);
                using var file = files.Open(path, LogFileMode.OpenOrCreate);
                file.SetLength(bytes.Length);
                file.Write(bytes, 0);
            }
        });
        if (Unreadable is var (unreadable, range)) disk.MakeUnreadable(unreadable, range);
    }
}
