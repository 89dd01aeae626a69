using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Client.Admin;

namespace ActorBroker.Server.Monitoring;

/// <summary>The name of one figure over time.</summary>
/// <param name="IsRate">True if values are downsampled by their mean. Otherwise the maximum is used, to keep lag spikes.</param>
internal readonly record struct SeriesName(string Text, bool IsRate)
{
    public static SeriesName ClusterRate => new("rate", IsRate: true);

    /// <summary>The lag in seconds of the consumer that is furthest behind.</summary>
    public static SeriesName ClusterLagSeconds => new("lag-seconds", IsRate: false);

    /// <summary>The files store only this hash, so that each value has the same size.</summary>
    public ulong Hash => BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(Text)));

    /// <summary>The name has the topic's id, so a topic that is created again does not inherit a history.</summary>
    public static SeriesName RateOf(TopicHistory topic) => new($"rate/{topic.Metadata.TopicId}", IsRate: true);

    public static SeriesName LagOf(ConsumerHistory consumer) => new($"lag/{consumer.Key}", IsRate: false);

    public static SeriesName LagSecondsOf(ConsumerHistory consumer) => new($"lag-seconds/{consumer.Key}", IsRate: false);
}

/// <summary>The rates and lags of one reading. Zeros are left out, so idle topics and consumers need no space.</summary>
/// <param name="Values">The values by <see cref="SeriesName.Hash"/>. NaN means unknown.</param>
/// <param name="IsComplete">True if a missing value is zero. Otherwise it is unknown.</param>
internal sealed record HistorySample(long TimeMs, Dictionary<ulong, float> Values, bool IsComplete)
{
    /// <param name="maxValues">If more values are not zero, the largest of each kind are kept.</param>
    public static HistorySample Of(ClusterHistory history, long nowMs, int maxValues)
    {
        var consumers = history.Consumers.Values;
        var worst = Lag.Sum(consumers.Select(consumer => consumer.Latest.Total));
        IEnumerable<(SeriesName Name, double? Value)>[] kinds =
        [
            [(SeriesName.ClusterRate, history.Rate)],
            [(SeriesName.ClusterLagSeconds, SecondsOf(history.HasAllConsumers ? worst : worst with { IsAgeExact = false }))],
            history.Topics.Values.Select(topic => (SeriesName.RateOf(topic), topic.Rate)),
            consumers.Select(consumer => (SeriesName.LagOf(consumer), RecordsOf(consumer.Latest.Total))),
            consumers.Select(consumer => (SeriesName.LagSecondsOf(consumer), SecondsOf(consumer.Latest.Total))),
        ];
        var ranked = kinds.SelectMany(kind => kind.Where(each => each.Value != 0).OrderByDescending(each => each.Value).Index())
            .OrderBy(each => each.Index).Select(each => each.Item).ToList();
        Dictionary<ulong, float> values = [];
        foreach (var (name, value) in ranked.Take(maxValues)) values[name.Hash] = (float)(value ?? double.NaN);
        return new(nowMs, values, IsComplete: ranked.Count <= maxValues && history.HasAllConsumers);
    }

    /// <summary>The history stores the lower bound of a range, unless that is zero.</summary>
    private static double? RecordsOf(Lag lag) => lag.AtLeast > 0 ? lag.AtLeast : lag.Records;

    /// <inheritdoc cref="RecordsOf"/>
    private static double? SecondsOf(Lag lag) => lag.AtLeastSeconds > 0 ? lag.AtLeastSeconds : lag.Seconds;
}
