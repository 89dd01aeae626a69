using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Monitoring;

/// <summary>The disk with a data directory of a broker.</summary>
internal sealed class DiskHistory
{
    private static readonly TimeSpan MinHistory = TimeSpan.FromMinutes(30);

    public DescribeLogDirsResponse.Result Latest { get; set; }

    /// <summary>The bytes that all programs have used on the disk, in the last hour.</summary>
    public Series UsedBytes { get; } = new(stepMs: 60_000);

    /// <summary>The days until the disk is full at the rate of the last hour, or null if it does not fill or the history is too
    /// short.</summary>
    public double? FullInDays => UsedBytes.Length >= MinHistory && IsFilling && UsedBytes.PerSecond(UsedBytes.Length) is > 0 and var rate
        ? Latest.UsableBytes / rate / TimeSpan.SecondsPerDay
        : null;

    /// <summary>Retention deletes every few minutes. So the used space goes up and down, and only a rise of its lowest values is
    /// growth.</summary>
    private bool IsFilling
    {
        get
        {
            var values = UsedBytes.Values.AsSpan();
            var third = (values.Length + 2) / 3;
            return values[^third..].Min() > values[..third].Max();
        }
    }
}
