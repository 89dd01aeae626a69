using ActorBroker.Apis;
using ActorBroker.Backups;
using ActorBroker.Backups.Handlers;
using ActorBroker.Controller;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Mirroring;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Core.Controller.ControllerCommand;

namespace ActorBroker.Mirroring.Handlers;

/// <summary>Selects a recovery point, reports what can't be restored from it, and creates the mirror that restores it.</summary>
internal sealed class RestoreBackupHandler(MirrorEnvironment environment) : ApiHandler<RestoreBackupRequest, RestoreBackupResponse>
{
    /// <summary>The names are stored in the mirror's options.</summary>
    private const int MaxTopics = 1000;

    protected override Rule Permissions => new Rule().Cluster(AclOperation.Alter, (_, need) => new(need.Error, need.Message));

    protected override async ValueTask<RestoreBackupResponse> HandleAsync(RestoreBackupRequest request, RequestContext context)
    {
        if (request.NewName is not null && request.Topics.Length != 1)
            return new(ErrorCode.InvalidRequest, "A new name requires exactly one topic.");
        if (request.Topics.Length > MaxTopics)
            return new(ErrorCode.InvalidRequest, $"A restore can name at most {MaxTopics} topics.");
        return await TargetRequests.ServeAsync(
            environment.Backups, request.Url, context, (store, cancellation) => StartAsync(request, store, context, cancellation),
            failure => new(failure.Error, failure.Message)).ConfigureAwait(false);
    }

    private async Task<RestoreBackupResponse> StartAsync(
        RestoreBackupRequest request, BackupStore store, RequestContext context, CancellationToken cancellation)
    {
        var name = (await TargetRequests.ListAsync(store, request.UntilMs, cancellation).ConfigureAwait(false))[^1];
        var settings = new RestoreSettings(store.Url.ToString(), name, request.Topics, request.NewName, request.SkipsGroups);
        var plan = new RestorePlan(await store.GetPointAsync(name, cancellation).ConfigureAwait(false), settings);
        // The request may use the names of queues, which can contain the separator of the stored list.
        if (!settings.IsWholeCluster) settings = settings with { Topics = [.. plan.Topics.Select(topic => topic.Name)] };
        var image = environment.Image;
        // If the mirror exists, the controller decides whether this request is a retry.
        if (image.Mirrors.Mirror(request.Name) is null && plan.ProblemIn(image) is { } problem)
            return new(ErrorCode.InvalidRequest, problem);

        var findings = new Findings();
        foreach (var warning in plan.WarningsIn(image, environment.RegistryTopic)) findings.Warn(warning);
        if (settings.IsWholeCluster && plan.Source.Acls.All.Count > 0 && AclConfigs.PolicyOf(environment.Parts.Options.Settings) is null)
            findings.Warn($"This cluster has no {BrokerConfigs.AuthorizerClassName}, so the restored ACLs have no effect yet.");
        new RestoredDefinitions(plan, settings, image).AfterRecords(environment.Parts.Options.Settings, environment.Ids.Next, findings);
        var mirror = new MirrorImage(
            environment.Ids.Next(), request.Name, plan.Source.ClusterId, Revision: 0, MirrorState.Promoting, settings.ToOptions());
        var create = new CreateMirror(mirror, Adopted: [], request.ValidateOnly);
        var result = (await environment.Controller.AskAsync(context, create, timeoutMs: 0, failure => new MirrorCommand.Answer(failure))
            .ConfigureAwait(false)).Result;
        return new(result.Error, result.Message)
        {
            PointMs = name.TimeMs,
            Topics = [.. plan.Topics.Select(plan.DisplayNameOf).Order(StringComparer.Ordinal)],
            Warnings = findings.Warnings,
        };
    }
}
