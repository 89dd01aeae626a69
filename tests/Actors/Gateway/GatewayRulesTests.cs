using System.Text.Json;
using ActorBroker.Gateway.Requests;
using ActorBroker.Gateway.Subscriptions;
using ActorBroker.Messages;
using ActorBroker.Messages.Wire;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Actors.Gateway;

/// <summary>The parts of the gateway that need no actors.</summary>
public sealed class GatewayRulesTests
{
    private static readonly Guid Id = new("01020304-0506-0708-090a-0b0c0d0e0f10");
    private static readonly StoredRecord Stored = new("t", 1, 2, DateTimeOffset.FromUnixTimeMilliseconds(3), "k", null, [new("ä", "v")]);

    private static readonly IGatewayMessage[] Samples =
    [
        new Login("u", "p"), new LoginWithToken("t"), new InitProducer(), new DescribeTopic("t"), new Commit(Id), new Unsubscribe(Id),
        new Produce(
            "t", [new("k", null) { Headers = Stored.Headers, Timestamp = Stored.Timestamp }]) { Partition = 1, Sequence = new(2, 3) },
        new Fetch("t", 1, 2) { MaxRecords = 3, MaxWait = new(4) }, new Confirm(Id, 1, Outcome.Reject),
        new Subscribe("t", "g") { Credit = 1, ConfirmTimeout = new(2), Assignor = Assignor.Sticky, StartAt = StartAt.Latest },
        new SubscribeShared("t", "g") { Credit = 1, ConfirmTimeout = new(2) },
        new CreateTopic("t", 1, 2) { Configs = new Dictionary<string, string> { ["a"] = "b" } },
        new LoggedIn(Id, "u", new(1)), new ProducerInitialized(Id, 1), new Produced(Id, [new(1, 2)]), new Fetched(Id, [Stored], 1, 2),
        new Subscribed(Id, Guid.AllBitsSet), new Delivery(Id, 1, Stored, 2), new Confirmed(Id), new Committed(Id), new Unsubscribed(Id),
        new SubscriptionEnded(Id, GatewayError.SubscriberSilent, "r"), new TopicCreated(Id), new TopicDescribed(Id, [new(1, [1, 2], [2])]),
    ];

    [Fact]
    public void Each_message_is_read_as_it_was_written_also_with_fields_of_a_later_release()
    {
        var types = typeof(Request).Assembly.GetTypes().Where(type => !type.IsAbstract && type.IsAssignableTo(typeof(IGatewayMessage)));
        Assert.Empty(types.Except(Samples.Select(sample => sample.GetType())));
        foreach (var sample in Samples)
            Assert.Equal(
                JsonSerializer.Serialize<object>(sample), JsonSerializer.Serialize<object>(Read(sample, [.. Write(sample), 1, 2])));
    }

    /// <summary>Programs with an older package must stay able to use a newer broker.</summary>
    [Fact]
    public void The_bytes_of_a_version_never_change()
    {
        var all = Samples.Select(sample => sample is Request request ? request with { Id = Id } : sample)
            .SelectMany(sample => RawPeer.Utf8(MessageCodec.ManifestOf(sample)).Concat(Write(sample)));
        Assert.Equal("0E3109C72CCEA606", Convert.ToHexString(System.Security.Cryptography.SHA256.HashData([.. all]))[..16]);
    }

    [Fact]
    public void Damaged_messages_fail_with_one_type_of_exception()
    {
        var random = new Random(1);
        foreach (var sample in Samples)
            for (var i = 0; i < 200; i++)
                if (Record.Exception(() => Read(sample, RawPeer.Damaged(Write(sample), Write(Samples[6]), random))) is { } failure)
                    Assert.IsType<GatewayException>(failure);
    }

    [Fact]
    public void The_size_of_a_record_is_known_before_it_is_written()
    {
        Assert.Equal(EventFormats.SizeOf(Stored), Write(new Fetched(Id, [Stored], 1, 2)).Length - Write(new Fetched(Id, [], 1, 2)).Length);
        Assert.InRange(Write(new Delivery(Id, 1, Stored, 2)).Length - EventFormats.SizeOf(Stored), 0, EventFormats.HeadBytes);
    }

    [Fact]
    public void A_login_is_printed_without_its_secret() =>
        Assert.DoesNotContain("secret", $"{new Login("u", "secret")} {new LoginWithToken("secret")}", StringComparison.Ordinal);

    [Fact]
    public void One_unconfirmed_delivery_stops_the_others_after_a_while()
    {
        var window = new DeliveryWindow<int>(credit: 2);
        window.Add(0, sizeBytes: 1);
        while (window.Room > 0) Assert.True(window.TryConfirm(window.Add(0, sizeBytes: 1), out _));
        Assert.Equal((0, DeliveryWindow<int>.MaxSpan), (window.Oldest, window.Next));
        Assert.True(window.TryConfirm(0, out _));
        Assert.Equal((window.Next, 2), (window.Oldest, window.Room));
    }

    [Fact]
    public void Outcomes_belong_to_their_owner_who_can_not_displace_those_of_a_smaller_one()
    {
        var time = new FakeTimeProvider();
        var outcomes = new ProduceOutcomes(time, maxOfOwner: 10, maxOfAll: 15);
        var request = new Produce("t", "k", "v");
        Assert.Equal((true, false, true), (IsNew("quiet", request), IsNew("quiet", request), IsNew("loud", request)));
        for (var i = 0; i < 100; i++) Assert.True(IsNew(i % 2 == 0 ? "loud" : "louder", new("t", "k", "v")));
        Assert.Equal((false, true), (IsNew("quiet", request), IsNew("loud", request)));
        time.Advance(TimeSpan.FromMinutes(11));
        Assert.True(IsNew("quiet", request));

        bool IsNew(string owner, Produce produce) =>
            new TaskCompletionSource<Produced>().Task is var outcome && outcomes.GetOrAdd(owner, produce, outcome) == outcome;
    }

    private static byte[] Write(IGatewayMessage message) =>
        message is Request request ? MessageCodec.WriteRequest(request, Frames.DefaultBytes) : MessageCodec.WriteEvent(message);

    private static IGatewayMessage Read(IGatewayMessage like, byte[] bytes) => like is Request
        ? MessageCodec.ReadRequest(MessageCodec.ManifestOf(like), bytes, out _)
        : MessageCodec.ReadEvent(MessageCodec.ManifestOf(like), bytes);
}
