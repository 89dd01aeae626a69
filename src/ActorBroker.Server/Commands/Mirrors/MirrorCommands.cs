using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Core.Mirroring;
using ActorBroker.Core.Security;

namespace ActorBroker.Server.Commands;

/// <summary>The verbs of <c>mirror</c> that change a mirror.</summary>
internal static class MirrorCommands
{
    public static Operand<string> NameOf(Verb command) => command.Argument<string>("NAME", "The mirror name");

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "create", "Start copying another cluster's topics and group offsets to this cluster");
        var name = NameOf(command);
        var flags = new MirrorFlags(command);
        var adopt = command.Switch("--adopt", "Take over topics that already exist here, if the source continues them; for failing back");
        var dryRun = command.Switch("--dry-run", "Inspect the source and show what would be copied, without creating the mirror");
        return command.Runs(async (client, output, cancellation) =>
        {
            var options = flags.Options();
            if (!options.ContainsKey(MirrorSettings.BootstrapServersKey))
                throw new UsageException("Missing --from. Specify the bootstrap brokers of the source cluster");
            if (!options.ContainsKey(MirrorSettings.TopicsKey.Name))
                throw new UsageException("Missing --topics. To copy all topics, use --topics '.*'");
            if (adopt.Value) options[MirrorSettings.AdoptsKey.Name] = "true";

            var plan = await new AdminClient(client).CreateMirrorAsync(name.Value, options, dryRun.Value, cancellation);
            foreach (var warning in plan.Warnings) io.Warn(warning);
            if (output.IsJson)
            {
                output.Json(new { mirror = name.Value, created = !dryRun.Value, plan.Topics, plan.Warnings });
                return;
            }
            var topics = Plural.Of(plan.Topics.Count, "topic");
            output.Line(dryRun.Value ? $"Mirror '{name.Value}' would copy {topics}." : $"Created mirror '{name.Value}' for {topics}.");
            foreach (var topic in plan.Topics) output.Line($"  {topic}");
        });
    }

    public static Command Update(CommandIo io)
    {
        var command = new ClusterVerb(io, "update", "Change a mirror's options; a properties file replaces all its connection settings");
        var name = NameOf(command);
        var flags = new MirrorFlags(command);
        var reset = command.Flag<string[]>(
            "--reset", "An option to reset to its default, such as throttle.bytes.per.second; may be repeated", "KEY");
        return command.Runs(async (client, output, cancellation) =>
        {
            var changes = flags.Options().ToDictionary(option => option.Key, string? (option) => option.Value);
            foreach (var key in reset.Value.Distinct())
            {
                if (!changes.TryAdd(key, null)) throw new UsageException($"Option '{key}' can't be both set and reset");
            }
            // An old password or certificate must not remain next to the new ones.
            if (flags.HasFile)
                foreach (var key in MirrorSettings.ClientKeys.Except([MirrorSettings.BootstrapServersKey])) changes.TryAdd(key, null);
            if (changes.Count == 0) throw new UsageException("Specify at least one option to change");

            var admin = new AdminClient(client);
            if (reset.Value.Length > 0)
            {
                var current = (await admin.DescribeMirrorAsync(name.Value, cancellation)).Options;
                foreach (var key in reset.Value.Except(current.Keys)) io.Warn($"Mirror '{name.Value}' has no option '{key}' to reset.");
            }
            await admin.UpdateMirrorAsync(name.Value, changes, cancellation);
            output.Result(new { mirror = name.Value, updated = true }, $"Updated mirror '{name.Value}'.");
        });
    }

    public static Command Pause(CommandIo io)
    {
        var command = new ClusterVerb(io, "pause", "Stop copying; the topics remain read-only");
        var name = NameOf(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            await new AdminClient(client).PauseMirrorAsync(name.Value, cancellation);
            output.Result(new { mirror = name.Value, paused = true }, $"Paused mirror '{name.Value}'.");
        });
    }

    public static Command Resume(CommandIo io)
    {
        var command = new ClusterVerb(
            io, "resume", "Continue copying, acknowledge gaps, retry stopped partitions, and cancel a waiting promotion");
        var name = NameOf(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            await new AdminClient(client).ResumeMirrorAsync(name.Value, cancellation);
            output.Result(new { mirror = name.Value, resumed = true }, $"Resumed mirror '{name.Value}'.");
        });
    }

    public static Command Promote(CommandIo io)
    {
        var command = new ClusterVerb(io, "promote", "Make mirrored topics writable once the source is idle and everything is copied");
        var name = NameOf(command);
        var topics = command.Flag<string[]>("--topic", "Promote only this topic, and keep mirroring the others; may be repeated", "TOPIC");
        var force = command.Switch("--force", "Don't wait for the source; records and group offsets that have not been copied are lost");
        var timeout = command.Flag<int>(
            "--timeout", "Seconds to wait; after that, the command fails but the promotion continues", "SECONDS", otherwise: () => 300);
        return command.Runs(async (client, output, cancellation) =>
        {
            if (timeout.Value < 0) throw new UsageException($"{timeout.Name}: invalid value '{timeout.Value}'. Expected at least 0");
            var options = new PromotionOptions
            {
                Topics = [.. topics.Value.Distinct()],
                Force = force.Value,
                Timeout = TimeSpan.FromSeconds(timeout.Value),
                OnWaiting = blocker => io.Error.WriteLine(PrintableText.Of(blocker.ReplaceLineEndings(" "))),
            };
            try
            {
                await new AdminClient(client).PromoteMirrorAsync(name.Value, options, cancellation);
            }
            catch (OperationCanceledException)
            {
                io.Warn($"Stopping this command does not cancel the promotion. See: actorbroker mirror status {name.Value}");
                throw;
            }
            var what = options.Topics.Count == 0 ? "" : $"{Plural.Of(options.Topics.Count, "topic")} of ";
            output.Result(
                new { mirror = name.Value, promoted = true, forced = force.Value },
                $"Promoted {what}mirror '{name.Value}'. Restart the producers and consumers with this cluster's address.");
        });
    }

    public static Command Delete(CommandIo io)
    {
        var command = new ClusterVerb(io, "delete", "Delete a mirror whose topics have all been promoted or deleted, or cancel a restore");
        var name = NameOf(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            if (!await new AdminClient(client).DeleteMirrorAsync(name.Value, cancellation)) throw MirrorAdmin.NotFound(name.Value);
            output.Result(new { mirror = name.Value, deleted = true }, $"Deleted mirror '{name.Value}'.");
        });
    }
}
