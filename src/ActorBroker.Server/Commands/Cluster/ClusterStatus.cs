using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary><c>cluster status</c> prints counts of brokers and partitions, and problems with their solutions.</summary>
internal static class ClusterStatus
{
    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "status", "Show problems of the cluster and how to solve them; ends with 1 if there are any");
        var canStop = command.Flag<int?>(
            "--can-stop",
            "Fail if this broker can't be stopped now: a partition would have fewer than min.insync.replicas, or the cluster no controller",
            "ID");
        return command.Runs(async (client, output, cancellation) =>
        {
            if (canStop.Value is { } stopping)
            {
                var check = await StopCheck.ReadAsync(client, new BrokerId(stopping), cancellation);
                output.Result(
                    new { broker = stopping, canStop = check.Harm is null, neededBy = check.NeededBy, endsCluster = check.EndsCluster },
                    check.Harm ?? $"Broker {stopping} can be stopped.");
                return check.Harm is null ? ExitCode.Ok : ExitCode.Failed;
            }

            var admin = new ClusterAdmin(client);
            var topics = await new TopicAdmin(client).AllAsync(cancellation);
            var minimum = await admin.MinInSyncAsync(topics.Select(t => t.Name!), cancellation);
            var described = await admin.DescribeAsync(cancellation);
            var silent = await admin.SilentAsync(described.Brokers, cancellation);
            var serving = described.Brokers.Where(b => !b.IsFenced).Select(b => b.BrokerId).Except(silent).ToList();
            var brokers = await admin.Health.BrokersAsync(serving, cancellation);
            var health = await ClusterHealth.ReadAsync(admin, described, silent, topics, minimum, brokers, cancellation);
            health = health.WithFull(await new LogDirsAdmin(client).FullAsync(serving, cancellation));
            health = health with { MetadataVersion = await new FeatureAdmin(client).MetadataVersionAsync(cancellation) };
            if (output.IsJson) output.Json(health);
            else foreach (var line in health.Lines().Concat(health.Problems)) output.Line(line);
            return health.Problems.Length == 0 ? ExitCode.Ok : ExitCode.Failed;
        });
    }
}
