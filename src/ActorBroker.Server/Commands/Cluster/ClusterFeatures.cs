using System.CommandLine;
using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>cluster features</c> and <c>cluster upgrade</c>, like kafka-features.</summary>
internal static class ClusterFeatures
{
    public static Command Describe(CommandIo io)
    {
        var command = new ClusterVerb(
            io, "features", "Show the cluster's metadata.version and other features, and the levels that a broker supports");
        var lines = KafkaScripts.Lines(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            var features = await new FeatureAdmin(client).DescribeAsync(cancellation);
            if (!lines.Value)
                output.Rows(["Feature", "Level", "SupportedMin", "SupportedMax"],
                    features.Select(f => new object?[] { f.Name, f.Level, f.Min, f.Max }));
            else
                foreach (var f in features)
                    output.Line(
                        $"Feature: {f.Name}\tSupportedMinVersion: {f.Min}\tSupportedMaxVersion: {f.Max}\tFinalizedVersionLevel: {f.Level}\t"
                        + $"Epoch: {f.Epoch}");
        });
    }

    public static Command Upgrade(CommandIo io)
    {
        var command = new ClusterVerb(
            io, "upgrade",
            "Finalize an upgrade by raising metadata.version. Brokers running an older release can no longer start afterward");
        var level = command.Flag<short?>("--metadata", "The new metadata.version; default: the highest that the broker supports", "LEVEL");
        var features = command.Flag<string[]>("--feature", "Alternative to --metadata, using the kafka-features syntax", "NAME=LEVEL");
        var dryRun = command.Switch("--dry-run", "Only check that all brokers support the level");
        return command.Runs(async (client, output, cancellation) =>
        {
            List<UpdateFeaturesRequest.Update> updates = [.. KeyValues.Of(features).Select(UpdateOf)];
            var admin = new FeatureAdmin(client);
            var version = await admin.MetadataVersionAsync(cancellation) ?? throw new KafkaException(
                ErrorCode.UnsupportedVersion,
                "The broker's release does not support metadata.version. Restart every broker on the new release first.");
            if (updates.Count == 0 || level.Value is not null)
                updates.Add(new(version.Name, level.Value ?? version.Max));
            var isDry = dryRun.Value;
            await admin.UpdateAsync([.. updates], isDry, cancellation);
            foreach (var update in updates)
                output.Result(
                    new { feature = update.Feature, level = update.Level, dryRun = isDry },
                    $"{update.Feature} {(isDry ? "can be" : "was")} upgraded to {update.Level}.");
        });
    }

    /// <summary>The line of <c>cluster status</c>. An upgrade in progress is no problem, because scripts wait for that status between
    /// restarts.</summary>
    public static string StatusOf(Feature version) => $"{version.Name}: {version.Level}" + (version.Level < version.Max
        ? $"  The upgrade to {version.Max} is not finalized. Once all brokers are on the new release, run: actorbroker cluster upgrade"
        : "");

    private static UpdateFeaturesRequest.Update UpdateOf(KeyValuePair<string, string> given) =>
        short.TryParse(given.Value, NumberStyles.None, CultureInfo.InvariantCulture, out var level)
            ? new(given.Key, level)
            : throw new UsageException(
                $"--feature: invalid level '{given.Value}'. Run 'actorbroker cluster features' to list the supported levels.");
}
