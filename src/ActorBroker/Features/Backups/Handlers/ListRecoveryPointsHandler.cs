using ActorBroker.Apis;
using ActorBroker.Core.Backups;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Backups.Handlers;

internal sealed class ListRecoveryPointsHandler(BackupEnvironment environment)
    : ApiHandler<ListRecoveryPointsRequest, ListRecoveryPointsResponse>
{
    protected override Rule Permissions => new Rule().Cluster(AclOperation.Alter, (_, need) => new(need.Error, need.Message));

    protected override ValueTask<ListRecoveryPointsResponse> HandleAsync(ListRecoveryPointsRequest request, RequestContext context) =>
        new(TargetRequests.ServeAsync(
            environment, request.Url, context, (store, cancellation) => ListAsync(store, request.UntilMs, cancellation),
            failure => new(failure.Error, failure.Message)));

    private static async Task<ListRecoveryPointsResponse> ListAsync(BackupStore store, long untilMs, CancellationToken cancellation)
    {
        var names = await TargetRequests.ListAsync(store, untilMs, cancellation).ConfigureAwait(false);
        var point = await store.GetPointAsync(names[^1], cancellation).ConfigureAwait(false);
        var image = CopiedMetadata.ToImage(point.Metadata);
        var topics =
            from log in point.Logs
            group log.Chain by image.Topic(log.Log.Topic) into chains
            where chains.Key is { IsInternal: false }
            let name = chains.Key!.Name
            select new ListRecoveryPointsResponse.Topic(
                image.DisplayNameOf(name), image.RoleOf(name).Kind, chains.Count(), chains.Sum(chain => chain.End - chain.Start));
        return new(default, null)
        {
            TimesMs = [.. names.Select(name => name.TimeMs)],
            Point = point.Name.ToString(),
            Topics = [.. topics.OrderBy(topic => topic.Name, StringComparer.Ordinal)],
        };
    }
}
