using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Core.Backups;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Core.Controller.ControllerCommand;

namespace ActorBroker.Backups.Handlers;

/// <summary>A backup exports all records and credentials, so it requires the permission with which a user could grant itself any other.
/// Before a backup is created, this handler claims its target, which shows that it is writable.</summary>
internal sealed class AlterBackupHandler(BackupEnvironment environment) : ApiHandler<AlterBackupRequest, AlterBackupResponse>
{
    protected override Rule Permissions => new Rule().Cluster(AclOperation.Alter, (_, need) => new(need.Error, need.Message));

    protected override async ValueTask<AlterBackupResponse> HandleAsync(AlterBackupRequest request, RequestContext context)
    {
        var result = await AlterAsync(request, context).ConfigureAwait(false);
        return new(result.Error, result.Message);
    }

    private async Task<ApiResult> AlterAsync(AlterBackupRequest request, RequestContext context)
    {
        var creates = request.Operation is BackupOperation.Create;
        if (!creates && request.Url is not null)
            return new(ErrorCode.InvalidRequest, "The target of a backup can't be changed. Create another backup instead.");
        var url = BackupUrl.Parse(request.Url ?? "")?.ToString() ?? "";
        var id = new TopicIds(environment.Parts.Environment.NewId).Next();
        var command = new ChangeBackup(
            request.Operation, new BackupImage(id, request.Name, url, request.IntervalMs, request.RetentionMs, request.BytesPerSecond));
        var image = environment.Image;
        if (VersionGate.Refusal(image, command) is BackupCommand.Answer tooOld) return tooOld.Result;
        if (creates)
        {
            var result = BackupRules.Check(image, command, out _);
            if (result.IsOk) result = await TargetRequests.ServeAsync(environment, url, context, ClaimAsync, e => e).ConfigureAwait(false);
            if (!result.IsOk) return result;
        }
        var response = environment.Controller.AskAsync(context, command, timeoutMs: 0, failure => new BackupCommand.Answer(failure));
        return (await response.ConfigureAwait(false)).Result;

        async Task<ApiResult> ClaimAsync(BackupStore store, CancellationToken cancellation)
        {
            await store.ClaimAsync(image.ClusterId, cancellation).ConfigureAwait(false);
            if (image.Backups.ContainsKey(request.Name)) return ApiResult.Ok;

            // A cluster ID can be configured, so an empty replacement may have that of the lost cluster. Topic IDs are always random.
            var stored = await store.ListLogsAsync(cancellation).ConfigureAwait(false);
            return stored.Count == 0 || stored.Exists(log => image.Topic(log.Topic) is not null)
                ? ApiResult.Ok
                : new(
                    ErrorCode.InvalidConfig,
                    $"'{url}' holds a backup that has none of this cluster's topics, probably from an earlier cluster with the same ID. "
                    + "Continuing it would eventually delete those records. Use a new folder.");
        }
    }
}
