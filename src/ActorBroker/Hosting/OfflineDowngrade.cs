using ActorBroker.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Migration;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Hosting;

/// <summary>Converts the data directories of a stopped broker, with its controller journal, back to the format of release 0.2.0.</summary>
internal static class OfflineDowngrade
{
    /// <summary>The level from which no broker of an earlier release can join the cluster.</summary>
    private const MetadataVersion FormatLevel = MetadataVersion.V10;

    /// <summary>Converts no directory unless all can be converted. After an interruption, running it again finishes the work.</summary>
    /// <param name="directories">The broker's <c>log.dirs</c>, or a local store's <c>store.dir</c>.</param>
    /// <returns>False if all directories already had the old format.</returns>
    /// <exception cref="InvalidDataException">A path is not a data directory, or the upgrade is finalized.</exception>
    /// <exception cref="IOException">A directory is in use, can't be read or written, or has a corrupt log.</exception>
    public static bool Run(ILogFileSystem files, IReadOnlyList<string> directories, TimeProvider time, ILogger logger)
    {
        List<DirectoryDowngrade> all = [];
        try
        {
            foreach (var directory in directories) all.Add(Open(files, directory, logger));
            if (all.TrueForAll(each => each.IsDone)) return false;
            var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
            foreach (var each in all) each.Prepare(nowMs);
            // An earlier release starts once the data directories have its format, so the journal must have it before.
            foreach (var folder in directories.Select(path => Path.Combine(path, DirectoryOwnership.MetadataFolder)))
                if (files.DirectoryExists(folder))
                    DowngradeJournal(files.MakePrivate(folder), ControllerStorage.FindJournal(files, folder), nowMs, logger);
            foreach (var each in all) each.Commit();
            return true;
        }
        finally
        {
            foreach (var each in all) each.Dispose();
        }
    }

    private static void DowngradeJournal(ILogFileSystem files, string journal, long nowMs, ILogger logger)
    {
        OldVoterFiles.Downgrade(files, journal);
        if (!files.DirectoryExists(journal)) return; // The broker is not a voter.
        using var downgrade = DirectoryDowngrade.Open(files, journal, logger);
        downgrade.Prepare(nowMs);
        downgrade.Commit();
    }

    private static DirectoryDowngrade Open(ILogFileSystem files, string directory, ILogger logger)
    {
        if (!files.DirectoryExists(directory) || !DirectoryOwnership.IsDataDirectory(files, directory))
            throw new InvalidDataException($"'{directory}' is not a data directory. Specify the directories in the broker's log.dirs.");
        var downgrade = DirectoryDowngrade.Open(files, directory, logger);
        if (downgrade.MetadataVersion < (short)FormatLevel) return downgrade;
        downgrade.Dispose();
        throw new InvalidDataException(
            $"'{directory}' can't be downgraded, because its cluster has metadata.version {downgrade.MetadataVersion}, which earlier "
            + "releases don't support. Nothing was changed.");
    }
}
