using System.Globalization;
using System.Text;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using static ActorBroker.Journal.Migration.SmallFiles;

namespace ActorBroker.Journal.Migration;

/// <summary>The file <c>leader-epoch-checkpoint</c> of earlier releases, with a line <c>epoch startOffset</c> for each epoch. From format 7
/// on, the name of an empty file has its checksum and the log start. After a crash there may be two such names.</summary>
internal static class OldEpochFile
{
    public const string Name = "leader-epoch-checkpoint";

    private const string ChecksumPrefix = Name + ".crc-";
    private const char StartSeparator = '@';

    /// <param name="names">The files of the folder.</param>
    /// <param name="otherStarts">Log starts from other files, which can confirm that of epochs whose checksum is out of date.</param>
    /// <returns>The epochs if a checksum confirms them, and the log start that was saved with them, if it is known.</returns>
    public static (LeaderEpochs Epochs, Offset? Start) Read(
        ILogFileSystem files, string folder, IEnumerable<string> names, params Offset?[] otherStarts)
    {
        var checksums = names.Where(name => name.StartsWith(ChecksumPrefix, StringComparison.Ordinal)).ToList();
        var epochs = ReadUnverified(files, folder);
        if (epochs.Entries is not [var first, ..]) return (epochs, HighestStartOf(checksums));
        if (checksums.Count == 0) return (LeaderEpochs.Empty, first.StartOffset);
        var matching = checksums.FindAll(name => name.Split(StartSeparator)[0] == ChecksumNameOf(epochs));
        if (matching.Count > 0) return (epochs, Offset.Min(first.StartOffset, HighestStartOf(matching) ?? first.StartOffset));
        var named = HighestStartOf(checksums);
        return (LeaderEpochs.Empty, first.StartOffset > named && otherStarts.Contains(first.StartOffset) ? first.StartOffset : named);
    }

    public static LeaderEpochs ReadUnverified(ILogFileSystem files, string folder) =>
        Parse(OldCheckpointText.Read(files, Path.Combine(folder, Name)));

    public static void Write(ILogFileSystem files, string folder, LeaderEpochs epochs, Offset logStart)
    {
        OldCheckpointText.Write(files, Path.Combine(folder, Name), [.. LinesOf(epochs)]);
        WriteBytes(files, Path.Combine(folder, $"{ChecksumNameOf(epochs)}{StartSeparator}{logStart}"), []);
    }

    private static LeaderEpochs Parse(List<string[]>? lines)
    {
        List<EpochStart> entries = [];
        foreach (var words in lines ?? [])
        {
            if (words is not [var first, var second] || NumberOf(first) is not ({ } epoch and <= int.MaxValue)) return LeaderEpochs.Empty;
            if (NumberOf(second) is not { } start) return LeaderEpochs.Empty;
            entries.Add(new(new((int)epoch), new(start)));
        }
        return LeaderEpochs.Of(entries);
    }

    private static IEnumerable<string> LinesOf(LeaderEpochs epochs) => epochs.Entries.Select(entry => $"{entry.Epoch} {entry.StartOffset}");

    private static string ChecksumNameOf(LeaderEpochs epochs) => ChecksumPrefix
        + Crc32C.Compute(Encoding.ASCII.GetBytes(string.Join(' ', LinesOf(epochs)))).ToString("x8", CultureInfo.InvariantCulture);

    private static Offset? HighestStartOf(List<string> checksums) =>
        checksums.Max(name => name.Split(StartSeparator) is [_, var text] ? NumberOf(text) : null) is { } start ? new Offset(start) : null;
}
