using System.Globalization;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Sinks;

/// <summary>Sends the records of a topic to an HTTP server or into files. This type has the parsed options of a
/// <see cref="SinkImage"/>.</summary>
/// <param name="Url">The address to which the sink posts the records, or null if it writes files.</param>
/// <param name="Format">The format and the extension of the files, or null if the sink uses HTTP.</param>
internal sealed record Sink(string Name, Uri? Url, string? Format)
{
    public const string GroupPrefix = "sink-", JsonLines = "jsonl", Parquet = "parquet";

    public const string UrlKey = "url", FormatKey = "format", DeadLettersKey = "dead.letters", RecordsKey = "batch.records",
        BytesKey = "batch.bytes", LingerKey = "linger.ms", TimeoutKey = "timeout.ms", AttemptsKey = "max.attempts";

    public const string SubjectsKey = "value.subjects";

    private const int MaxNameLength = 64;

    /// <summary>The range and the defaults of each number. A number without a default for files belongs only to HTTP.</summary>
    private static readonly (string Key, int Min, int Max, int ForHttp, int? ForFiles)[] Numbers =
    [
        (RecordsKey, 1, 500_000, 500, 100_000),
        (BytesKey, 1, 32 << 20, 1 << 20, 16 << 20),
        (LingerKey, 0, 3_600_000, 100, 60_000),
        (TimeoutKey, 1, 300_000, 30_000, null),
        (AttemptsKey, 0, 1_000_000, 0, null),
    ];

    /// <summary>The <see cref="SinkImage.Id"/>, or none if the sink was not read from the metadata.</summary>
    public TopicId Id { get; private init; }

    /// <summary>The bucket folder that receives the files, or null if the sink uses HTTP or the brokers' directory.</summary>
    public BucketUrl? Bucket { get; private init; }

    /// <summary>The topic for the records that the HTTP server refuses, or null if the sink waits at such a record.</summary>
    public string? DeadLetterTopic { get; private init; }

    /// <summary>The subjects whose schemas decode values into typed columns. If it is empty, values are not decoded.</summary>
    public IReadOnlyList<string> Subjects { get; private init; } = [];

    /// <summary>A batch has at most this many records.</summary>
    public int BatchRecords { get; private init; }

    /// <summary>A batch gets no further record when it has this many uncompressed bytes.</summary>
    public int BatchBytes { get; private init; }

    /// <summary>A batch that is not full waits this long for more records.</summary>
    public TimeSpan Linger { get; private init; }

    /// <summary>The time in which the HTTP server must answer.</summary>
    public TimeSpan Timeout { get; private init; }

    /// <summary>After this many failed requests, a batch counts as refused. Zero means no limit.</summary>
    public int MaxAttempts { get; private init; }

    /// <summary>The Group resource in ACLs, and the group in the headers of dead letters. No such group exists.</summary>
    public string Group => GroupPrefix + Name;

    /// <summary>Reads a sink that the controller has accepted.</summary>
    public static Sink Of(SinkImage image) => Read(image.Name, image.Options, out var sink) is { } problem
        ? throw new InvalidDataException(problem)
        : sink! with { Id = image.Id };

    /// <returns>Null if the name and the options are valid, or else a sentence that says why they are not.</returns>
    public static string? Read(string name, IReadOnlyDictionary<string, string> given, out Sink? sink)
    {
        sink = null;
        if (!IsName(name))
            return $"Sink names must be 1 to {MaxNameLength} characters long, contain only a-z, 0-9, '-' and '_', and start with a letter "
                + "or digit.";
        var options = new Dictionary<string, string>(given, StringComparer.Ordinal);
        options.Remove(UrlKey, out var address);
        options.Remove(FormatKey, out var format);
        if (address is null && format is null) return $"Sink '{name}' requires either '{UrlKey}' or '{FormatKey}'.";
        if (format is not (null or JsonLines or Parquet)) return $"Sink option '{FormatKey}' must be {JsonLines} or {Parquet}.";
        var url = address is null ? null : HttpTargets.UrlOf(address);
        var bucket = address is null ? null : BucketUrl.Parse(address);
        if (format is null && bucket is not null) return $"Sink '{name}' writes files to a bucket, so it requires '{FormatKey}'.";
        if (format is null && url is null)
            return $"Sink option '{UrlKey}' must start with http:// or https://, contain only ASCII characters, and not include "
                + "credentials.";
        if (format is not null && address is not null && bucket is null)
            return $"With '{FormatKey}', sink option '{UrlKey}' must be {BucketUrl.Syntax}. Each name in the prefix must "
                + $"{ObjectKeys.NameRule}.";
        string? deadLetters = null;
        if (url is not null) options.Remove(DeadLettersKey, out deadLetters);
        var subjects = options.Remove(SubjectsKey, out var list) ? SubjectsOf(list) : [];
        if (list is not null && format is not Parquet) return $"Sink option '{SubjectsKey}' requires '{FormatKey}' to be {Parquet}.";
        if (subjects.Any(subject => subject is "" or "*"))
            return $"Sink option '{SubjectsKey}' must be a comma-separated list of subject names, such as orders-value.";
        if (TakeNumbers(options, isHttp: url is not null, out var numbers) is { } problem) return problem;
        if (options.Count > 0) return $"A sink with '{(url is null ? FormatKey : UrlKey)}' does not support option "
            + $"'{options.Keys.First()}'.";
        if (numbers[AttemptsKey] > 0 && deadLetters is null) return $"'{AttemptsKey}' requires '{DeadLettersKey}'; otherwise records would "
            + "be lost.";
        sink = new(name, url, format)
        {
            Bucket = bucket,
            DeadLetterTopic = deadLetters,
            Subjects = subjects,
            BatchRecords = numbers[RecordsKey],
            BatchBytes = numbers[BytesKey],
            Linger = TimeSpan.FromMilliseconds(numbers[LingerKey]),
            Timeout = TimeSpan.FromMilliseconds(numbers[TimeoutKey]),
            MaxAttempts = numbers[AttemptsKey],
        };
        return null;
    }

    /// <param name="list">The value of <see cref="SubjectsKey"/>.</param>
    public static string[] SubjectsOf(string list) => list.Split(',', StringSplitOptions.TrimEntries);

    /// <summary>The name is also that of a folder. Hadoop ignores names that begin with _ or a dot, and some disks ignore case.</summary>
    private static bool IsName(string name) => name is [not ('-' or '_'), ..] && name.Length <= MaxNameLength
        && name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '-' or '_');

    private static string? TakeNumbers(Dictionary<string, string> options, bool isHttp, out Dictionary<string, int> numbers)
    {
        numbers = [];
        foreach (var (key, min, max, forHttp, forFiles) in Numbers)
        {
            var number = isHttp ? forHttp : forFiles ?? 0;
            if ((isHttp || forFiles is not null) && options.Remove(key, out var text)
                && (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number) || number < min || number > max))
                return $"Sink option '{key}' must be a number from {min} to {max}.";
            numbers[key] = number;
        }
        return null;
    }
}
