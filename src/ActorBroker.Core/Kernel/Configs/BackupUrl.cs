namespace ActorBroker.Core.Configs;

/// <summary>The target of a backup: a folder in a bucket (see <see cref="BucketUrl"/>), or a directory on the brokers.</summary>
internal sealed record BackupUrl
{
    public const string Syntax = "s3://BUCKET[/PREFIX], az://CONTAINER[/PREFIX] or file:///DIRECTORY";

    private const string FileScheme = "file:///";
    private const int MaxLength = 512;

    /// <summary>Ends with a slash.</summary>
    private readonly string _text;

    private BackupUrl(string text) => _text = text;

    /// <summary>Null for a directory.</summary>
    public BucketUrl? Bucket => BucketUrl.Parse(_text);

    /// <summary>The path of a directory.</summary>
    public string LocalPath => Path.TrimEndingDirectorySeparator(new Uri(_text).LocalPath);

    /// <returns>Null if the text is not a valid target.</returns>
    public static BackupUrl? Parse(string text)
    {
        if (BucketUrl.Parse(text) is { } bucket) return new(bucket.ToString());
        var isDirectory = text.Length <= MaxLength && text.StartsWith(FileScheme, StringComparison.Ordinal)
            && text.TrimEnd('/').Length > FileScheme.Length && !text.Any(c => char.IsControl(c) || c is '?' or '#')
            && Uri.TryCreate(text, UriKind.Absolute, out _);
        return isDirectory ? new($"{text.TrimEnd('/')}/") : null;
    }

    /// <summary>Returns the way from this folder to another one, which can't lead upward.</summary>
    /// <returns>Empty for the same folder, a key followed by a slash for a folder below it, and otherwise null.</returns>
    public string? PrefixOf(BackupUrl other)
    {
        if (!other._text.StartsWith(_text, StringComparison.Ordinal)) return null;
        var prefix = other._text[_text.Length..];
        return prefix.Length == 0 || ObjectKeys.IsKey(prefix[..^1]) ? prefix : null;
    }

    public override string ToString() => _text[..^1];
}
