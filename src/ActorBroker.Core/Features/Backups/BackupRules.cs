using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Core.Controller.ControllerCommand;

namespace ActorBroker.Core.Backups;

/// <summary>The controller's rules for backups.</summary>
internal sealed class BackupRules : IControllerRules
{
    /// <summary>Each backup reads all records, and briefly delays commits for each of its recovery points.</summary>
    public const int MaxInCluster = 4;

    public const long DefaultIntervalMs = 60_000;
    public const long DefaultRetentionMs = 7 * DayMs;

    private const long DayMs = 24 * 3600 * 1000;
    private const long MinIntervalMs = 100;
    private const long MinBytesPerSecond = 1024;

    /// <summary>The coordinator lists all recovery points before it adds one.</summary>
    private const long MaxPoints = 100_000;

    public Decision? Decide(ClusterState state, ControllerCommand command, ControllerPolicy policy)
    {
        if (command is not BackupCommand) return null;
        MetadataEvent? change = null;
        var result = command is ChangeBackup alter ? Check(state.Image, alter, out change) : Confirm(state.Image, (ConfirmBackup)command);
        return new(result.IsOk && change is not null ? [change] : [], new BackupCommand.Answer(result));
    }

    /// <summary>Returns the broker that coordinates all backups, or none.</summary>
    public static BrokerId CoordinatorOf(MetadataImage image) => image.ServingBrokers.FirstOrDefault()?.Id ?? BrokerId.None;

    /// <param name="change">The event, or null if the command changes nothing.</param>
    public static ApiResult Check(MetadataImage image, ChangeBackup command, out MetadataEvent? change)
    {
        change = null;
        var requested = command.Backup;
        var current = image.Backups.GetValueOrDefault(requested.Name);
        switch (command.Operation)
        {
            case BackupOperation.Create:
                var created = Merge(new(requested.Id, requested.Name, requested.Url, DefaultIntervalMs, DefaultRetentionMs, 0), requested);
                if (current is not null)
                    return current == created with { Id = current.Id }
                        ? ApiResult.Ok
                        : new(ErrorCode.DuplicateResource, $"Backup '{current.Name}' already exists.");
                change = new MetadataEvent.BackupChanged(created);
                return CheckNew(image, created) is { IsOk: false } invalid ? invalid : CheckSettings(created);
            case BackupOperation.Update when current is null:
                return new(ErrorCode.ResourceNotFound, $"Backup '{requested.Name}' does not exist.");
            case BackupOperation.Update:
                var updated = Merge(current, requested);
                if (updated != current) change = new MetadataEvent.BackupChanged(updated);
                return CheckSettings(updated);
            case BackupOperation.Delete:
                if (current is not null) change = new MetadataEvent.BackupDeleted(current.Name);
                return ApiResult.Ok;
            default:
                return new(ErrorCode.InvalidRequest, $"Unknown backup operation {command.Operation}.");
        }
    }

    private static ApiResult Confirm(MetadataImage image, ConfirmBackup command) =>
        image.Backups.GetValueOrDefault(command.Backup.Name) == command.Backup && CoordinatorOf(image) == command.Coordinator
            ? ApiResult.Ok
            : new(ErrorCode.InvalidUpdateVersion, "The backup has changed, or another broker now coordinates it.");

    private static BackupImage Merge(BackupImage backup, BackupImage requested) => backup with
    {
        IntervalMs = requested.IntervalMs == -1 ? backup.IntervalMs : requested.IntervalMs,
        RetentionMs = requested.RetentionMs == -1 ? backup.RetentionMs : requested.RetentionMs,
        BytesPerSecond = requested.BytesPerSecond == -1 ? backup.BytesPerSecond : requested.BytesPerSecond,
    };

    private static ApiResult CheckNew(MetadataImage image, BackupImage backup)
    {
        if (JobNames.Problem("Backup", backup.Name) is { } problem) return new(ErrorCode.InvalidRequest, problem);
        if (BackupUrl.Parse(backup.Url) is not { } url) return new(ErrorCode.InvalidConfig, $"Invalid URL. Expected {BackupUrl.Syntax}.");
        foreach (var other in image.Backups.Values)
            if (BackupUrl.Parse(other.Url)! is var used && (used.PrefixOf(url) ?? url.PrefixOf(used)) is not null)
                return new(ErrorCode.InvalidConfig, $"'{url}' overlaps '{used}', which is the target of backup '{other.Name}'.");
        return image.Backups.Count < MaxInCluster
            ? ApiResult.Ok
            : new(ErrorCode.PolicyViolation, $"A cluster can have at most {MaxInCluster} backups.");
    }

    private static ApiResult CheckSettings(BackupImage backup)
    {
        var problem = backup.IntervalMs is < MinIntervalMs or > DayMs ? $"The interval must be between {MinIntervalMs} ms and one day."
            : backup.RetentionMs < backup.IntervalMs ? "The retention must be at least as long as the interval."
            : backup.RetentionMs / backup.IntervalMs > MaxPoints
                ? $"A backup can keep at most {MaxPoints} recovery points. Increase the interval, or reduce the retention to "
                    + $"{MaxPoints * backup.IntervalMs} ms."
            : backup.BytesPerSecond is not 0 and < MinBytesPerSecond
                ? $"The throttle must be at least {MinBytesPerSecond} bytes per second, or 0 for no limit."
            : null;
        return problem is null ? ApiResult.Ok : new(ErrorCode.InvalidConfig, problem);
    }
}
