using System.Net;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Sockets;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Unit.Sockets;

public class ConnectionStatusTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly ConnectionStatus _status;

    public ConnectionStatusTests() =>
        _status = new(ClientProtocol.Kafka, "PLAINTEXT", IPEndPoint.Parse("[::ffff:10.0.0.7]:1"), IPEndPoint.Parse("[::1]:2"), _time);

    [Fact]
    public void The_name_has_both_addresses_in_their_usual_form() => Assert.Equal("10.0.0.7:1 -> [::1]:2", _status.Name);

    [Fact]
    public void A_rate_covers_the_time_since_an_earlier_look_and_is_otherwise_unknown()
    {
        _status.CountReceived(1000);
        Assert.Equal((-1, -1), RatesAfter(seconds: 0.5));
        Assert.Equal((500, 0), RatesAfter(seconds: 1.5));
        Assert.Equal((500, 0), RatesAfter(seconds: 0)); // A second observer does not spoil the window.

        _status.CountSent(1_000_000);
        Assert.Equal((0, -1), RatesAfter(seconds: 3600));
        _status.CountSent(300);
        Assert.Equal((0, 100), RatesAfter(seconds: 3));
    }

    [Fact]
    public void Overlapping_pauses_count_once_and_only_as_far_as_they_have_passed()
    {
        _status.CountThrottled(TimeSpan.FromSeconds(4));
        _time.Advance(TimeSpan.FromSeconds(1));
        _status.CountThrottled(TimeSpan.FromSeconds(1));
        _status.CountThrottled(TimeSpan.FromSeconds(5));
        Assert.True(_status.Describe() is { IsThrottled: true, ThrottledMs: 1000 });
        _time.Advance(TimeSpan.FromSeconds(60));
        Assert.True(_status.Describe() is { IsThrottled: false, ThrottledMs: 6000 });
    }

    private (long In, long Out) RatesAfter(double seconds)
    {
        _time.Advance(TimeSpan.FromSeconds(seconds));
        var described = _status.Describe();
        return (described.BytesInPerSecond, described.BytesOutPerSecond);
    }
}
