using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Core.Quotas;
using ActorBroker.Protocol.Records;
using static ActorBroker.Core.Queues.QueueMessage;

namespace ActorBroker.Tests.Unit.Core.Queues;

/// <summary>What an in-memory queue does at its length limits and at its memory limit.</summary>
public sealed class QueueLimitTests
{
    [Fact]
    public void The_byte_limit_counts_only_the_bodies_of_ready_messages()
    {
        var queue = new TestQueue(new(DeadLetterExchange: "x") { MaxBytes = 10 });
        queue.Consume(prefetch: 1);
        queue.Send(Batch(100, 4, 6, 1));
        Assert.Equal([(1, DeadLetterReason.MaxLength)], queue.Dead);
        Assert.Equal((2, 7), (queue.Backlog.Count, queue.Backlog.BodyBytes));
    }

    [Fact]
    public void A_small_message_after_a_rejected_one_is_offered_again()
    {
        var queue = new TestQueue(new(RejectsPublish: true, DeadLetterExchange: "x") { MaxBytes = 10 });
        Assert.Equal(new QueueResponse(QueueError.None, Messages: 1) { Deferred = 1 }, queue.Send(Batch(6, 5, 7, 4)));
        Assert.Empty(queue.Dead);
    }

    [Fact]
    public void Rejected_publishes_are_dead_lettered_and_their_publisher_waits_for_that()
    {
        var queue = new TestQueue(new(MaxLength: 0, RejectsPublish: true, DeadLetterExchange: "x") { DeadLettersRejected = true });
        Assert.Equal(new QueueResponse(QueueError.None) { Deferred = 1 }, queue.Send(Batch(600_000, 600_000, 1)));
        Assert.Equal([DeadLetterReason.MaxLength, DeadLetterReason.MaxLength], queue.Dead.Select(dead => dead.Reason));
        Assert.Equal(0, queue.Backlog.RejectedBytes);
    }

    [Fact]
    public void A_queue_without_memory_defers_messages_and_rejects_only_one_that_can_never_fit()
    {
        var queue = new TestQueue(new(), new(MemoryUse.Queues, 30_000, null));
        Assert.Equal(new QueueResponse(QueueError.None, Messages: 1) { Deferred = 2 }, queue.Send(Batch(6000, 6000, 1)));
        Assert.Equal(new QueueResponse(QueueError.None) { Deferred = 1, IsTooLarge = true }, queue.Send(Batch(10_000, 1)));
    }

    /// <summary>Otherwise a full queue that dead-letters to itself could never free its memory.</summary>
    [Fact]
    public void A_queue_without_memory_accepts_a_dead_letter_when_it_has_no_ready_message()
    {
        var queue = new TestQueue(new(), new(MemoryUse.Queues, 30_000, null));
        queue.Send(Batch(9000));
        var deadLetters = Batch(9000, 9000) with { AreDeadLetters = true };
        Assert.Equal(0, queue.Send(deadLetters)?.Messages);
        queue.Consume(prefetch: 1);
        Assert.Equal(1, queue.Send(deadLetters)?.Messages);
    }

    private static Enqueue Batch(params int[] sizes) =>
        new(1, IsReply: false, Array.ConvertAll(sizes, size => RecordCopy.Of(default, 0, OptionalBytes.Null, new byte[size], [])));
}
