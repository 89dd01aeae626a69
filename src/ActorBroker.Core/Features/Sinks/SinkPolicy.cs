using ActorBroker.Core.Configs;

namespace ActorBroker.Core.Sinks;

/// <summary>Decides where sinks may send records, by configs that only the operator can set. By default no target is allowed.</summary>
internal static class SinkPolicy
{
    /// <returns>Why the operator does not allow the sink's target, or null if the target is allowed.</returns>
    public static string? ProblemWith(Sink sink, BrokerSettings settings)
    {
        if (sink.Bucket is { } bucket) return ProblemWith(bucket, BrokerConfigs.SinksFilesAllowedUrls.Of(settings));
        if (sink.Url is not { } url)
            return BrokerConfigs.SinksFilesDir.Of(settings) is { Length: > 0 }
                ? null
                : $"{BrokerConfigs.SinksFilesDir} is not set in the broker configuration";
        return Array.Exists(BrokerConfigs.SinksHttpAllowedOrigins.Of(settings), origin => HttpTargets.HasOrigin(url, origin))
            ? null
            : $"{HttpTargets.OriginOf(url)} is not listed in the broker setting {BrokerConfigs.SinksHttpAllowedOrigins}";
    }

    /// <summary>Returns the value of the header Authorization, or null if the operator has set none. The secret belongs to the origin and
    /// not to a sink, so it is not in the metadata, and a changed URL can't send it to another server.</summary>
    public static string? AuthorizationFor(Uri url, BrokerSettings settings) =>
        HttpTargets.AuthorizationFor(url, BrokerConfigs.SinksHttpAuthorization.Of(settings));

    /// <summary>A broker without the object storage package can't start with allowed URLs, so it rejects every bucket here.</summary>
    private static string? ProblemWith(BucketUrl bucket, string[] allowed)
    {
        if (allowed.Length == 0)
            return $"{BrokerConfigs.SinksFilesAllowedUrls} is not set in the broker configuration (an embedded broker also requires the "
                + "ActorBroker.ObjectStorage package)";
        return Array.Exists(allowed, url => BucketUrl.Parse(url)!.Contains(bucket))
            ? null
            : $"'{bucket}' is not under a URL listed in the broker setting {BrokerConfigs.SinksFilesAllowedUrls}";
    }
}
