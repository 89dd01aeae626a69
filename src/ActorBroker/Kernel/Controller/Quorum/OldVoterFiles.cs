using System.Buffers.Binary;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Journal.Migration;
using ActorBroker.Journal.Recovery;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Controller.Quorum;

/// <summary>Converts a voter's state and snapshot from and to the format of releases below <c>metadata.version</c> 10. There each was one
/// file with one record batch, and <c>quorum-flushed</c> had the flushed end of the log.</summary>
/// <remarks>Both conversions can be repeated after a crash: the old files count for as long as the old state exists.</remarks>
internal static class OldVoterFiles
{
    private const string MarkName = "quorum-flushed";

    /// <summary>The mark has two slots, each with the number of writes, the offset, and a CRC-32C of both.</summary>
    private const int SlotBytes = sizeof(long) + sizeof(long) + sizeof(uint);

    /// <summary>Converts the old files, if there are any. What is corrupt stays corrupt.</summary>
    /// <remarks>It must run before the folder is opened, which converts its log.</remarks>
    /// <exception cref="IOException">The journal is in use, or the disk has failed or is full.</exception>
    public static void Upgrade(ILogFileSystem files, string folder)
    {
        string[] old = [.. new[] { VoterFile.StateName, VoterFile.SnapshotName, MarkName }.Select(name => Path.Combine(folder, name))];
        if (!old.Any(files.FileExists)) return;
        using var held = DirectoryOwnership.Lock(files, folder);
        if (IsCurrent(files, folder)) Convert(files, folder);
        foreach (var path in old.Where(files.FileExists))
        {
            files.DeleteFile(path);
            files.FlushDirectory(folder);
        }
    }

    /// <summary>Converts the files back for a rollback, and also the <see cref="VotersFile"/> beside the folder, even if the folder does
    /// not exist.</summary>
    /// <remarks>It opens the journal, so it must run before the folder's log is converted back, and while nobody holds its lock.</remarks>
    /// <exception cref="IOException">The journal is in use, or the disk has failed or is full.</exception>
    /// <exception cref="InvalidDataException">The journal is damaged. Nothing has been changed.</exception>
    public static void Downgrade(ILogFileSystem files, string folder)
    {
        var state = VoterFile.State(files, folder);
        var snapshot = VoterFile.Snapshot(files, folder);
        var hasFiles = state.Exists || snapshot.Exists;
        if (hasFiles && !files.FileExists(Path.Combine(folder, VoterFile.StateName)))
        {
            using var store = VoterStore.Open(files, folder, static () => 0, NullLogger.Instance);
            if (store.Load() is { } stored)
            {
                store.Flush();
                Write(files, folder, stored);
            }
        }
        DowngradeVoters(files, Path.Combine(Path.GetDirectoryName(folder)!, VotersFile.FileName));
        if (!hasFiles) return;
        snapshot.Delete();
        state.Delete();
        files.FlushDirectory(folder);
    }

    /// <summary>Returns the content of the snapshot if the old files count, without changing anything.</summary>
    public static byte[]? ReadSnapshot(ILogFileSystem files, string folder) =>
        IsCurrent(files, folder) ? Read(files, Path.Combine(folder, VoterFile.SnapshotName)) : null;

    /// <returns>The content of an old file, or null if it is missing or corrupt.</returns>
    public static byte[]? Read(ILogFileSystem files, string path)
    {
        var batch = files.FileExists(path) ? WholeFile.ReadUnlessCorrupt(files, path) : [];
        if (!EntryBatch.HasValidCrc(batch)) return null;
        using var records = RecordBatchReader.Open(batch, int.MaxValue);
        foreach (var record in records) return record.Value.ToArray();
        return null;
    }

    private static void DowngradeVoters(ILogFileSystem files, string path)
    {
        if (Envelope.Read(files, path, EnvelopeKind.Voters, salt: 0) is { } voters) Write(files, path, wire => wire.Raw(voters));
    }

    private static void Write(ILogFileSystem files, string path, Action<WireWriter> write)
    {
        using var batch = new RecordBatchBuilder();
        batch.Append(timestampMs: 0, default, WireWriter.ToBytes(write));
        WholeFile.Write(files, path, batch.Build(), durable: true);
    }

    /// <summary>True if the old files count. Without either state, the old one was lost.</summary>
    private static bool IsCurrent(ILogFileSystem files, string folder) =>
        files.FileExists(Path.Combine(folder, VoterFile.StateName)) || !VoterFile.State(files, folder).Exists;

    private static void Convert(ILogFileSystem files, string folder)
    {
        var state = VoterFile.State(files, folder);
        var snapshot = VoterFile.Snapshot(files, folder);
        state.Delete(); // An interrupted conversion may have left them.
        snapshot.Delete();
        files.FlushDirectory(folder);

        var flushed = OldPartitionFiles.ReadFlushedEnd(files, folder, MarkName);
        var hasLog = TryMoveMark(files, folder, flushed);
        if (Read(files, Path.Combine(folder, VoterFile.SnapshotName)) is { } content) snapshot.Write(wire => wire.Raw(content));
        if (Read(files, Path.Combine(folder, VoterFile.StateName)) is not { } old)
        {
            state.WriteAsCorrupt();
            return;
        }
        var meta = VoterStore.ReadMeta(old);
        // The old format did not record the epoch of the last entry, but it can't be higher than that of the vote.
        if (!hasLog && flushed > Offset.Zero) meta = meta with { LostTail = new(new(meta.VotedEpoch, flushed), IsExact: false) };
        state.Write(wire => VoterMeta.Codec.Write(wire, meta));
    }

    /// <summary>Gives the mark to the log, whose conversion would otherwise take a corrupt entry for a torn write.</summary>
    /// <returns>False if the log has no segment.</returns>
    private static bool TryMoveMark(ILogFileSystem files, string folder, Offset flushed)
    {
        var log = Path.Combine(folder, VoterStore.Entries.ToString());
        if (!EntryBatch.SegmentsIn(files, log).Any()) return false;
        // After an interrupted downgrade, the log has the current format and knows its end.
        if (!files.FileNames(log).Any(name => TwinFile.IsCopyOf(ManifestFile.Name, name)))
            WriteMark(files, Path.Combine(log, OldPartitionFiles.FlushedOffset), flushed);
        return true;
    }

    private static void WriteMark(ILogFileSystem files, string path, Offset flushed)
    {
        var slot = new byte[SlotBytes];
        BinaryPrimitives.WriteInt64BigEndian(slot, 2); // An even write goes into the first slot.
        BinaryPrimitives.WriteInt64BigEndian(slot.AsSpan(sizeof(long)), flushed.Value);
        BinaryPrimitives.WriteUInt32BigEndian(slot.AsSpan(^sizeof(uint)), Crc32C.Compute(slot.AsSpan(..^sizeof(uint))));
        WholeFile.Write(files, path, slot, durable: true);
    }

    private static void Write(ILogFileSystem files, string folder, StoredVoter stored)
    {
        var meta = IntactMeta(stored) ?? throw new InvalidDataException(
            $"Can't downgrade: the controller's journal in '{folder}' is corrupt or incomplete. Start this release, wait for the repair, "
            + "and try again.");
        if (stored.Snapshot is { } snapshot) Write(files, Path.Combine(folder, VoterFile.SnapshotName), snapshot.Write);
        WriteMark(files, Path.Combine(folder, MarkName), stored.LogEnd);
        Write(files, Path.Combine(folder, VoterFile.StateName), wire => VoterMeta.Codec.Write(wire, meta with { Outline = null }));
    }

    /// <returns>Null if the voter has lost anything.</returns>
    private static VoterMeta? IntactMeta(StoredVoter stored)
    {
        if (stored is not { Meta: { LostTail: null } meta, LostEnd: null }) return null;
        try
        {
            var startup = new VoterStartup(BrokerId.None, stored, static () => UInt128.Zero);
            return startup is { Forgotten: null, Log.IsIntact: true } ? meta : null;
        }
        catch (InvalidDataException)
        {
            return null; // Its snapshot is lost, or its log contradicts itself.
        }
    }
}
