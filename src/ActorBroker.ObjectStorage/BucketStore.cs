using System.Net.Sockets;
using System.Security.Authentication;
using ActorBroker.Core.Configs;

namespace ActorBroker.ObjectStorage;

/// <summary>A folder in a bucket. It confines keys to the folder, bounds each call, and keeps credentials out of errors.</summary>
internal sealed class BucketStore(IBucketService service, BucketUrl url, TimeSpan timeout, TimeProvider time) : IObjectStore
{
    private const int MaxErrorCodeLength = 64;

    public Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        ChangeAsync("writing", key, ended => service.PutAsync(url.Bucket, FullKeyOf(key), content, ended), cancellation);

    public Task<byte[]?> GetAsync(string key, CancellationToken cancellation)
    {
        ObjectKeys.CheckKey(key);
        return CallAsync("reading", key, ended => service.GetAsync(url.Bucket, FullKeyOf(key), ended), cancellation);
    }

    public async Task<List<string>> ListAsync(string prefix, CancellationToken cancellation)
    {
        ObjectKeys.CheckPrefix(prefix);
        var keys = await CallAsync("listing", prefix, ended => service.ListAsync(url.Bucket, FullKeyOf(prefix), ended), cancellation)
            .ConfigureAwait(false);
        return [.. keys.Select(key => key[url.Prefix.Length..]).Where(ObjectKeys.IsKey)];
    }

    public Task DeleteAsync(string key, CancellationToken cancellation) =>
        ChangeAsync("deleting", key, ended => service.DeleteAsync(url.Bucket, FullKeyOf(key), ended), cancellation);

    private string FullKeyOf(string key) => url.Prefix + key;

    private async Task ChangeAsync(string action, string key, Func<CancellationToken, Task> change, CancellationToken cancellation)
    {
        ObjectKeys.CheckKey(key);
        await CallAsync(action, key, ApplyAsync, cancellation).ConfigureAwait(false);

        async Task<bool> ApplyAsync(CancellationToken ended)
        {
            await change(ended).ConfigureAwait(false);
            return true;
        }
    }

    private async Task<T> CallAsync<T>(string action, string key, Func<CancellationToken, Task<T>> call, CancellationToken cancellation)
    {
        // The SDKs hash the content before their first await, which must not delay the caller.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        cancellation.ThrowIfCancellationRequested();
        using var deadline = new CancellationTokenSource(timeout, time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        try
        {
            return await call(ended.Token).ConfigureAwait(false);
        }
        catch (Exception e) // It is not kept as the inner exception, because its message may quote the request's signature or token.
        {
            cancellation.ThrowIfCancellationRequested();
            var reason = deadline.IsCancellationRequested
                ? $"timed out after {(long)timeout.TotalMilliseconds} ms ({BrokerConfigs.ObjectStorageTimeout})"
                : ReasonOf(e);
            throw new IOException($"{action} '{url}{key}' failed: {reason}");
        }
    }

    /// <summary>Repeats no free text from the server or the SDK, because anyone who can describe a sink sees the result.</summary>
    private string ReasonOf(Exception failure)
    {
        if (service.ResponseOf(failure) is var (status, code))
            return code is { Length: > 0 and <= MaxErrorCodeLength } && code.All(char.IsAsciiLetterOrDigit)
                ? $"the server responded with status {status} ({code})"
                : $"the server responded with status {status}";
        return failure.GetBaseException() switch
        {
            (SocketException or AuthenticationException) and var cause => cause.Message,
            TimeoutException or OperationCanceledException => "the connection timed out",
            HttpRequestException cause => $"the HTTP request failed ({cause.HttpRequestError})",
            HttpIOException cause => $"the HTTP request failed ({cause.HttpRequestError})",
            var cause => $"unexpected {cause.GetType().Name}; check that the configured endpoint is an object store",
        };
    }
}
