using System.Text;
using ActorBroker.Core.DeadLetters;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.DeadLetters;

public sealed class QueueRedriveProperties
{
    private static readonly string[] Origins = ["open", "full", "unnamed", "managed"];

    [Fact]
    [Trait("Category", "Property")]
    public void Only_selected_dead_letters_of_permitted_origins_move_and_each_selected_message_has_one_outcome() =>
        Prop.ForAll<byte[]>(messages =>
        {
            var redrive = new QueueRedrive(
                new("parked", new(Reason: "expired"), ["open", "full", "managed"], long.MaxValue, 0, 0),
                origin => origin == "managed" ? "is managed" : null);
            redrive.Counted(messages.Length);
            List<string> published = [];
            for (var i = 0; redrive.WantsMore; i++)
            {
                if (redrive.Examine(new(i), DeadLetterOf(OriginOf(messages[i]), ReasonOf(messages[i])), 0) is not var (origin, _)) continue;
                published.Add(origin);
                redrive.Published(origin, origin == "full" ? "full" : null);
            }

            var selected = messages.Where(each => ReasonOf(each) is DeadLetterReason.Expired).Select(OriginOf).ToList();
            var outcomes = redrive.ToResponse().Outcomes;
            Assert.Equal(selected.Count, outcomes.Sum(outcome => outcome.Count));
            Assert.Equal(selected.Count(origin => origin == "open"), outcomes.Where(each => each.IsMoved).Sum(each => each.Count));
            Assert.Equal(selected.Where(origin => origin == "full").Take(1), published.Where(origin => origin != "open"));

            static string OriginOf(byte message) => Origins[message % Origins.Length];

            static DeadLetterReason ReasonOf(byte message) => message % 3 == 0 ? DeadLetterReason.Rejected : DeadLetterReason.Expired;
        }).Check(Runs.Of(100));

    [Fact]
    [Trait("Category", "Property")]
    public void A_discard_removes_only_the_selected_offsets_and_ends_after_the_last() => Prop.ForAll<byte, byte[]>((first, others) =>
    {
        long[] selected = [.. others.Append(first).Distinct().Order().Select(offset => (long)offset)];
        var filter = new DeadLetterFilter(Offsets: Array.ConvertAll(selected, offset => new DeadLetterFilter.Position(0, new(offset))));
        var discard = new QueueRedrive(new("parked", filter, [], long.MaxValue, 0, 0, Discards: true), _ => null);
        discard.Counted(1000);
        List<long> removed = [];
        for (var i = 0; discard.WantsMore; i++)
        {
            Assert.Null(discard.Examine(new(i), DeadLetterOf("open", DeadLetterReason.Rejected), 0));
            if (discard.Settlement is Settlement.Accept) removed.Add(i);
        }

        Assert.Equal(selected, removed);
        Assert.Equal(selected[^1] + 1, discard.ToResponse().Examined);
    }).Check(Runs.Of(100));

    [Fact]
    public void A_contradictory_request_is_rejected()
    {
        var plain = new RedriveQueueRequest("parked", new(Origin: "open"), ["open"], long.MaxValue, 0, 0);
        RedriveQueueRequest[] invalid =
        [
            plain with { Discards = true }, plain with { Replacement = [1] },
            plain with { Filter = new(Offsets: new DeadLetterFilter.Position[DeadLetterFilter.MaxOffsets + 1]) },
        ];
        Assert.Null(QueueRedrive.ProblemWith(plain));
        Assert.All(invalid, request => Assert.NotNull(QueueRedrive.ProblemWith(request)));
    }

    [Fact]
    public void The_id_of_a_cause_is_the_same_in_every_release() =>
        Assert.Equal("0e40d3911102676f", FailureCause.IdOf(new(DeadLetterReason.Failed, "boom") { Topic = "jobs" }));

    [Fact]
    public void A_scan_holds_a_limited_number_of_messages()
    {
        var redrive = new QueueRedrive(new RedriveQueueRequest("parked", new(), [], long.MaxValue, 0, 0), _ => null);
        var deadLetter = DeadLetterOf("open", DeadLetterReason.Rejected);
        redrive.Counted(1_000_000);
        while (redrive.WantsMore) Assert.Null(redrive.Examine(default, deadLetter, 0));
        Assert.Equal((1_000_000, QueueRedrive.MaxHeld), (redrive.ToResponse().Messages, redrive.ToResponse().Examined));
    }

    [Theory]
    [InlineData("", null, null)]
    [InlineData("mails", null, "parked")]
    [InlineData("mails", "other", "parked")]
    [InlineData("mails", "other", null)]
    public void A_redriven_message_has_the_route_that_it_had_in_its_queue(string exchange, string? routingKey, string? deadLetterKey)
    {
        List<RecordHeader> headers = [new("own", [1])];
        if (exchange.Length > 0) headers.Add(new(QueueHeaders.Exchange, Encoding.UTF8.GetBytes(exchange)));
        if (routingKey is not null) headers.Add(new("ab-routing-key", Encoding.UTF8.GetBytes(routingKey)));
        var original = RecordCopy.Of(default, 0, "key"u8.ToArray(), "body"u8.ToArray(), [.. headers]);
        var settings = new QueueSettings(DeadLetterExchange: "dlx", DeadLetterKey: deadLetterKey);
        var queue = new QueueImage("q", default, "/", "q", BrokerId.None, "alice", "", settings, "");
        var deadLetter = Death.RecordOf(Death.DeadLetterOf(default, original, queue, DeadLetterReason.Expired), queue, 0, out _)
            .View.Headers.ToArray();
        Assert.Equal(
            headers.Select(TextOf), QueueRedrive.HeadersOf(deadLetter, DeadLetterInfo.Read(deadLetter)!, [.. "key"u8]).Select(TextOf));

        static string TextOf(RecordHeader header) => $"{header.Key}={Convert.ToHexString(header.Value!)}";
    }

    private static RecordCopy DeadLetterOf(string origin, DeadLetterReason reason) =>
        DeadLetter.Of(RecordCopy.Of(default, 0, OptionalBytes.Null, "job"u8.ToArray(), []), new(origin, 0), null, 1, reason)
            .ToRecord("parked", copies: true, needsKey: false, nowMs: 0)!;
}
