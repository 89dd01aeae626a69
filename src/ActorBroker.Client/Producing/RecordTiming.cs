using System.Globalization;
using System.Text;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client.Producing;

/// <summary>The options of a <see cref="Record{T}"/> that become headers. Few records have any, so they share one field.</summary>
internal sealed record RecordTiming(
    TimeSpan? Delay = null, DateTimeOffset? DeliverAt = null, bool CancelsDelayed = false, TimeSpan? TimeToLive = null)
{
    public static readonly RecordTiming None = new();

    /// <summary>Whether the record uses a delay option, for which the topic must have <c>delivery.delay.ms</c>.</summary>
    public bool IsDelayed => Delay is not null || DeliverAt is not null || CancelsDelayed;

    public RecordTiming? OrNull => this == None ? null : this;

    /// <summary>Returns the headers with these options, which replace those that a received record has kept.</summary>
    /// <exception cref="ArgumentException">The options contradict each other, or a time is negative.</exception>
    public List<RecordHeader> AddTo(IReadOnlyList<RecordHeader> headers)
    {
        if ((Delay is null ? 0 : 1) + (DeliverAt is null ? 0 : 1) + (CancelsDelayed ? 1 : 0) > 1)
            throw new ArgumentException(
                $"Only one of {nameof(Delay)}, {nameof(DeliverAt)} and {nameof(CancelsDelayed)} can be set on a record");
        var all = headers.ToList();
        if (IsDelayed) all.RemoveAll(header => DeliveryHeaders.IsDelay(header.Key));
        if (Delay is { } delay) all.Add(Header(DeliveryHeaders.After, delay, nameof(Delay)));
        if (DeliverAt - DateTimeOffset.UnixEpoch is { } at)
            all.Add(Header(DeliveryHeaders.At, at > TimeSpan.Zero ? at : TimeSpan.Zero, nameof(DeliverAt)));
        if (CancelsDelayed) all.Add(new(DeliveryHeaders.Cancel, []));
        if (TimeToLive is not { } life) return all;
        all.RemoveAll(header => header.Key == DeliveryHeaders.ExpiresAfter);
        all.Add(Header(DeliveryHeaders.ExpiresAfter, life, nameof(TimeToLive)));
        return all;
    }

    /// <summary>Rounds up, so that a record is never early.</summary>
    private static RecordHeader Header(string name, TimeSpan time, string option)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.Zero, option);
        var (whole, rest) = Math.DivRem(time.Ticks, TimeSpan.TicksPerMillisecond);
        return new(name, Encoding.ASCII.GetBytes((whole + Math.Sign(rest)).ToString(CultureInfo.InvariantCulture)));
    }
}
