using System.Globalization;
using System.Text;
using ActorBroker.Journal.Checkpoints;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Epochs;

/// <summary>The checksum of a log's leader epochs, in the name of an empty file. Kafka's format for the epochs has no room for one, and a
/// wrong digit there would make replicas truncate their logs. A name needs no flush of its own. It also has the log start, so that a log
/// that loses its first segment notices the missing records, even if the epochs are lost too or begin later.</summary>
/// <param name="names">The names of the checksum files that the folder has. After a crash there may be two, and a log written by
/// Kafka has none.</param>
internal sealed class EpochChecksum(ILogFileSystem files, string directory, List<string> names)
{
    public const string Prefix = LeaderEpochCache.FileName + ".crc-";

    private const char StartSeparator = '@';

    /// <summary>The log start that was saved last, or null if no name has one.</summary>
    public Offset? Start => HighestStartOf(names);

    public bool Confirms(LeaderEpochs epochs) => names.Count == 0 || NamesOf(epochs).Count > 0;

    /// <summary>Returns the log start that was saved with these epochs, or null if no name has one.</summary>
    public Offset? StartSavedWith(LeaderEpochs epochs) => HighestStartOf(NamesOf(epochs));

    /// <summary>Runs <paramref name="write"/> while the checksums of both the old and the new epochs exist.</summary>
    public void Replace(LeaderEpochs epochs, Offset? start, Action write)
    {
        var name = start is null ? NameOf(epochs) : $"{NameOf(epochs)}{StartSeparator}{start}";
        if (!names.Contains(name))
        {
            files.Open(Path.Combine(directory, name), LogFileMode.CreateEmpty).Dispose();
            names.Add(name);
        }
        write();
        Delete(except: name);
    }

    public void Delete(string? except = null)
    {
        foreach (var old in names.FindAll(each => each != except))
        {
            files.DeleteFile(Path.Combine(directory, old));
            names.Remove(old);
        }
    }

    private List<string> NamesOf(LeaderEpochs epochs)
    {
        var withoutStart = NameOf(epochs);
        return names.FindAll(name => name.Split(StartSeparator)[0] == withoutStart);
    }

    private static Offset? HighestStartOf(List<string> names) => names.Max(StartOf) is { } start ? new Offset(start) : null;

    private static string NameOf(LeaderEpochs epochs)
    {
        var text = string.Join(' ', epochs.Entries.Select(entry => $"{entry.Epoch} {entry.StartOffset}"));
        return Prefix + Crc32C.Compute(Encoding.ASCII.GetBytes(text)).ToString("x8", CultureInfo.InvariantCulture);
    }

    private static long? StartOf(string name) =>
        name.Split(StartSeparator) is [_, var text] && CheckpointText.TryNumber(text, out var start) ? start : null;
}
