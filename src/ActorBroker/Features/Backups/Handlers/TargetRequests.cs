using ActorBroker.Apis;
using ActorBroker.Core.Backups;
using ActorBroker.Core.Controller;
using ActorBroker.Protocol;

namespace ActorBroker.Backups.Handlers;

/// <summary>Serves requests that use a backup's target.</summary>
internal static class TargetRequests
{
    /// <summary>Ends the wait for a slow target before the client's request times out.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(25);

    /// <param name="failed">Makes the response for a failure of the target.</param>
    public static async Task<T> ServeAsync<T>(
        BackupEnvironment environment, string url, RequestContext context, Func<BackupStore, CancellationToken, Task<T>> serve,
        Func<ApiResult, T> failed)
    {
        using var timeout = new CancellationTokenSource(Timeout, environment.Time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, context.Closed);
        try
        {
            var store = await environment.Stores.OpenAsync(url).WaitAsync(ended.Token).ConfigureAwait(false);
            return await serve(store, ended.Token).WaitAsync(ended.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            return failed(new(ErrorCode.RequestTimedOut, "The backup's target did not respond in time."));
        }
        catch (Exception e) when (BackupStore.IsFailure(e))
        {
            return failed(new(e is InvalidDataException ? ErrorCode.InvalidRequest : ErrorCode.InvalidConfig, e.Message));
        }
    }

    /// <summary>Returns the points up to a time, oldest first. There is at least one.</summary>
    /// <param name="untilMs">In milliseconds since 1970, or -1 for all.</param>
    /// <exception cref="InvalidDataException">There is no such point.</exception>
    public static async Task<List<PointName>> ListAsync(BackupStore store, long untilMs, CancellationToken cancellation)
    {
        var all = await store.ListPointsAsync(cancellation).ConfigureAwait(false);
        if (all.Count == 0) throw new InvalidDataException($"'{store.Url}' has no recovery points.");
        return untilMs < 0 ? all : PointSelection.Until(all, untilMs);
    }
}
