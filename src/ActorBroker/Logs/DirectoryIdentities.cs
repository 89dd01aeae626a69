using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Logs;

/// <summary>Compares a broker's data directories with those that the controller has recorded (KIP-858).</summary>
/// <param name="Directories">What the broker registers.</param>
/// <param name="HasLostDirectory">A recorded directory was replaced or removed.</param>
/// <param name="RolledBack">The directories that are older copies of the recorded ones.</param>
internal sealed record DirectoryIdentities(
    ImmutableArray<DirectoryImage> Directories, bool HasLostDirectory, ImmutableArray<LogDirectory> RolledBack)
{
    public static readonly DirectoryIdentities Unknown = new([], false, []);

    /// <summary>Also raises the generation of each directory.</summary>
    /// <param name="hasFailedDirectory">True if a directory could not be opened. It may be any of those that are missing.</param>
    public static DirectoryIdentities Of(
        ILogFileSystem files, IEnumerable<LogDirectory> open, bool hasFailedDirectory, ImmutableArray<DirectoryImage> recorded, ILogger log)
    {
        var directories = ImmutableArray.CreateBuilder<DirectoryImage>();
        var rolledBack = ImmutableArray.CreateBuilder<LogDirectory>();
        foreach (var directory in open)
        {
            var id = directory.Identity.DirectoryId;
            var known = recorded.FirstOrDefault(each => each.Id == id).Generation;
            long? found = null;
            long generation;
            try
            {
                found = DirectoryGeneration.Read(files, directory.Path);
                generation = Math.Max(found ?? 0, known) + 1;
                DirectoryGeneration.Write(files, directory.Path, generation);
            }
            catch (Exception e) when (LogStorageException.IsStorageError(e))
            {
                Log.GenerationNotRaised(log, e, directory.Path);
                generation = found ?? 0;
            }
            directories.Add(new(id, generation));
            if (found is null || found >= known) continue;
            Log.DirectoryRolledBack(log, directory.Path);
            rolledBack.Add(directory);
        }

        var missing = recorded.RemoveAll(known => directories.Any(found => found.Id == known.Id));
        if (hasFailedDirectory) return new([.. directories, .. missing], HasLostDirectory: false, rolledBack.ToImmutable());
        foreach (var directory in missing) Log.DirectoryReplaced(log, directory.Id);
        return new(directories.ToImmutable(), HasLostDirectory: !missing.IsEmpty, rolledBack.ToImmutable());
    }
}
