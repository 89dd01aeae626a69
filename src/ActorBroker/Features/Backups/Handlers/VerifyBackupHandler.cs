using ActorBroker.Apis;
using ActorBroker.Core.Backups;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Backups.Handlers;

/// <summary>The broker reads the objects itself, because only it has the credentials for the target.</summary>
internal sealed class VerifyBackupHandler(BackupEnvironment environment) : ApiHandler<VerifyBackupRequest, VerifyBackupResponse>
{
    private const int MaxProblems = 100;

    /// <summary>No further object is read after this time, so that the response arrives before the client's timeout.</summary>
    private static readonly TimeSpan WorkTime = TimeSpan.FromSeconds(5);

    protected override Rule Permissions => new Rule().Cluster(AclOperation.Alter, (_, need) => new(need.Error, need.Message));

    protected override ValueTask<VerifyBackupResponse> HandleAsync(VerifyBackupRequest request, RequestContext context) =>
        PointName.Parse(request.Point) is { } name && request.Log >= 0
            ? new(TargetRequests.ServeAsync(
                environment, request.Url, context, (store, cancellation) => VerifyAsync(store, name, request, cancellation),
                failure => new(failure.Error, failure.Message)))
            : new(new VerifyBackupResponse(ErrorCode.InvalidRequest, "Invalid recovery point or partition index."));

    private async Task<VerifyBackupResponse> VerifyAsync(
        BackupStore store, PointName name, VerifyBackupRequest request, CancellationToken cancellation)
    {
        var point = await store.GetPointAsync(name, cancellation).ConfigureAwait(false);
        var image = CopiedMetadata.ToImage(point.Metadata);
        var started = environment.Time.GetTimestamp();
        var response = new VerifyBackupResponse(ErrorCode.None, null);
        for (var index = request.Log; index < point.Logs.Length; index++)
        {
            var (log, chain, _) = point.Logs[index];
            if (chain.Start == chain.End) continue;
            var from = index == request.Log ? request.FromOffset : Offset.Zero;
            var segments = chain.Resolve(await store.ListSegmentsAsync(log, cancellation).ConfigureAwait(false), out var missingBefore);
            if (!missingBefore.IsNone && from == Offset.Zero) Report(log, store.DescribeMissing(log, missingBefore));
            foreach (var segment in segments.Where(segment => segment.To > from))
            {
                try
                {
                    var content = await store.GetSegmentAsync(log, segment, cancellation).ConfigureAwait(false);
                    response = response with { Objects = response.Objects + 1, Bytes = response.Bytes + content.Length };
                }
                catch (InvalidDataException e)
                {
                    Report(log, e.Message);
                }
                if (environment.Time.GetElapsedTime(started) >= WorkTime || response.Problems.Length >= MaxProblems)
                    return response with { NextLog = index, NextOffset = segment.To };
            }
        }
        return response;

        void Report(TopicIdPartition log, string problem)
        {
            var partition = new TopicPartition(image.Topic(log.Topic)?.Name ?? log.Topic.ToString(), log.Partition);
            response = response with { Problems = [.. response.Problems, $"Partition '{partition}': {problem}"] };
        }
    }
}
