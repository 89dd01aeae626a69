using System.Collections.Immutable;
using ActorBroker.Core;
using ActorBroker.Core.Transactions;
using ActorBroker.Protocol;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Transactions;

public sealed class TransactionalProducerTests
{
    private static readonly TransactionSettings Settings = new(TimeSpan.FromMinutes(15), TimeSpan.FromDays(7));

    private readonly Coordinator _coordinator = new();

    [Fact]
    public void A_new_producer_gets_the_next_epoch_and_fences_the_old_one()
    {
        var first = _coordinator.Init();
        var second = _coordinator.Init();
        Assert.Equal((first.Producer.Id, 0, 1), (second.Producer.Id, first.Producer.Epoch, second.Producer.Epoch));
        Assert.Equal(ErrorCode.ProducerFenced, _coordinator.Add(first.Producer, 0).Error);
        Assert.Equal(ErrorCode.None, _coordinator.Add(second.Producer, 0).Error);
    }

    [Fact]
    public void A_transaction_costs_its_coordinator_four_rounds_of_replication_whatever_its_partitions()
    {
        var producer = _coordinator.Init().Producer;
        _coordinator.Add(producer, [.. Enumerable.Range(0, 100)]);
        _coordinator.Add(producer, 7);
        _coordinator.End(producer, commits: true);
        Assert.Equal(["Empty", "Ongoing", "PrepareCommit", "markers", "CompleteCommit"], _coordinator.Rounds);
    }

    [Fact]
    public void Taking_over_aborts_the_open_transaction_first()
    {
        var old = _coordinator.Init().Producer;
        _coordinator.Add(old, 0, 1);
        var taken = _coordinator.Init();
        Assert.Equal((ErrorCode.None, (short)2), (taken.Error, taken.Producer.Epoch));
        Assert.Equal([("abort", 0), ("abort", 1)], _coordinator.Markers.Order());
        Assert.Equal(ErrorCode.ProducerFenced, _coordinator.End(old, commits: true).Error);
    }

    [Theory]
    [InlineData(true, TransactionStatus.CompleteCommit)]
    [InlineData(false, TransactionStatus.CompleteAbort)]
    internal void A_repeated_end_gets_the_same_answer_and_the_opposite_one_an_error(bool commits, TransactionStatus status)
    {
        var producer = _coordinator.Init().Producer;
        _coordinator.Add(producer, 0);
        Assert.Equal(ErrorCode.None, _coordinator.End(producer, commits).Error);
        Assert.Equal(status, _coordinator.Producer.State!.Status);
        Assert.Equal(ErrorCode.None, _coordinator.End(producer, commits).Error);
        Assert.Equal(ErrorCode.InvalidTxnState, _coordinator.End(producer, !commits).Error);
    }

    [Fact]
    public void With_transaction_version_2_each_transaction_has_its_own_epoch()
    {
        var producer = _coordinator.Init().Producer;
        _coordinator.Add(producer, 0);
        var next = _coordinator.End(producer, commits: true, version: 2).Producer;
        Assert.Equal(producer.Next(), next);
        Assert.Equal(next, _coordinator.End(producer, commits: true, version: 2).Producer); // The answer was lost.
        Assert.Equal(ErrorCode.InvalidTxnState, _coordinator.End(producer, commits: false, version: 2).Error);
        Assert.Equal(next.Next(), _coordinator.End(next, commits: false, version: 2).Producer); // An empty transaction.
        Assert.Equal(ErrorCode.InvalidTxnState, _coordinator.End(next.Next(), commits: true, version: 2).Error);
    }

    [Fact]
    public void A_producer_whose_epochs_are_exhausted_gets_another_id()
    {
        var producer = _coordinator.Init().Producer;
        _coordinator.Restore(_coordinator.Producer.State! with { Producer = producer with { Epoch = short.MaxValue - 1 } });
        var last = _coordinator.Producer.State!.Producer;
        _coordinator.Add(last, 0);
        var next = _coordinator.End(last, commits: true, version: 2, newId: 77).Producer;
        Assert.Equal(new ProducerIdentity(77, 0), next);
        Assert.Equal(next, _coordinator.End(last, commits: true, version: 2, newId: 78).Producer);
    }

    /// <summary>Otherwise the producer was fenced by itself.</summary>
    [Fact]
    public void A_producer_that_continues_after_an_error_may_ask_again_while_its_transaction_is_aborted()
    {
        var now = DateTimeOffset.UnixEpoch;
        var old = new ProducerIdentity(5, 3);
        var partition = new TopicPartition("t", 0);
        var (producer, _) = TransactionalProducer.Restore(
            new(old, TimeSpan.FromMinutes(1), TransactionStatus.Ongoing, [partition], now, now), Settings, now);
        Init(1);
        Step(new TransactionInput.Appended(ErrorCode.None));
        Assert.Contains(Reply(1, new(ErrorCode.ConcurrentTransactions, ProducerIdentity.None)), Step(new TransactionInput.StopWaiting()));
        Init(2);
        Step(new TransactionInput.MarkersWritten(1, [partition], HasRefused: false));
        Assert.Contains(Reply(2, new(ErrorCode.None, old.Next())), Step(new TransactionInput.Appended(ErrorCode.None)));
        Assert.Contains(Reply(3, new(ErrorCode.None, old.Next())), Init(3)); // The answer was lost.

        ImmutableArray<TransactionEffect> Init(long ticket) =>
            Step(new TransactionInput.Init(new(ticket), TimeSpan.FromMinutes(1), NewProducerId: 9, old));
        ImmutableArray<TransactionEffect> Step(TransactionInput input) => producer.Step(input, now);
        static TransactionEffect Reply(long ticket, TransactionReply message) => new TransactionEffect.Reply(new(ticket), message);
    }

    [Fact]
    public void A_producer_that_lost_the_answer_gets_it_from_the_next_coordinator()
    {
        var first = _coordinator.Init().Producer;
        var next = _coordinator.Init(known: first);
        _coordinator.Restart();
        Assert.Equal(next, _coordinator.Init(known: first));
        _coordinator.Init();
        _coordinator.Restart();
        Assert.Equal(ErrorCode.ProducerFenced, _coordinator.Init(known: next.Producer).Error); // Another producer has taken over.
    }

    [Fact]
    public void Leaders_have_a_second_for_the_markers_and_one_that_refuses_is_asked_again_earlier()
    {
        var now = DateTimeOffset.UnixEpoch;
        var partition = new TopicPartition("t", 0);
        var (producer, effects) = TransactionalProducer.Restore(
            new(new(5, 3), TimeSpan.FromMinutes(1), TransactionStatus.PrepareCommit, [partition], now, now), Settings, now);
        Assert.Equal(1, DelayOf(effects));
        Assert.Equal(0.1, DelayOf(producer.Step(new TransactionInput.MarkersWritten(1, [], HasRefused: true), now)));
        Assert.Equal(2, DelayOf(producer.Step(new TransactionInput.Retry(), now)));
        Assert.Equal(4, DelayOf(producer.Step(new TransactionInput.Retry(), now)));
        Assert.Equal(1, DelayOf(producer.Step(new TransactionInput.Retry(HasNewLeader: true), now)));
        Assert.Equal(0.1, DelayOf(producer.Step(new TransactionInput.MarkersWritten(4, [], HasRefused: true), now)));

        static double DelayOf(ImmutableArray<TransactionEffect> effects) =>
            effects.OfType<TransactionEffect.RetryAfter>().Single().Delay.TotalSeconds;
    }

    [Fact]
    public void A_transaction_that_is_open_for_too_long_is_aborted_and_its_producer_fenced()
    {
        var producer = _coordinator.Init(TimeSpan.FromSeconds(10)).Producer;
        _coordinator.Add(producer, 3);
        _coordinator.Pass(TimeSpan.FromSeconds(11));
        Assert.Equal([("abort", 3)], _coordinator.Markers);
        Assert.Equal(ErrorCode.ProducerFenced, _coordinator.End(producer, commits: true).Error);
    }

    [Fact]
    public void A_producer_whose_transaction_was_open_for_too_long_continues_with_the_next_epoch_until_another_one_takes_over()
    {
        var producer = _coordinator.Init(TimeSpan.FromSeconds(10)).Producer;
        _coordinator.Add(producer, 3);
        _coordinator.Pass(TimeSpan.FromSeconds(11));
        Assert.Equal(ErrorCode.InvalidTxnState, _coordinator.End(producer, commits: true, version: 2).Error);
        Assert.Equal(new(ErrorCode.None, producer.Next()), _coordinator.Init(known: producer));
        _coordinator.Init();
        Assert.Equal(ErrorCode.ProducerFenced, _coordinator.Init(known: producer).Error);
        Assert.Equal(ErrorCode.ProducerFenced, _coordinator.Init(known: producer.Next()).Error);
    }

    /// <summary>Otherwise it used the epoch that is reserved for fencing.</summary>
    [Fact]
    public void A_producer_that_times_out_in_its_last_epoch_is_fenced()
    {
        var producer = _coordinator.Init().Producer with { Epoch = short.MaxValue - 1 };
        _coordinator.Restore(_coordinator.Producer.State! with { Producer = producer });
        _coordinator.Add(producer, 0);
        _coordinator.Pass(TimeSpan.FromMinutes(2));
        Assert.Equal(ErrorCode.ProducerFenced, _coordinator.End(producer, commits: false, version: 2).Error);
        Assert.Equal(ErrorCode.ProducerFenced, _coordinator.Init(known: producer).Error);
    }

    [Fact]
    public void An_unused_id_is_forgotten()
    {
        _coordinator.Init();
        _coordinator.Pass(Settings.Expiration + TimeSpan.FromSeconds(1));
        Assert.True(_coordinator.Producer.IsUnused);
    }

    [Fact]
    public void A_timeout_above_the_limit_is_refused() =>
        Assert.Equal(ErrorCode.InvalidTransactionTimeout, _coordinator.Init(Settings.MaxTimeout + TimeSpan.FromMilliseconds(1)).Error);

    /// <summary>Several producers use the id, the log refuses appends, markers get lost, and the coordinator restarts.</summary>
    [Fact]
    [Trait("Category", "Property")]
    public void Each_transaction_ends_in_one_way_in_all_its_partitions() =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), Run).Check(Runs.Of(100));

    private static void Run(int seed)
    {
        var random = new Random(seed);
        var coordinator = new Coordinator { Random = random };
        var producers = new List<ProducerIdentity>();
        var ids = new HashSet<ProducerIdentity>();
        for (var step = 0; step < 200; step++)
        {
            var producer = producers.Count == 0 ? new(5, 5) : producers[Math.Max(producers.Count - 1 - random.Next(3), 0)];
            var version = (short)(random.Next(2) * 2);
            switch (random.Next(12))
            {
                case 0:
                    var taken = coordinator.Init(TimeSpan.FromSeconds(30));
                    if (taken.Error != ErrorCode.None) break;
                    Assert.True(ids.Add(taken.Producer), $"{taken.Producer} twice");
                    producers.Add(taken.Producer);
                    break;
                case < 6: coordinator.Add(producer, random.Next(4)); break;
                case < 10:
                    var ended = coordinator.End(producer, commits: random.Next(2) == 0, version);
                    if (ended.Error == ErrorCode.None && version == 2 && ids.Add(ended.Producer)) producers.Add(ended.Producer);
                    break;
                case 10: coordinator.Pass(TimeSpan.FromSeconds(random.Next(20))); break;
                default: coordinator.Restart(); break;
            }
            coordinator.CheckMarkers();
        }
        coordinator.Random = null;
        coordinator.Pass(TimeSpan.FromMinutes(10));
        Assert.True(coordinator.Producer.State is null or { IsEnding: false });
        coordinator.CheckMarkers();
        Assert.Equal(0, coordinator.Unanswered);
    }

    /// <summary>Carries out the effects: has the log, and the partitions with their markers.</summary>
    private sealed class Coordinator
    {
        private readonly Dictionary<Ticket, TransactionReply> _replies = [];
        private readonly Queue<TransactionInput> _inputs = new();
        private readonly Dictionary<ProducerIdentity, HashSet<bool>> _outcomes = [];
        private TransactionState? _stored;
        private DateTimeOffset _now = DateTimeOffset.UnixEpoch.AddDays(1);
        private long _lastTicket;
        private long _nextId = 1000;

        public TransactionalProducer Producer { get; private set; } = new(Settings);

        public List<(string Outcome, int Partition)> Markers { get; } = [];

        /// <summary>The effects that each need a round of replication.</summary>
        public List<string> Rounds { get; } = [];

        /// <summary>Null: nothing fails.</summary>
        public Random? Random { get; set; }

        /// <summary>Callers that wait. After a restart clients get an error by another way.</summary>
        public int Unanswered { get; private set; }

        public TransactionReply Init(TimeSpan? timeout = null, ProducerIdentity? known = null) =>
            Ask(ticket => new TransactionInput.Init(ticket, timeout ?? TimeSpan.FromMinutes(1), _nextId++, known));

        public TransactionReply Add(ProducerIdentity producer, params int[] partitions) =>
            Ask(ticket => new TransactionInput.Add(ticket, producer, [.. partitions.Select(each => new TopicPartition("t", each))], 0));

        public TransactionReply End(ProducerIdentity producer, bool commits, short version = 0, long newId = 99) =>
            Ask(ticket => new TransactionInput.End(ticket, producer, commits, version, newId));

        public void Pass(TimeSpan time)
        {
            _now += time;
            Step(new TransactionInput.CheckTimeouts());
            Step(new TransactionInput.Retry());
        }

        public void Restore(TransactionState state)
        {
            _stored = state;
            Restart();
        }

        public void Restart()
        {
            _inputs.Clear();
            Unanswered = 0;
            if (_stored is null)
            {
                Producer = new TransactionalProducer(Settings);
                return;
            }
            (Producer, var effects) = TransactionalProducer.Restore(_stored, Settings, _now);
            Run(effects);
            RunInputs();
        }

        /// <summary>All markers of a transaction are the same.</summary>
        public void CheckMarkers() => Assert.All(_outcomes.Values, outcomes => Assert.Single(outcomes));

        private TransactionReply Ask(Func<Ticket, TransactionInput> input)
        {
            var ticket = new Ticket(++_lastTicket);
            Unanswered++;
            Step(input(ticket));
            if (!_replies.ContainsKey(ticket)) Step(new TransactionInput.Retry());
            if (!_replies.ContainsKey(ticket)) Step(new TransactionInput.StopWaiting());
            return _replies.GetValueOrDefault(ticket, new(ErrorCode.RequestTimedOut, ProducerIdentity.None));
        }

        private void Step(TransactionInput input)
        {
            Run(Producer.Step(input, _now));
            RunInputs();
        }

        private void RunInputs()
        {
            while (_inputs.TryDequeue(out var next)) Run(Producer.Step(next, _now));
        }

        private void Run(ImmutableArray<TransactionEffect> effects)
        {
            foreach (var effect in effects)
            {
                switch (effect)
                {
                    case TransactionEffect.Reply(var to, var message):
                        _replies.Add(to, message);
                        Unanswered--;
                        break;
                    case TransactionEffect.Append(var state):
                        Rounds.Add($"{state?.Status}");
                        Append(state);
                        break;
                    case TransactionEffect.WriteMarkers markers:
                        Rounds.Add("markers");
                        Write(markers);
                        break;
                }
            }
        }

        private void Append(TransactionState? state)
        {
            if (Fails())
            {
                _inputs.Enqueue(new TransactionInput.Appended(ErrorCode.NotEnoughReplicas));
                return;
            }
            _stored = state is null ? null : TransactionCodec.ReadValue(TransactionCodec.WriteValue(state));
            _inputs.Enqueue(new TransactionInput.Appended(ErrorCode.None));
        }

        private void Write(TransactionEffect.WriteMarkers markers)
        {
            var written = markers.Partitions.Where(_ => !Fails()).ToImmutableArray();
            foreach (var partition in written) Markers.Add((markers.Commits ? "commit" : "abort", partition.Partition));
            // Transactions of version 0 share an epoch, so only those with their own can be told apart here.
            var transaction =
                markers.Producer with { Epoch = (short)(markers.Producer.Epoch + (Producer.State!.ClientVersion < 2 ? 10_000 : 0)) };
            if (Producer.State.ClientVersion >= 2 && !written.IsEmpty)
                (_outcomes.TryGetValue(transaction, out var known) ? known : _outcomes[transaction] = []).Add(markers.Commits);
            if (!Fails()) _inputs.Enqueue(new TransactionInput.MarkersWritten(
                markers.Attempt, written, HasRefused: written.Length < markers.Partitions.Length));
        }

        private bool Fails() => Random?.Next(5) == 0;
    }
}
