using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Mirroring;

namespace ActorBroker.Server.Commands;

/// <summary><c>mirror status</c> lists the mirrors, or shows the progress and problems of one.</summary>
internal static class MirrorStatusCommand
{
    private static readonly string[] Columns = ["MIRROR", "STATE", "SOURCE", "TOPICS", "LAG", "SYNCED-SECONDS-AGO", "PROBLEMS"];
    private static readonly string[] PartitionColumns = ["TOPIC", "PARTITION", "PHASE", "END-OFFSET", "SOURCE-END-OFFSET", "LAG"];

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "status", "List mirrors, or show the lag and problems of one; '-' means unknown");
        var name = command.Argument<string?>("NAME", "The mirror name; default: list all mirrors", ArgumentArity.ZeroOrOne);
        return command.Runs(async (client, output, cancellation) =>
        {
            var admin = new AdminClient(client);
            var mirrors = name.Value is { } one
                ? [await admin.DescribeMirrorAsync(one, cancellation)]
                : await admin.ListMirrorsAsync(cancellation);
            if (mirrors is [{ UnavailableBrokers: [_, ..] brokers }, ..])
                io.Warn($"Some brokers did not respond ({string.Join(", ", brokers)}), so the status may be incomplete.");
            var now = io.Time.GetUtcNow();
            if (name.Value is null) output.Objects(Columns, mirrors.Select(mirror => SummaryOf(mirror, now)));
            else Describe(mirrors[0], SummaryOf(mirrors[0], now), output);
        });
    }

    public static string TextOf(Enum state) => state.ToString().ToLowerInvariant();

    private static void Describe(MirrorInfo mirror, Summary summary, Output output)
    {
        var partitions = mirror.Topics.SelectMany(topic => topic.Partitions, (topic, p) => new PartitionRow(
            topic.Name, p.Partition, TextOf(topic.Phase), p.EndOffset, p.SourceEndOffset, p.Lag, p.Problem, p.NeedsOperator)).ToList();
        var problems = mirror.Sync?.Problems ?? [];
        var warnings = mirror.Sync?.Warnings ?? [];
        var promotionBlocker = mirror.Sync?.PromotionBlocker;
        if (output.IsJson)
        {
            output.Json(new { summary, mirror.SourceClusterId, mirror.Options, partitions, problems, warnings, promotionBlocker });
            return;
        }
        output.Objects(Columns, [summary]);
        output.Line("");
        output.Table(["OPTION", "VALUE"], mirror.Options.Select(object?[] (option) => [option.Key, option.Value ?? "(hidden)"]));
        if (partitions.Count > 0)
        {
            output.Line("");
            output.Table(
                PartitionColumns,
                partitions.Select(object?[] (p) => [p.Topic, p.Partition, p.Phase, p.EndOffset, p.SourceEndOffset, p.Lag]));
        }
        List<string> notes =
        [
            .. partitions.Where(p => p.Problem is not null).Select(p => $"Problem: partition '{p.Topic}-{p.Partition}': {p.Problem}"),
            .. problems.Select(problem => $"Problem: {problem}"),
            .. warnings.Select(warning => $"Warning: {warning}"),
        ];
        if (promotionBlocker is not null) notes.Add($"The promotion is waiting: {promotionBlocker}");
        if (notes.Count > 0) output.Line("");
        foreach (var line in notes.SelectMany(note => note.Split('\n'))) output.Line(line);
    }

    private static Summary SummaryOf(MirrorInfo mirror, DateTimeOffset now)
    {
        var failing = mirror.Topics.Sum(topic => topic.Partitions.Count(partition => partition.Problem is not null));
        long? syncAge = mirror.Sync?.SucceededAt is { } synced ? Math.Max((long)(now - synced).TotalSeconds, 0) : null;
        var source = mirror.Options.GetValueOrDefault(MirrorSettings.BootstrapServersKey)
            ?? mirror.Options.GetValueOrDefault(MirrorImage.BackupUrlKey);
        return new(
            mirror.Name, TextOf(mirror.State), source, mirror.Topics.Count, mirror.Lag, syncAge,
            failing + (mirror.Sync?.Problems.Count ?? 0));
    }

    private sealed record Summary(string Mirror, string State, string? Source, int Topics, long? Lag, long? SyncedSecondsAgo, int Problems);

    private sealed record PartitionRow(
        string Topic, int Partition, string Phase, long? EndOffset, long? SourceEndOffset, long? Lag, string? Problem, bool NeedsOperator);
}
