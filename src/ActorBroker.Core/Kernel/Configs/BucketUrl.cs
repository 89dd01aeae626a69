namespace ActorBroker.Core.Configs;

/// <summary>A folder in an S3 bucket (<c>s3://bucket/prefix</c>) or an Azure Blob Storage container (<c>az://container/prefix</c>).
/// The URL never selects a host: endpoints and credentials come from the broker's configuration.</summary>
/// <remarks>The text is not parsed with <see cref="Uri"/>, which would decode escapes and resolve <c>..</c> instead of rejecting
/// them.</remarks>
internal sealed record BucketUrl
{
    public const string S3 = "s3";
    public const string Azure = "az";

    public const string Syntax = "s3://BUCKET[/PREFIX] or az://CONTAINER[/PREFIX]";

    /// <summary>Both services limit a key to 1,024 characters, which must also cover the names below the prefix.</summary>
    private const int MaxLength = 512;

    private BucketUrl(string scheme, string bucket, string prefix)
    {
        Scheme = scheme;
        Bucket = bucket;
        Prefix = prefix;
    }

    /// <summary><see cref="S3"/> or <see cref="Azure"/>.</summary>
    public string Scheme { get; }

    /// <summary>The name of the bucket or container.</summary>
    public string Bucket { get; }

    /// <summary>Empty, or a key followed by a slash.</summary>
    public string Prefix { get; }

    /// <returns>Null if the text is not a valid bucket URL.</returns>
    public static BucketUrl? Parse(string text)
    {
        if (text.Length > MaxLength || text.Split("://", 2) is not [(S3 or Azure) and var scheme, var location]) return null;
        var path = location.EndsWith('/') ? location[..^1] : location;
        var bucket = path.Split('/')[0];
        if (!IsBucket(bucket) || !ObjectKeys.IsKey(path)) return null;
        return new(scheme, bucket, $"{path}/"[(bucket.Length + 1)..]);
    }

    /// <summary>True if the other URL names this folder or one below it.</summary>
    public bool Contains(BucketUrl other) =>
        Scheme == other.Scheme && Bucket == other.Bucket && other.Prefix.StartsWith(Prefix, StringComparison.Ordinal);

    public override string ToString() => $"{Scheme}://{Bucket}/{Prefix}";

    private static bool IsBucket(string name) =>
        name.Length is >= 3 and <= 63 && name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '-' or '.');
}
