using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Core.Security;
using ActorBroker.Protocol;
using static ActorBroker.Server.Commands.BackupCommands;

namespace ActorBroker.Server.Commands;

/// <summary>The verbs of <c>backup</c> that read a target, which another cluster may have written.</summary>
internal static class RecoveryCommands
{
    public static Command List(CommandIo io)
    {
        var command = new ClusterVerb(io, "list", "Show a backup's range of recovery points and its topics; --json lists every point");
        var source = new Source(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            var admin = new AdminClient(client);
            var contents = await admin.ListRecoveryPointsAsync(await source.UrlAsync(admin, cancellation), source.Until, cancellation);
            var points = contents.Points.Select(TextOf).ToList();
            var topics = contents.Topics.Select(each => new { topic = each.Name, kind = each.Kind.Name(), each.Partitions, each.Offsets });
            if (output.IsJson)
            {
                output.Json(new { points, topics });
                return;
            }
            output.Line($"{Plural.Of(points.Count, "recovery point")} from {points[0]} to {points[^1]}. The last one contains:");
            output.Line("");
            output.Objects(["TOPIC", "KIND", "PARTITIONS", "OFFSETS"], topics);
        });
    }

    public static Command Verify(CommandIo io)
    {
        var command = new ClusterVerb(io, "verify", "Read a whole recovery point; exits with code 1 if an object is missing or corrupt");
        var source = new Source(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            var admin = new AdminClient(client);
            var result = await admin.VerifyBackupAsync(await source.UrlAsync(admin, cancellation), source.Until, cancellation);
            var isIntact = result.Problems.Count == 0;
            var point = TextOf(result.Point);
            if (!output.IsJson)
                foreach (var problem in result.Problems) output.Line(problem);
            output.Result(
                new { point, isIntact, result.Objects, result.Bytes, result.Problems },
                isIntact
                    ? $"The recovery point of {point} is intact: {Plural.Of(result.Objects, "object")}, {ByteSize.Text(result.Bytes)}."
                    : $"The recovery point of {point} can't be restored completely.");
            return isIntact ? ExitCode.Ok : ExitCode.Failed;
        });
    }

    public static Command Restore(CommandIo io)
    {
        var command = new ClusterVerb(io, "restore", "Restore topics at their original offsets, or everything into an empty cluster");
        var source = new Source(command);
        var topics = command.Flag<string[]>("--topic", "Restore only this topic or queue, which must not exist; may be repeated", "TOPIC");
        var newName = command.Flag<string?>("--as", "Restore the topic's records under this name, without its consumers", "NAME");
        var skipGroups = command.Switch("--skip-groups", "Don't restore the offsets of consumer groups and share groups");
        var name = command.Flag<string>("--name", "The name of the mirror that runs the restore", "NAME", otherwise: () => "restore");
        var dryRun = command.Switch("--dry-run", "Show what would be restored, without restoring it");
        return command.Runs(async (client, output, cancellation) =>
        {
            if (newName.Value is not null && topics.Value.Length != 1) throw new UsageException("--as requires exactly one --topic");
            var admin = new AdminClient(client);
            var options = new RestoreOptions
            {
                Topics = topics.Value,
                NewName = newName.Value,
                Until = source.Until,
                SkipGroups = skipGroups.Value,
                Name = name.Value,
                ValidateOnly = dryRun.Value,
            };
            var plan = await admin.StartRestoreAsync(await source.UrlAsync(admin, cancellation), options, cancellation);
            foreach (var warning in plan.Warnings) io.Warn(warning);
            if (!dryRun.Value) await CompleteAsync(admin, name.Value, io, cancellation);
            var point = TextOf(plan.Point);
            output.Result(
                new { point, restored = !dryRun.Value, plan.Topics, plan.Warnings },
                $"{(dryRun.Value ? "Would restore" : "Restored")} {Plural.Of(plan.Topics.Count, "topic")} as of {point}.");
            if (!output.IsJson)
                foreach (var topic in plan.Topics) output.Line($"  {topic}");
        });
    }

    private static async Task CompleteAsync(AdminClient admin, string name, CommandIo io, CancellationToken cancellation)
    {
        try
        {
            await admin.CompleteRestoreAsync(
                name, blocker => io.Error.WriteLine(PrintableText.Of(blocker.ReplaceLineEndings(" "))), cancellation);
        }
        catch (Exception e) when (e is not KafkaException { Code: ErrorCode.ResourceNotFound or ErrorCode.InvalidRequest })
        {
            io.Warn($"The restore continues on the brokers. Watch it with 'actorbroker mirror status {name}'. 'actorbroker mirror delete "
                + $"{name}' cancels it, or removes its entry once it is complete.");
            throw;
        }
    }

    /// <summary>The operand and the flag that select a recovery point.</summary>
    private sealed class Source(Verb command)
    {
        private readonly Operand<string> _backup = command.Argument<string>("BACKUP", "The URL of a target, or the name of a backup");

        private readonly Flag<string?> _until = command.Flag<string?>(
            "--until", "Use the last recovery point at or before this time, such as 2026-01-31T12:00:00; UTC if no zone is given", "TIME");

        public DateTimeOffset? Until => TimeFlag.MillisecondsOf(_until) is { } ms ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null;

        public async Task<string> UrlAsync(AdminClient admin, CancellationToken cancellation) =>
            _backup.Value.Contains('/') ? _backup.Value : (await admin.DescribeBackupAsync(_backup.Value, cancellation)).Url;
    }
}
