using System.Globalization;
using System.Xml;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Shares;

namespace ActorBroker.Core.Configs;

/// <summary>The configs of a share group (KIP-932): its own, or the broker's defaults.</summary>
/// <param name="OffsetReset"><c>share.auto.offset.reset</c>: where a partition without stored state starts.</param>
/// <param name="OnlyCommitted"><c>share.isolation.level</c> is read_committed.</param>
/// <param name="DeadLetterTopic"><c>errors.deadletterqueue.topic.name</c> (KIP-1191); empty: none.</param>
/// <param name="CopiesDeadLetters"><c>errors.deadletterqueue.copy.record.enable</c>: with key, value and headers of the record.</param>
/// <param name="Deliveries">What the group's partitions need.</param>
public sealed record ShareConfigValues(
    TimeSpan SessionTimeout, TimeSpan HeartbeatInterval, string OffsetReset, bool OnlyCommitted, string DeadLetterTopic,
    bool CopiesDeadLetters, ShareSettings Deliveries)
{
    private const string ByDuration = "by_duration:";
    internal const string DeadLetterTopicKey = "errors.deadletterqueue.topic.name";
    private const string OffsetResetKey = "share.auto.offset.reset";
    private const string LockDurationKey = "share.record.lock.duration.ms";

    /// <summary>The values of groups without configs of their own.</summary>
    public static ShareConfigValues OfBroker(BrokerSettings settings) => From(key => settings.Text("group." + key));

    /// <summary>The values of one group. These are the defaults of the broker.</summary>
    public static ShareConfigValues Of(string group, MetadataImage image, BrokerSettings settings) =>
        With(image.ConfigsOf(ConfigResource.Group(group)), settings);

    /// <summary>The values of one group in a topic. If the broker deletes the topic's consumed records, a new group gets those that are left: a
    /// group that started at the end would have consumed all of them. Only a <c>share.auto.offset.reset</c> of the group itself changes this.</summary>
    public static ShareConfigValues Of(string group, string topic, MetadataImage image, BrokerSettings settings)
    {
        var values = Of(group, image, settings);
        return image.ConfigsOf(ConfigResource.Topic(topic)).GetValueOrDefault(TopicConfigs.RetentionConsumed) == "true"
            && !image.ConfigsOf(ConfigResource.Group(group)).ContainsKey(OffsetResetKey) ? values with { OffsetReset = "earliest" } : values;
    }

    /// <summary>Whether the group starts at the end only by default, so that its first member may ask for the oldest record.</summary>
    public bool IsLatestByDefault(string group, MetadataImage image) =>
        OffsetReset == "latest" && !image.ConfigsOf(ConfigResource.Group(group)).ContainsKey(OffsetResetKey);

    /// <summary>Records that are older than this are not delivered; null: the reset is not by duration.</summary>
    public TimeSpan? ResetAge => AgeOf(OffsetReset);

    /// <summary>Finds a config of a group that is outside of the broker's limits.</summary>
    internal static (string Key, string Why)? ProblemWith(IReadOnlyDictionary<string, string> configs, BrokerSettings settings)
    {
        const string min = "group.share.min.record.lock.duration.ms", max = "group.share.max.record.lock.duration.ms";
        var values = With(configs, settings);
        if (configs.ContainsKey(LockDurationKey)
            && (values.Deliveries.LockDuration < settings.Time(min) || values.Deliveries.LockDuration > settings.Time(max)))
            return (LockDurationKey, $"must be at least {settings[min]} ({min}) and at most {settings[max]} ({max}).");
        return values.SessionTimeout > values.HeartbeatInterval ? null : ("share.session.timeout.ms", "must be longer than the heartbeat interval.");
    }

    internal static ShareConfigValues With(IReadOnlyDictionary<string, string> configs, BrokerSettings settings) =>
        From(key => configs.TryGetValue(key, out var value) ? value : settings.Text("group." + key));

    /// <returns>Null if the value is not <c>by_duration:</c> with a duration by ISO 8601, such as PT1H.</returns>
    internal static TimeSpan? AgeOf(string reset)
    {
        if (!reset.StartsWith(ByDuration, StringComparison.Ordinal)) return null;
        try
        {
            return XmlConvert.ToTimeSpan(reset[ByDuration.Length..]) is var age && age >= TimeSpan.Zero ? age : null;
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            return null;
        }
    }

    private static ShareConfigValues From(Func<string, string> text)
    {
        var deadLetterTopic = text(DeadLetterTopicKey);
        return new(
            Time("share.session.timeout.ms"), Time("share.heartbeat.interval.ms"), text(OffsetResetKey),
            OnlyCommitted: text("share.isolation.level") == "read_committed", deadLetterTopic,
            CopiesDeadLetters: text("errors.deadletterqueue.copy.record.enable") == "true",
            new(
                Time(LockDurationKey), Int("share.delivery.count.limit"), Int("share.partition.max.record.locks"),
                Time("share.retry.backoff.ms"), double.Parse(text("share.retry.backoff.multiplier"), CultureInfo.InvariantCulture),
                Time("share.retry.backoff.max.ms"), HasDeadLetterTopic: deadLetterTopic.Length > 0));

        int Int(string key) => int.Parse(text(key), CultureInfo.InvariantCulture);

        TimeSpan Time(string key) => TimeSpan.FromMilliseconds(Int(key));
    }
}
