using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Core.Backups;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Security;

namespace ActorBroker.Server.Commands;

/// <summary>The verbs of <c>backup</c> that manage the backups of this cluster.</summary>
internal static class BackupCommands
{
    private static readonly string[] Columns =
        ["BACKUP", "URL", "INTERVAL-MS", "RETENTION-MS", "THROTTLE", "LAST-POINT", "AGE-SECONDS", "UPLOADED-BYTES"];

    public static string TextOf(DateTimeOffset point) => PointName.TextOf(point.ToUnixTimeMilliseconds());

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "create", "Start backing up all records, metadata and consumer positions continuously");
        var name = NameOf(command);
        var to = command.Flag<string?>("--to", $"The target: {BackupUrl.Syntax}", "URL");
        var options = OptionsOf(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            var url = to.Value ?? throw new UsageException($"Missing --to. Specify the target as {BackupUrl.Syntax}");
            await new AdminClient(client).CreateBackupAsync(name.Value, url, options(), cancellation);
            output.Result(
                new { backup = name.Value, created = true },
                $"Created backup '{name.Value}'. To wait for a recovery point, run: actorbroker backup status {name.Value} --wait");
        });
    }

    public static Command Update(CommandIo io)
    {
        var command = new ClusterVerb(io, "update", "Change a backup's interval, retention or throttle");
        var name = NameOf(command);
        var options = OptionsOf(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            if (options() == new BackupOptions()) throw new UsageException("Specify at least one setting to change");
            await new AdminClient(client).UpdateBackupAsync(name.Value, options(), cancellation);
            output.Result(new { backup = name.Value, updated = true }, $"Updated backup '{name.Value}'.");
        });
    }

    public static Command Delete(CommandIo io)
    {
        var command = new ClusterVerb(io, "delete", "Stop a backup; its recovery points remain in the target");
        var name = NameOf(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            if (!await new AdminClient(client).DeleteBackupAsync(name.Value, cancellation)) throw BackupAdmin.NotFound(name.Value);
            output.Result(
                new { backup = name.Value, deleted = true },
                $"Deleted backup '{name.Value}'. Its recovery points remain in the target, and no longer expire.");
        });
    }

    public static Command Status(CommandIo io)
    {
        var command = new ClusterVerb(io, "status", "Show each backup's latest recovery point; exits with code 1 on a problem or a loss");
        var name = command.Argument<string?>("NAME", "The backup name; default: all backups", ArgumentArity.ZeroOrOne);
        var wait = command.Switch("--wait", "First wait until the backup contains everything that has been written so far");
        return command.Runs(async (client, output, cancellation) =>
        {
            var admin = new AdminClient(client);
            IReadOnlyList<BackupInfo> backups = (name.Value, wait.Value) switch
            {
                (null, true) => throw new UsageException("--wait requires the name of a backup"),
                (null, _) => await admin.ListBackupsAsync(cancellation),
                ({ } one, true) => [await admin.WaitForBackupAsync(one, text => io.Error.WriteLine(PrintableText.Of(text)), cancellation)],
                ({ } one, _) => [await admin.DescribeBackupAsync(one, cancellation)],
            };
            List<Row> rows = [.. backups.Select(RowOf)];
            Print(rows, output);
            return rows.TrueForAll(row => row is { Problem: null, Losses: [] }) ? ExitCode.Ok : ExitCode.Failed;
        });
    }

    private static Operand<string> NameOf(Verb command) => command.Argument<string>("NAME", "The backup name");

    private static Func<BackupOptions> OptionsOf(Verb command)
    {
        var interval = command.Flag<long?>("--interval-ms", "Time between recovery points; default: 60000", "MS");
        var retention = command.Flag<long?>("--retention-ms", "How long recovery points are kept; default: 604800000 (7 days)", "MS");
        var throttle = command.Flag<long?>(
            "--throttle", "Maximum bytes per second that each broker uploads; default: 0, for no limit", "BYTES");
        return () => new() { Interval = TimeOf(interval), Retention = TimeOf(retention), BytesPerSecond = ValueOf(throttle) };

        static TimeSpan? TimeOf(Flag<long?> flag) => ValueOf(flag) is { } ms ? TimeSpan.FromMilliseconds(ms) : null;

        static long? ValueOf(Flag<long?> flag) => flag.Value is < 0 or > 100_000_000_000_000
            ? throw new UsageException($"{flag.Name}: value '{flag.Value}' is out of range")
            : flag.Value;
    }

    private static Row RowOf(BackupInfo backup) => new(
        backup.Name, backup.Url, (long)backup.Interval.TotalMilliseconds, (long)backup.Retention.TotalMilliseconds, backup.BytesPerSecond,
        backup.Progress?.LastPoint is { } point ? TextOf(point) : null, (long?)backup.Progress?.Age?.TotalSeconds,
        backup.Progress?.UploadedBytes, backup.Progress is null ? "Its coordinator did not respond." : backup.Progress.Problem,
        backup.Progress?.Losses ?? []);

    private static void Print(List<Row> rows, Output output)
    {
        if (output.IsJson)
        {
            output.Json(rows);
            return;
        }
        output.Table(Columns, rows.Select(object?[] (row) =>
        [
            row.Backup, row.Url, row.IntervalMs, row.RetentionMs, row.Throttle == 0 ? "none" : row.Throttle, row.LastPoint, row.AgeSeconds,
            row.UploadedBytes,
        ]));
        List<string> notes =
        [
            .. rows.Where(row => row.Problem is not null).Select(row => $"Problem with backup '{row.Backup}': {row.Problem}"),
            .. rows.SelectMany(row => row.Losses, (row, loss) => $"Loss in backup '{row.Backup}': {loss}"),
        ];
        if (notes.Count > 0) output.Line("");
        foreach (var note in notes) output.Line(note);
    }

    private sealed record Row(
        string Backup, string Url, long IntervalMs, long RetentionMs, long Throttle, string? LastPoint, long? AgeSeconds,
        long? UploadedBytes, string? Problem, IReadOnlyList<string> Losses);
}
