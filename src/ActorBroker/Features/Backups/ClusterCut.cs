using ActorBroker.Core.Backups;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;

namespace ActorBroker.Backups;

/// <summary>Log ends of all partitions that contain each committed transaction entirely or not at all, and no position that is ahead of its
/// records. See <see cref="CutRules"/>.</summary>
/// <param name="Image">The metadata at the end of the cut.</param>
/// <param name="StartedMs">The cut has everything that was acknowledged before this time, in milliseconds since 1970.</param>
/// <param name="TimeMs">Nothing in the cut was written after this time.</param>
internal sealed record ClusterCut(MetadataImage Image, long StartedMs, long TimeMs, List<LogBounds> Logs)
{
    private static readonly TimeSpan ControllerTimeout = TimeSpan.FromSeconds(15);

    /// <param name="isRetry">True to check first that all leaders respond, so that an outage doesn't keep delaying commits.</param>
    /// <exception cref="IOException">The cluster has changed meanwhile, or a part of it is unavailable.</exception>
    /// <exception cref="TimeoutException">The controller did not respond.</exception>
    public static async Task<ClusterCut> TakeAsync(
        BackupImage backup, BackupEnvironment environment, bool isRetry, CancellationToken cancellation)
    {
        using var turn = await environment.Cuts.TakeAsync(cancellation).ConfigureAwait(false);
        var leaders = new ClusterLogs(environment);
        if (isRetry) await leaders.DescribeAsync(CutRules.TopicsOf(environment.Image), cancellation).ConfigureAwait(false);

        var startedMs = environment.NowMs;
        var before = environment.Image;
        var stages = CutRules.Stages(before, BrokerConfigs.SchemaRegistryTopic.Of(environment.Parts.Options.Settings)).ToList();
        var starts = await leaders.DescribeAsync(CutRules.ConsumedTopics(before), cancellation).ConfigureAwait(false);
        var logs = await environment.Commits.RunAsync(before, async () =>
        {
            List<LogBounds> all = [];
            foreach (var stage in stages) all.AddRange(await leaders.DescribeAsync(stage, cancellation).ConfigureAwait(false));
            return CutRules.WithEarlierStarts(all, starts);
        }).ConfigureAwait(false);
        var timeMs = environment.NowMs;

        var after = await ConfirmAsync(backup, environment, cancellation).ConfigureAwait(false);
        return CutRules.ProblemWith(before, after) is { } problem
            ? throw new IOException(problem)
            : new(after, startedMs, timeMs, logs.FindAll(log => after.Topic(log.Log.Topic) is not null));
    }

    /// <summary>Checks that this broker still coordinates the backup, and returns metadata that is at least as new as the call.</summary>
    public static async Task<MetadataImage> ConfirmAsync(BackupImage backup, BackupEnvironment environment, CancellationToken cancellation)
    {
        var command = new ControllerCommand.ConfirmBackup(backup, environment.Parts.Options.Id);
        var answer = await environment.Controller.AskAsync<ControllerCommand.BackupCommand.Answer>(command, ControllerTimeout)
            .WaitAsync(cancellation).ConfigureAwait(false);
        return answer.Result.IsOk ? environment.Image : throw new IOException(answer.Result.Message);
    }
}
