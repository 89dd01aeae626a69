using ActorBroker.Core.DeadLetters;
using ActorBroker.Protocol;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.DeadLetters;

/// <summary>An owner hands its originals to a target that fails at random, and finally recovers.</summary>
public sealed class DeadLetterFlowProperties
{
    private const int DeadLetterBytes = 200_000;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Property")]
    public void Memory_is_bounded_and_only_at_most_once_finishes_an_original_without_its_dead_letter(bool isAtMostOnce) =>
        Prop.ForAll<int[]>(steps =>
        {
            var owner = new Owner(isAtMostOnce);
            foreach (var step in steps) owner.Step(Math.Abs(step % 997));
            owner.Recover();
        }).Check(Runs.Of(200));

    [Fact]
    public void The_backoff_grows_to_its_limit_and_starts_again_after_a_stored_dead_letter()
    {
        var flow = new DeadLetterFlow(isAtMostOnce: false);
        Assert.Equal([0.25, 0.5, 1, 2, 4, 5, 5], Enumerable.Range(0, 7).Select(_ => Fail(flow, bytes: 1).TotalSeconds));
        flow.Sent(Offset.Zero, 1, TimeSpan.Zero);
        flow.Answered(Offset.Zero, null, TimeSpan.Zero);
        Assert.Equal(DeadLetterFlow.FirstBackoff, Fail(flow, bytes: 1));
    }

    [Theory]
    [InlineData(20, 20)]
    [InlineData(2000, 60)]
    public void Many_failing_dead_letters_are_retried_less_often(int mebibytes, int seconds) =>
        Assert.Equal(TimeSpan.FromSeconds(seconds), Fail(new(isAtMostOnce: false), mebibytes << 20));

    [Fact]
    public void The_retry_delay_starts_when_a_pass_ends_and_a_later_pass_does_not_extend_it()
    {
        var flow = new DeadLetterFlow(isAtMostOnce: false);
        var end = TimeSpan.FromMinutes(5);
        flow.BeginPass();
        flow.Sent(Offset.Zero, 1, TimeSpan.Zero);
        flow.Answered(Offset.Zero, new("too large"), TimeSpan.Zero);
        flow.BeginPass();
        Assert.False(flow.TryRetry(end));
        flow.EndPass(end);
        flow.BeginPass();
        flow.EndPass(end + (DeadLetterFlow.FirstBackoff / 2));
        Assert.Equal(end + DeadLetterFlow.FirstBackoff, flow.RetryAt);
    }

    [Fact]
    public void A_pause_ends_during_a_pass()
    {
        var flow = new DeadLetterFlow(isAtMostOnce: false);
        flow.BeginPass();
        flow.Pause(TimeSpan.Zero);
        Assert.True(flow.TryRetry(DeadLetterFlow.FirstBackoff));
    }

    private static TimeSpan Fail(DeadLetterFlow flow, int bytes)
    {
        flow.Sent(Offset.Zero, bytes, TimeSpan.Zero);
        flow.Answered(Offset.Zero, new("full"), TimeSpan.Zero);
        var due = flow.RetryAt!.Value;
        Assert.False(flow.TryRetry(due - TimeSpan.FromTicks(1)));
        Assert.True(flow.TryRetry(due));
        return due;
    }

    private sealed class Owner(bool isAtMostOnce)
    {
        private readonly DeadLetterFlow _flow = new(isAtMostOnce);
        private readonly Queue<Offset> _due = new();
        private readonly List<Offset> _sent = [];
        private readonly List<Offset> _kept = [];
        private TimeSpan _now;
        private int _originals;
        private int _finished;

        public void Step(int random)
        {
            switch (random % 6)
            {
                case 0 or 1:
                    for (var i = 0; i <= random % 7; i++) _due.Enqueue(new(_originals++));
                    break;
                case 2: Answer(random, failure: null); break;
                case 3: Answer(random, new("too large")); break;
                case 4: Answer(random, new("no leader", AffectsAll: true)); break;
                default: _now += TimeSpan.FromMilliseconds(10 * random); break;
            }

            Continue();
        }

        public void Recover()
        {
            _now += DeadLetterFlow.LongestRetryDelay;
            for (Continue(); _sent.Count > 0; Continue()) Answer(0, failure: null);
            Assert.Equal(_originals, _finished);
            Assert.Null(_flow.RetryAt);
        }

        private void Answer(int which, DeadLetterFailure? failure)
        {
            if (_sent.Count == 0) return;
            var offset = _sent[which % _sent.Count];
            _sent.Remove(offset);
            var outcome = _flow.Answered(offset, failure, _now);
            Assert.Equal(
                failure is null ? DeadLetterOutcome.Stored : isAtMostOnce ? DeadLetterOutcome.Dropped : DeadLetterOutcome.Kept, outcome);
            if (outcome is DeadLetterOutcome.Kept) _kept.Add(offset);
            else _finished++;
        }

        private void Continue()
        {
            if (_flow.TryRetry(_now))
            {
                _kept.ForEach(_due.Enqueue);
                _kept.Clear();
            }

            while (_flow.HasRoom && _due.TryDequeue(out var offset))
            {
                _flow.Sent(offset, DeadLetterBytes, _now);
                _sent.Add(offset);
            }

            Assert.Equal(_sent.Count, _flow.Unanswered);
            Assert.True(_sent.Count * DeadLetterBytes < DeadLetterFlow.MaxSentBytes + DeadLetterBytes);
            // Whatever waits will be woken, by an answer or by the timer.
            if (_kept.Count > 0 || (_due.Count > 0 && _sent.Count == 0))
                Assert.InRange(_flow.RetryAt!.Value, _now, _now + DeadLetterFlow.LongestRetryDelay);
        }
    }
}
