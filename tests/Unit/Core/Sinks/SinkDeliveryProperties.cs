using ActorBroker.Core.Positions;
using ActorBroker.Core.Sinks;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Core.Positions;
using FsCheck;
using FsCheck.Fluent;
using static ActorBroker.Core.Sinks.SinkEffect;

namespace ActorBroker.Tests.Unit.Core.Sinks;

[Trait("Category", "Property")]
public sealed class SinkDeliveryProperties
{
    /// <summary>The target fails or rejects records, reads fail, retention deletes records, and leaders change at any step.</summary>
    [Theory]
    [InlineData("url=http://h", "batch.records=4", "dead.letters=d")]
    [InlineData("format=jsonl", "batch.records=4")]
    public void The_stored_position_passes_only_records_that_are_delivered_dead_lettered_or_counted(params string[] options)
    {
        var values = options.Select(option => option.Split('=')).ToDictionary(each => each[0], each => each[1]);
        Assert.Null(Sink.Read("s", values, out var sink));
        Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), seed => new Run(sink!, new(seed)).ToEnd()).Check(Runs.Of(200));
    }

    private sealed class Run
    {
        private readonly Sink _sink;
        private readonly Random _random;
        private readonly TestStore _store = new();

        /// <summary>The records that no target has.</summary>
        private readonly SortedSet<long> _missing = [];

        /// <summary>The end of each batch of files, by the offset at which the batch begins.</summary>
        private readonly Dictionary<Offset, Offset> _batchEnds = [];
        private readonly byte[] _log;
        private readonly Offset _end;

        /// <summary>The read, turn or delivery for which the machine waits.</summary>
        private SinkEffect? _pending;
        private bool _hasTimer;
        private bool _hasTurn;
        private Offset _logStart;

        public Run(Sink sink, Random random)
        {
            _sink = sink;
            _random = random;
            _log = TestPull.LogOf(random, _missing);
            _end = new(_missing.Max + 1 + random.Next(2));
        }

        public void ToEnd()
        {
            for (var epoch = 0; _store.Read(epoch) is var stored && stored.Stored.State.Start < _end; epoch++)
            {
                var delivery = new SinkDelivery(_sink, new(new(stored.Stored.State, stored.Last.Problem, Epoch.None)), forbidden: null);
                _pending = null;
                _hasTimer = _hasTurn = false;
                for (var sequence = stored.Last.Sequence + 1; _random.Next(60) > 0; sequence++)
                {
                    if (_random.Next(3) > 0) Store(delivery, epoch, sequence);
                    TakeEffects(delivery);
                    Respond(delivery);
                    TakeEffects(delivery);
                }
            }
            Assert.Empty(_missing);
        }

        private void Store(SinkDelivery delivery, int epoch, long sequence)
        {
            Assert.Equal(ErrorCode.None, _store.Update(new(0, new(epoch), sequence, delivery.Position.BeginWrite(default))));
            Assert.DoesNotContain(_missing, offset => offset < delivery.Position.Offset.Value);
            delivery.Stored(delivery.Position.Version);
        }

        private void TakeEffects(SinkDelivery delivery)
        {
            while (delivery.Effects.TryDequeue(out var effect))
            {
                if (effect is Cancel(var endsTurn))
                {
                    Assert.Equal(_hasTurn, endsTurn);
                    _pending = null;
                    _hasTimer = _hasTurn = false;
                }
                _hasTimer |= effect is StartTimer;
                if (effect is Pull or AskForTurn or Deliver or WriteDeadLetter) _pending = effect;
            }
            Assert.True(delivery.State is SinkDelivery.States.Storing || _pending is not null || _hasTimer, "The sink waits for nothing.");
        }

        private void Respond(SinkDelivery delivery)
        {
            if (_hasTimer && _random.Next(3) == 0)
            {
                _hasTimer = false;
                delivery.TimerFired();
                return;
            }
            if (_pending is Pull { Waits: true } waiting && waiting.From >= _end) return;
            var pending = _pending;
            _pending = null;
            switch (pending)
            {
                case Pull(var from, _): Read(delivery, from); break;
                case AskForTurn:
                    _hasTurn = true;
                    delivery.TurnGranted();
                    break;
                case Deliver batch: delivery.Delivered(Accept(batch)); break;
                case WriteDeadLetter deadLetter:
                    var isStored = _random.Next(2) == 0;
                    if (isStored) _missing.Remove(deadLetter.Record.Offset.Value);
                    delivery.DeadLetterEnded(isStored ? null : "the topic is missing");
                    break;
            }
        }

        private void Read(SinkDelivery delivery, Offset from)
        {
            if (_random.Next(40) == 0) _logStart = Offset.Min(_logStart + _random.Next(8), _end);
            var lost = delivery.SkipDeleted(_logStart);
            if (lost > 0) Assert.True(_missing.RemoveWhere(offset => offset < _logStart.Value) <= lost);
            else if (_random.Next(10) == 0) delivery.PullFailed(ErrorCode.KafkaStorageError);
            else delivery.Pulled(new TestPull(_log, _end, from, maxBatches: _random.Next(1, 4)));
        }

        private SinkFailure? Accept(Deliver batch)
        {
            var offsets = batch.Records.ConvertAll(record => record.Offset.Value);
            Assert.DoesNotContain(_missing, offset => offset < offsets[^1] && !offsets.Contains(offset));
            if (_sink.Format is not null && !_batchEnds.TryAdd(batch.From, batch.End)) Assert.Equal(_batchEnds[batch.From], batch.End);
            if (_random.Next(5) == 0) return new("the target is down");
            if (_sink.Url is not null && offsets.Exists(offset => offset % 11 == 0)) return new("a record is bad", IsRefusal: true);
            _missing.ExceptWith(offsets);
            return null;
        }
    }
}
