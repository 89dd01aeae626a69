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
        var (cluster, lines) = (new ClusterFlags(), KafkaScripts.Lines());
        var command = new Command(
            "features", "Show the cluster's metadata.version and other features, and the levels that a broker supports")
        {
            lines,
        };
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var (features, output) = (await new FeatureAdmin(client).DescribeAsync(cancellation), cluster.Output(parsed, io));
            if (!parsed.GetValue(lines))
                output.Rows(["Feature", "Level", "SupportedMin", "SupportedMax"],
                    features.Select(f => new object?[] { f.Name, f.Level, f.Min, f.Max }));
            else
                foreach (var f in features)
                    output.Line(
                        $"Feature: {f.Name}\tSupportedMinVersion: {f.Min}\tSupportedMaxVersion: {f.Max}\tFinalizedVersionLevel: {f.Level}\t"
                        + $"Epoch: {f.Epoch}");
            return ExitCode.Ok;
        });
        return command;
    }

    public static Command Upgrade(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var level = new Option<short?>("--metadata")
        {
            Description = "The new metadata.version; default: the highest that the broker supports",
            HelpName = "LEVEL",
        };
        var features = new Option<string[]>("--feature") { Description = "The same, as kafka-features writes it", HelpName = "NAME=LEVEL" };
        var dryRun = new Option<bool>("--dry-run") { Description = "Only check that all brokers support the level" };
        var command = new Command(
            "upgrade", "Finalize an upgrade: raise metadata.version. Afterwards no broker of an older release can start")
        {
            level, features, dryRun,
        };
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            List<UpdateFeaturesRequest.Update> updates = [.. KeyValues.Parse(features.Name, parsed.GetValue(features)).Select(UpdateOf)];
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var admin = new FeatureAdmin(client);
            var version = await admin.MetadataVersionAsync(cancellation) ?? throw new KafkaException(
                ErrorCode.UnsupportedVersion,
                "The broker runs a release without metadata.version. Start each broker with the new release first.");
            if (updates.Count == 0 || parsed.GetValue(level) is not null)
                updates.Add(new(version.Name, parsed.GetValue(level) ?? version.Max));
            var isDry = parsed.GetValue(dryRun);
            await admin.UpdateAsync([.. updates], isDry, cancellation);
            foreach (var update in updates)
                cluster.Output(parsed, io).Result(
                    new { feature = update.Feature, level = update.Level, dryRun = isDry },
                    $"{update.Feature} {(isDry ? "can be" : "was")} upgraded to {update.Level}.");
            return ExitCode.Ok;
        });
        return command;
    }

    /// <summary>The line of <c>cluster status</c>. An upgrade in progress is no problem, because scripts wait for that status between
    /// restarts.</summary>
    public static string StatusOf(Feature version) => $"{version.Name}: {version.Level}" + (version.Level < version.Max
        ? $"  The upgrade to {version.Max} is not finalized. When all brokers run the new release: actorbroker cluster upgrade"
        : "");

    private static UpdateFeaturesRequest.Update UpdateOf(KeyValuePair<string, string> given) =>
        short.TryParse(given.Value, NumberStyles.None, CultureInfo.InvariantCulture, out var level)
            ? new(given.Key, level)
            : throw new UsageException($"--feature: '{given.Value}' is not a level. actorbroker cluster features shows the levels.");
}
